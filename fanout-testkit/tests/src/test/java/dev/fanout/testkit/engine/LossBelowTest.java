// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Children.Child;
import dev.fanout.Fanout;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Records that were gone before a child got them that publishes to a stream. */
class LossBelowTest {

    private static final Duration SECONDS = Duration.ofSeconds(5);

    private final MemoryDatabase database = MemoryDatabase.create();
    private final VirtualPlatform time = VirtualPlatform.seeded(42);

    @Test
    void they_are_lost_to_all_below_it_too_and_each_is_marked() {
        Fanout<MemoryTransaction> fanout = Fanout.builder(database.connect(time)).stream(
                        "assets", s -> s.entities("asset"))
                .stream("retries", s -> s.partitions(2))
                .stream("archive", s -> s)
                .child("search", c -> c.of("assets").projection(new Deliveries()))
                .child("to-retries", c -> c.of("assets").stream("retries"))
                .child("retry-table", c -> c.of("retries").projection(new Deliveries()))
                .child("to-archive", c -> c.of("retries").stream("archive"))
                .child("archive-table", c -> c.of("archive").projection(new Deliveries()))
                .build();
        fanout.start();
        fanout.children().pause("to-retries");
        time.pass(SECONDS);
        append(fanout, 6);
        time.pass(SECONDS);
        StreamPartition at = Storage.of(database.connect(time.another())).leases().survey().heads().entrySet().stream()
                .filter(head -> head.getValue() == 6)
                .findFirst()
                .orElseThrow()
                .getKey();
        database.removeRecords(at, 0, 3);

        fanout.children().resume("to-retries");
        time.pass(SECONDS);

        assertThat(fanout.children().list())
                .filteredOn(Child::needsRebuild)
                .extracting(Child::name)
                .containsExactly("archive-table", "retry-table", "to-archive", "to-retries");
        assertThat(fanout.status().children())
                .filteredOn(child -> child.lost() > 0)
                .extracting(child -> child.child() + " " + child.lost())
                .containsExactly("to-retries 3");
    }

    private void append(Fanout<MemoryTransaction> fanout, int events) {
        for (int i = 0; i < events; i++) {
            try (MemoryTransaction tx = database.begin()) {
                fanout.append(tx, Append.to("asset", "1").event("made", i));
                tx.commit();
            }
        }
    }
}
