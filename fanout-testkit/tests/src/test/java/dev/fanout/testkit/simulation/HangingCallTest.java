// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.FlowWorkload.MINUTE;
import static dev.fanout.testkit.simulation.FlowWorkload.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Children.DiscardResult;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Status.Problem;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every call of one event hangs and ignores its interrupt, while the other entities have traffic. */
@Tag("long")
class HangingCallTest {

    private static final EntityRef HUGE = EntityRef.of("asset", "huge");

    private final CoroutineScheduler scheduler = new CoroutineScheduler(new Random(1));
    private final CoroutineProcess world = scheduler.newProcess();
    private final MemoryDatabase database = MemoryDatabase.create(SteppingClock.over(scheduler::now, Instant.EPOCH));
    private final List<Long> calls = new ArrayList<>();
    private int others;

    @AfterEach
    void close() {
        scheduler.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 8})
    void the_alert_keeps_naming_the_event_and_a_discard_and_a_restart_end_it(int concurrency) {
        CoroutineProcess first = scheduler.newProcess();
        MemoryStore store = database.connect(first);
        engine(first, store, concurrency).start();
        Fanout<MemoryTransaction> api = engine(world, database.connect(world), concurrency);
        append(api, HUGE);
        append(api, HUGE);
        passWithTraffic(api, MINUTE);
        for (int i = 0; i < 10; i++) {
            passWithTraffic(api, 10 * SECOND);
            assertThat(api.inspect().problems(api.status()))
                    .extracting(Problem::summary)
                    .anyMatch(summary -> summary.endsWith("default/asset/huge version 1 (changed) hangs"));
        }

        assertThat(api.children().discardEvent("pdf", HUGE, 1, Duration.ofSeconds(5)))
                .isEqualTo(DiscardResult.PENDING);
        passWithTraffic(api, 10 * SECOND);
        first.kill();
        store.cut();
        store.close();
        CoroutineProcess second = scheduler.newProcess();
        engine(second, database.connect(second), concurrency).start();
        scheduler.await(world, MINUTE, () -> false);

        assertThat(calls).containsExactly(1L, 2L);
        assertThat(api.status().isDrained()).isTrue();
        assertThat(api.status().children().get(0).discarded()).isOne();
        assertThat(api.inspect().problems(api.status()))
                .noneMatch(problem -> problem.subject().equals("pdf"));
    }

    private Fanout<MemoryTransaction> engine(CoroutineProcess process, MemoryStore store, int concurrency) {
        return Fanout.builder(store).stream(
                        "assets", stream -> stream.entities("asset").partitions(1))
                .child(
                        "pdf",
                        child -> child.of("assets")
                                .concurrency(concurrency)
                                .timeout(Duration.ofSeconds(5))
                                .projection(event -> {
                                    if (event.entity().equals(HUGE) && !process.isKilled()) {
                                        calls.add(event.version());
                                        scheduler.await(
                                                process, event.version() == 1 ? Long.MAX_VALUE : 0, () -> false);
                                    }
                                    return Outcome.applied();
                                }))
                .build();
    }

    private void passWithTraffic(Fanout<MemoryTransaction> api, long nanos) {
        for (long passed = 0; passed < nanos; passed += SECOND) {
            append(api, EntityRef.of("asset", "e" + others++));
            scheduler.await(world, SECOND, () -> false);
        }
    }

    private void append(Fanout<MemoryTransaction> api, EntityRef entity) {
        try (MemoryTransaction tx = database.begin()) {
            api.append(tx, Append.to(entity).event("changed", null));
            tx.commit();
        }
    }
}
