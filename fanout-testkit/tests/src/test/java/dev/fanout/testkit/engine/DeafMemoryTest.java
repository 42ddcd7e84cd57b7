// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.ReadingStore;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A node without a listener is told of no crash, so what it has in memory may be undone. */
class DeafMemoryTest {

    private final VirtualPlatform time = VirtualPlatform.seeded(1);
    private final MemoryDatabase database = MemoryDatabase.create(SteppingClock.over(time::nanoTime, Instant.EPOCH));
    private final DeafenedStore ears = new DeafenedStore(database.connect(time));
    private int readWhenDue;

    @ParameterizedTest(name = "another comes: {0}")
    @CsvSource({"false, 0", "true, 1"})
    void a_delay_child_is_served_from_memory_until_another_cursor_comes(boolean comes, int reads) throws Exception {
        Storage<MemoryTransaction> store =
                ReadingStore.around(Storage.of(ears), (log, partition, from, limit, bytes, delay) -> {
                    Log.Batch slab = log.read(partition, from, limit, bytes, delay);
                    readWhenDue += delay.isZero() ? 0 : slab.records().size();
                    return slab;
                });
        try (Fanout<MemoryTransaction> fanout = Fanout.builder(store.asStore()).stream(
                        "assets", s -> s.entities("asset"))
                .child("now", c -> c.of("assets").projection(event -> Outcome.applied()))
                .child(
                        "later",
                        c -> c.of("assets").delay(Duration.ofSeconds(20)).projection(event -> Outcome.applied()))
                .build()) {
            fanout.start();

            time.pass(Duration.ofSeconds(5));
            ears.deafen();
            time.pass(Duration.ofSeconds(5));
            Appended one = fanout.inTransaction(
                    tx -> fanout.append(tx, Append.to("asset", "a").eventJson("changed", "{}")));
            time.pass(Duration.ofSeconds(5));
            fanout.children().pause("now");
            time.pass(Duration.ofSeconds(5));
            if (comes) {
                fanout.children().resume("now");
            }
            time.pass(Duration.ofSeconds(30));

            assertThat(readWhenDue).isEqualTo(reads);
            assertThat(fanout.awaitApplied("later", one, Duration.ofSeconds(1))).isEqualTo(Applied.APPLIED);
        }
    }
}
