// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Status.Problem;
import dev.fanout.internal.runtime.PoolLimiter;
import dev.fanout.spi.Store;
import dev.fanout.spi.internal.PoolUsage;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Handlers share a pool of ten connections with requests. */
class PoolLimitTest extends VirtualScene {

    enum Kind {
        PLAIN,
        TRANSACTIONAL,
        CONSUMER
    }

    private int requests;
    private int running;
    private int peak;
    private int handled;
    private boolean borrows = true;
    private boolean holds = true;
    private Runnable borrow = () -> {};

    private final PoolUsage pool = new PoolUsage() {
        @Override
        public State state() {
            int held = borrows && holds ? running : 0;
            int wanted = requests + held;
            return new State(10, Math.min(10, wanted), held, Math.max(0, wanted - 10));
        }

        @Override
        public Runnable watch(Runnable onBorrow) {
            borrow = onBorrow;
            return () -> {};
        }
    };

    @ParameterizedTest
    @EnumSource
    void a_handler_runs_one_call_only_while_requests_wait(Kind kind) {
        Fanout<MemoryTransaction> node = start(kind);
        requests = 12;
        peakOf(node, 1);
        assertThat(peakOf(node, 40)).isEqualTo(1);

        requests = 5;
        time.pass(SECOND.multipliedBy(2));
        assertThat(peakOf(node, 40)).isEqualTo(4);
    }

    @ParameterizedTest
    @EnumSource
    void a_handler_that_no_longer_borrows_ignores_an_exhausted_pool(Kind kind) {
        Fanout<MemoryTransaction> node = start(kind);
        requests = 12;
        peakOf(node, 1);
        borrows = false;
        peakOf(node, 60);
        assertThat(peakOf(node, 40)).isEqualTo(4);
    }

    @Test
    void a_handler_that_borrows_briefly_recovers_beside_busy_requests() {
        holds = false;
        Fanout<MemoryTransaction> node = start(Kind.PLAIN);
        requests = 12;
        peakOf(node, 1);
        time.schedule(SECOND, () -> requests = 8);

        assertThat(peakOf(node, 100)).isEqualTo(4);
    }

    @Test
    void a_late_handler_is_told_to_enlarge_the_pool() {
        Fanout<MemoryTransaction> node = start(Kind.PLAIN);
        requests = 12;
        peakOf(node, 1);
        List<Problem> problems = new ArrayList<>();
        time.schedule(MINUTE, () -> problems.addAll(node.inspect().problems(node.status())));
        peakOf(node, 400);
        assertThat(problems).isNotEmpty().allMatch(problem -> problem.remedy().contains("maximumPoolSize"));
    }

    @Test
    void the_limit_settles_with_two_free_connections_and_partitions_take_turns() {
        PoolLimiter limiter = new PoolLimiter(pool, time);
        List<Partition> partitions = IntStream.range(0, 20)
                .mapToObj(i -> new Partition(limiter, "handler" + i % 5))
                .toList();
        partitions.forEach(Partition::call);
        time.pass(SECOND.multipliedBy(2));
        peak = 0;
        time.pass(MINUTE);
        assertThat(peak).isEqualTo(8);
        assertThat(partitions).allMatch(partition -> partition.calls >= 15);
    }

    /** Has an endless backlog of calls that hold a connection for a second. */
    private final class Partition {
        final PoolLimiter.Caller caller;
        int calls;

        Partition(PoolLimiter limiter, String handler) {
            caller = limiter.caller(handler, this::call);
        }

        void call() {
            if (caller.tryAcquire()) {
                Runnable stopWatching = caller.watch();
                borrow.run();
                stopWatching.run();
                calls++;
                peak = Math.max(peak, ++running);
                time.schedule(SECOND, () -> {
                    running--;
                    caller.release();
                    call();
                });
            }
        }
    }

    private int peakOf(Fanout<MemoryTransaction> node, int events) {
        peak = 0;
        handled = 0;
        append(node, IntStream.range(0, events).mapToObj(i -> "e" + i).toArray(String[]::new));
        time.pass(Duration.ofMillis(3000 + 200L * events));
        assertThat(handled).isEqualTo(events);
        return peak;
    }

    private Outcome handle() {
        if (borrows) {
            borrow.run();
        }
        peak = Math.max(peak, ++running);
        time.pass(Duration.ofMillis(200));
        running--;
        handled++;
        return Outcome.applied();
    }

    @SuppressWarnings("unchecked")
    private Fanout<MemoryTransaction> start(Kind kind) {
        Store<MemoryTransaction> memory = connect();
        Store<MemoryTransaction> pooled = (Store<MemoryTransaction>) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Store.class},
                (proxy, method, args) ->
                        args != null && args[0] == PoolUsage.class ? Optional.of(pool) : method.invoke(memory, args));
        Fanout<MemoryTransaction> node = Fanout.builder(pooled).stream(
                        "assets", stream -> stream.entities("asset").partitions(4))
                .child("mail", spec -> switch (kind) {
                    case PLAIN -> spec.of("assets").projection(event -> handle());
                    case TRANSACTIONAL -> spec.of("assets").transactional((event, tx) -> handle());
                    case CONSUMER -> spec.of("assets").queue();
                })
                .build();
        node.start();
        if (kind == Kind.CONSUMER) {
            node.queue("mail").register(InstanceSpec.of("all").inFlight(100));
            node.queue("mail").consume(ConsumerSpec.of(item -> handle()).concurrency(4));
        }
        return node;
    }
}
