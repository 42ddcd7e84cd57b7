// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OverlappingPausesTest {

    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    @ParameterizedTest
    @CsvSource({"2, 10", "10, 2"})
    void the_longer_of_two_pauses_applies(int first, int second) {
        try (CoroutineScheduler scheduler = new CoroutineScheduler(new Random(1))) {
            CoroutineProcess process = scheduler.newProcess();
            MemoryDatabase database = MemoryDatabase.create(SteppingClock.over(scheduler::now, Instant.EPOCH));
            List<Long> starts = new ArrayList<>();
            Fanout<MemoryTransaction> fanout =
                    Fanout.builder(database.connect(process)).codec(new IntegerCodec()).stream(
                                    "assets", stream -> stream.entities("asset").partitions(1))
                            .child(
                                    "mail",
                                    child -> child.of("assets").concurrency(2).projection(event -> {
                                        starts.add(scheduler.now());
                                        int call = starts.size();
                                        process.sleep(call * SECOND / 4); // simulated work
                                        return call > 2
                                                ? Outcome.applied()
                                                : Outcome.retry(Duration.ofSeconds(call == 1 ? first : second));
                                    }))
                            .build();
            fanout.start();
            try (MemoryTransaction tx = database.begin()) {
                fanout.append(tx, Append.to("asset", "a").event("saved", 1));
                fanout.append(tx, Append.to("asset", "b").event("saved", 2));
                tx.commit();
            }
            scheduler.await(process, 60 * SECOND, () -> starts.size() > 2);

            assertThat(starts.get(2) - starts.get(1)).isBetween(10 * SECOND, 11 * SECOND);
        }
    }
}
