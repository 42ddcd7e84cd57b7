// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.internal.store.Platform;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** With {@code concurrency(n)}, time slices keep every thread busy. The calls overlap in virtual time. */
@Tag("long")
class ConcurrentCallsTest extends VirtualScene {

    private final OverlappingPlatform platform = new OverlappingPlatform();
    private final Set<String> running = new HashSet<>();
    private final Map<String, Long> versions = new HashMap<>();
    private int calls;
    private int disordered;
    private int checkpointed;
    private int mostUnsaved;
    private long firstCallAt;
    private long lastReturnAt;

    @ParameterizedTest(name = "{0} threads, {1} ms, {2} events of {3} entities")
    @CsvSource({"8, 20, 2000, 2000", "8, 20, 2000, 20", "64, 20, 8000, 8000", "64, 20, 8000, 500", "64, 700, 1280, 1280"
    })
    void the_rate_is_nearly_ideal(int threads, int millis, int events, int entities) {
        Random random = new Random(1);

        drain(threads, millis, events, i -> entities == events ? i : random.nextInt(entities));

        double ideal = (double) events * Duration.ofMillis(millis).toNanos() / threads;
        assertThat(ideal / (lastReturnAt - firstCallAt)).isGreaterThanOrEqualTo(0.97);
        assertThat(mostUnsaved).isLessThanOrEqualTo(threads * (1_000 / millis + 2));
    }

    @Test
    void a_hot_entity_is_checkpointed_every_second_and_runs_without_gaps() {
        drain(8, 200, 200, i -> i % 2 == 0 ? 0 : i);

        assertThat(mostUnsaved).isLessThanOrEqualTo(8 * 5);
        assertThat(Duration.ofNanos(lastReturnAt - firstCallAt)).isLessThan(Duration.ofMillis(100 * 200 + 100));
    }

    private void drain(int threads, int millis, int events, IntUnaryOperator entity) {
        Fanout<MemoryTransaction> fanout = Fanout.builder(database.connect(platform)).stream(
                        "assets", s -> s.entities("asset").partitions(1))
                .child(
                        "mail",
                        child -> child.of("assets")
                                .fromBeginning()
                                .projection(event -> handle(event, millis))
                                .concurrency(threads))
                .listener(new FanoutListener() {
                    @Override
                    public void acknowledged(String child, int partition, List<Event> acknowledged) {
                        checkpointed += acknowledged.size();
                    }
                })
                .build();
        append(
                fanout,
                IntStream.range(0, events).map(entity).mapToObj(no -> "e" + no).toArray(String[]::new));
        fanout.start();
        time.passUntil(() -> checkpointed == events, MINUTE);

        assertThat(calls).isEqualTo(events);
        assertThat(disordered).isZero();
    }

    private Outcome handle(Event event, int millis) {
        String id = event.entity().id();
        firstCallAt = calls++ == 0 ? time.nanoTime() : firstCallAt;
        if (!running.add(id) || versions.merge(id, 1L, Long::sum) != event.version()) {
            disordered++;
        }
        platform.sleep(Duration.ofMillis(millis));
        mostUnsaved = Math.max(mostUnsaved, calls - checkpointed);
        running.remove(id);
        lastReturnAt = time.nanoTime();
        return Outcome.applied();
    }

    /** Gives concurrent tasks real threads, but runs one at a time: the one whose sleep ends first. */
    private final class OverlappingPlatform implements Platform {

        private record Sleeper(long until, long order, Semaphore wake) {}

        private final Queue<Sleeper> sleepers =
                new PriorityQueue<>(Comparator.comparingLong(Sleeper::until).thenComparingLong(Sleeper::order));
        private final Semaphore idle = new Semaphore(0);
        private final long origin = time.nanoTime();
        private long sleeps;

        void sleep(Duration length) {
            Semaphore wake = new Semaphore(0);
            sleepers.add(new Sleeper(time.nanoTime() - origin + length.toNanos(), sleeps++, wake));
            idle.release();
            wake.acquireUninterruptibly();
        }

        @Override
        public void executeAll(List<Runnable> tasks, int atOnce) {
            Queue<Runnable> waiting = new ArrayDeque<>(tasks);
            for (int i = 0; i < atOnce && !waiting.isEmpty(); i++) {
                new Thread(() -> runAll(waiting)).start();
                idle.acquireUninterruptibly();
            }
            for (Sleeper next = sleepers.poll(); next != null; next = sleepers.poll()) {
                time.pass(Duration.ofNanos(Math.max(0, origin + next.until() - time.nanoTime())));
                next.wake().release();
                idle.acquireUninterruptibly();
            }
        }

        private void runAll(Queue<Runnable> waiting) {
            try {
                while (!waiting.isEmpty()) {
                    waiting.remove().run();
                }
            } finally {
                idle.release();
            }
        }

        @Override
        public long nanoTime() {
            return time.nanoTime();
        }

        @Override
        public void execute(Runnable task) {
            time.execute(task);
        }

        @Override
        public Timer schedule(Duration delay, Runnable task) {
            return time.schedule(delay, task);
        }

        @Override
        public boolean await(Future<?> end, long nanos) {
            return time.await(end, nanos);
        }

        @Override
        public long random() {
            return time.random();
        }

        @Override
        public boolean shutdown(Duration timeout) {
            return time.shutdown(timeout);
        }
    }
}
