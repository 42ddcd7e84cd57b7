// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CrashIsolationTest {

    private static final int EVENTS = 300;

    private final CoroutineScheduler scheduler = new CoroutineScheduler(new Random(1));
    private final MemoryDatabase database = MemoryDatabase.create(SteppingClock.over(scheduler::now, Instant.EPOCH));
    private final List<Integer> batches = new ArrayList<>();
    private Duration callTime = Duration.ofMillis(30);
    private boolean strict;
    private int fatalCalls = Integer.MAX_VALUE;

    @Test
    void batches_resume_soon_after_the_culprit_is_parked() {
        deliver();
        assertThat(batches.stream().mapToInt(size -> size).sum()).isEqualTo(EVENTS - 1);
        assertThat(batches.size()).isLessThan(40);
    }

    @Test
    void slow_batches_resume_after_two_deaths_without_a_culprit() {
        callTime = Duration.ofMillis(500);
        fatalCalls = 2;
        deliver();
        assertThat(batches.stream().mapToInt(size -> size).sum()).isEqualTo(EVENTS);
        assertThat(batches.size()).isLessThan(EVENTS / 2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_strict_order_holds_the_culprit_until_a_restart_or_a_discard(boolean discards) {
        strict = true;
        deliver((process, owner) -> {
            assertThat(process.isKilled()).isFalse();
            assertThat(batches).isEmpty();
            assertThat(owner.children().parked("pdf", 1)).isEmpty();
            if (discards) {
                owner.children().discardEvent("pdf", EntityRef.of("asset", "e0"), 1, Duration.ofSeconds(5));
            } else {
                owner.close();
                fatalCalls = 0;
                engine(scheduler.newProcess()).start();
            }
        });
        assertThat(batches).hasSize(discards ? EVENTS - 1 : EVENTS);
    }

    private void deliver() {
        deliver((process, owner) -> {});
    }

    private void deliver(BiConsumer<CoroutineProcess, Fanout<MemoryTransaction>> onSurvival) {
        try (scheduler) {
            CoroutineProcess world = scheduler.newProcess();
            Fanout<MemoryTransaction> api = engine(world);
            try (MemoryTransaction tx = database.begin()) {
                for (int i = 0; i < EVENTS; i++) {
                    api.append(tx, Append.to("asset", "e" + i).event(Child.EVEN, i));
                }
                tx.commit();
            }
            for (int deaths = 0; deaths <= 5; deaths++) {
                CoroutineProcess process = scheduler.newProcess();
                Fanout<MemoryTransaction> owner = engine(process);
                owner.start();
                scheduler.await(world, Duration.ofMinutes(1).toNanos(), process::isKilled);
                if (!process.isKilled()) {
                    scheduler.await(world, Duration.ofMinutes(5).toNanos(), process::isKilled);
                    onSurvival.accept(process, owner);
                    break;
                }
            }
            scheduler.await(world, Duration.ofMinutes(3).toNanos(), () -> false);
        }
    }

    private Fanout<MemoryTransaction> engine(CoroutineProcess process) {
        MemoryStore store = database.connect(process);
        SlowHandler handler = SlowHandler.of(
                (generation, events, tx) -> {
                    process.sleep(callTime.toNanos());
                    if (events.stream().anyMatch(event -> event.entity().id().equals("e0")) && fatalCalls-- > 0) {
                        process.kill();
                        store.cut();
                        store.close();
                    } else if (!process.isKilled()) {
                        batches.add(events.size());
                    }
                    return Collections.nCopies(events.size(), Outcome.applied());
                },
                0,
                true);
        return Fanout.builder(store).codec(new IntegerCodec()).stream(
                        Child.ASSETS, stream -> stream.entities("asset").partitions(1))
                .child(
                        "pdf",
                        child -> (strict ? child.strictOrder() : child)
                                .of(Child.ASSETS)
                                .projection(handler))
                .build();
    }
}
