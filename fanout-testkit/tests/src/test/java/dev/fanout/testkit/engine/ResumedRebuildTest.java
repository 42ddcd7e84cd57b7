// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Settings;
import dev.fanout.internal.store.RebuildRecords;
import dev.fanout.internal.store.StaleStateException;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/** A rebuild that goes back to the place it has stored may find less on its way to the child than it did before. */
class ResumedRebuildTest {

    private static final int EVENTS = 40;
    private static final int REMOVED = 20;

    private final VirtualPlatform time = VirtualPlatform.seeded(42);
    private final MemoryDatabase database =
            MemoryDatabase.create(SteppingClock.over(time::nanoTime, Instant.parse("2026-01-01T00:00:00Z")));
    private final Deliveries later = new Deliveries();
    private boolean interrupted;

    @Test
    void an_entity_that_was_left_to_the_cursor_gets_nothing_more_from_the_history() {
        Fanout<MemoryTransaction> fanout = withEventsThatAreNotDue();
        fanout.rebuilds().start("later", Option.SIDE_EFFECTS);
        time.pass(Duration.ofMinutes(1));

        assertThat(interrupted).isTrue();
        assertThat(later.versionsOf("e0")).isEmpty();
        Rebuild rebuild =
                fanout.rebuilds().await("later", Duration.ZERO, progress -> {}).orElseThrow();
        assertThat(rebuild.state()).isEqualTo(Rebuild.State.DONE);
        assertThat(rebuild.examined()).isEqualTo(EVENTS);
    }

    private Fanout<MemoryTransaction> withEventsThatAreNotDue() {
        Fanout<MemoryTransaction> fanout =
                Fanout.builder(interrupting(Storage.of(database.connect(time))).asStore()).stream(
                                "assets", s -> s.entities("asset").partitions(1))
                        .child(
                                "later",
                                c -> c.of("assets").delay(Duration.ofHours(1)).projection(later))
                        .settings(Settings.defaults().slabRecords(4))
                        .build();
        fanout.start();
        try (MemoryTransaction tx = database.begin()) {
            for (int i = 0; i < EVENTS; i++) {
                fanout.append(tx, Append.to("asset", "e0").event("changed", null));
            }
            tx.commit();
        }
        time.pass(Duration.ofSeconds(30));
        return fanout;
    }

    /** Behind the first page the older records vanish from the log, and the rebuild has to look where it stands. */
    private Storage<MemoryTransaction> interrupting(Storage<MemoryTransaction> store) {
        return Intercepted.store(store, RebuildRecords.class, call -> {
            Object answer = call.proceed();
            if (call.is("move") && !interrupted) {
                interrupted = true;
                int stream = store.leases().survey().layout().streams().get(0).no();
                database.removeRecords(new StreamPartition(stream, 0), 0, REMOVED);
                throw new StaleStateException("the place is to be read again");
            }
            return answer;
        });
    }
}
