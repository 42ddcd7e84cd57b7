// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.ReadingStore;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How often the children of one stream read the log: while they catch up with it, and while they take a burst. */
@Tag("long")
class ManyChildrenTest {

    private static final int EVENTS = 1_000;
    private static final Settings SETTINGS = Settings.defaults().slabRecords(128);

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void a_hundred_children_read_the_log_as_often_as_one(long seed) {
        assertThat(new Run(100, seed).reads()).isEqualTo(new Run(1, seed).reads());
    }

    /**
     * All children have reason to doubt what is in memory, when it is lost and when it is back. If each of them emptied it, each
     * would read the log for itself.
     */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void a_connection_that_is_lost_while_they_read_costs_two_more_readings_and_not_one_for_each(long seed) {
        Run run = new Run(100, seed);
        run.losesConnectionAfter = 100 * EVENTS / 2;

        assertThat(run.reads().get(0))
                .isLessThanOrEqualTo(3 * new Run(1, seed).reads().get(0));
    }

    @ParameterizedTest(name = "deaf: {0}")
    @ValueSource(booleans = {false, true})
    void a_hundred_delay_children_are_served_by_the_slabs_that_one_reads(boolean deaf) {
        Run run = new Run(100, 1);
        run.delay = Duration.ofSeconds(5);
        run.deaf = deaf;
        run.reads();
        assertThat(run.recordsRead).isBetween(EVENTS, 2 * EVENTS);
    }

    /** One engine in virtual time, on a log that holds events already. */
    private static final class Run {

        private final MemoryDatabase database;
        private final VirtualPlatform time;
        private final int children;
        private final Appended last;
        private int reads;
        private int recordsRead;
        private Duration delay = Duration.ZERO;
        private int delivered;
        private boolean deaf;
        private int losesConnectionAfter = -1;

        Run(int children, long seed) {
            this.children = children;
            this.time = VirtualPlatform.seeded(seed);
            this.database = MemoryDatabase.create(SteppingClock.over(time::nanoTime, Instant.EPOCH));
            try (Fanout<MemoryTransaction> nobody =
                    builder(Storage.of(database.connect(time.another()))).build()) {
                nobody.start();
                last = append(nobody);
                time.pass(Duration.ofSeconds(10));
            }
        }

        /** How often it was read for what was there, and for a burst. */
        List<Integer> reads() {
            MemoryStore store = database.connect(time);
            DeafenedStore ears = new DeafenedStore(store);
            FanoutBuilder<MemoryTransaction> builder =
                    builder(ReadingStore.around(Storage.of(ears), (log, partition, from, limit, bytes, delay) -> {
                        reads++;
                        Log.Batch slab = log.read(partition, from, limit, bytes, delay);
                        // a look at one record is no slab
                        recordsRead += limit == 1 ? 0 : slab.records().size();
                        return slab;
                    }));
            IntStream.range(0, children)
                    .forEach(i -> builder.child(
                            "child-" + i,
                            c -> c.of("assets").fromBeginning().delay(delay).projection(event -> {
                                if (++delivered == losesConnectionAfter) {
                                    store.reconnect();
                                }
                                return Outcome.applied();
                            })));
            try (Fanout<MemoryTransaction> fanout = builder.build()) {
                // whoever waits listens: so the first connection does not come while they read
                fanout.awaitApplied("child-0", last, Duration.ofSeconds(1));
                fanout.start();
                if (deaf) {
                    ears.deafen();
                }
                int caughtUp = readsUntilDelivered(EVENTS);
                append(fanout);
                return List.of(caughtUp, readsUntilDelivered(2 * EVENTS));
            }
        }

        private int readsUntilDelivered(int events) {
            int before = reads;
            time.pass(Duration.ofSeconds(10));
            assertThat(delivered).isEqualTo(events * children);
            return reads - before;
        }

        private static FanoutBuilder<MemoryTransaction> builder(Storage<MemoryTransaction> store) {
            return Fanout.builder(store.asStore()).settings(SETTINGS).stream(
                    "assets", s -> s.entities("asset").partitions(1));
        }

        private Appended append(Fanout<MemoryTransaction> fanout) {
            try (MemoryTransaction tx = database.begin()) {
                List<Appended> appended = fanout.append(
                        tx,
                        IntStream.range(0, EVENTS)
                                .mapToObj(i -> Append.to("asset", "a" + i % 100).event("changed", i))
                                .toList());
                tx.commit();
                return appended.get(EVENTS - 1);
            }
        }
    }
}
