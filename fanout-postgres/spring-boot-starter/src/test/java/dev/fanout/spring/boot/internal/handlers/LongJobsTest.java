// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.Replicas.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.fanout.Queue;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.Replicas;
import dev.fanout.spring.boot.Replicas.Calls;
import dev.fanout.spring.boot.Replicas.Replica;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;

/** Jobs that outlast a deploy, a timeout or their neighbours. */
@FanoutTest
@Tag("long")
class LongJobsTest {

    private final TestDatabase database;
    private final Replicas replicas;

    LongJobsTest(TestDatabase database) {
        this.database = database;
        this.replicas = new Replicas(database);
    }

    @AfterEach
    void stop() {
        replicas.close();
    }

    @FanoutEvent(type = "export.requested", entity = "export", id = "id")
    record Requested(int id) {}

    @FanoutEvent(type = "export.refunded", entity = "export", id = "id")
    record Refunded(int id) {}

    static class Gate {
        final CountDownLatch open = new CountDownLatch(1);
    }

    static class Base {
        @Autowired
        Calls calls;

        @Autowired
        Gate gate;
    }

    private static void open(Replica replica) {
        replica.context().getBean(Gate.class).open.countDown();
    }

    static class Exports extends Base {
        @FanoutConsumer("exports")
        void run(Requested export, Queue.Item item) throws InterruptedException {
            calls.add(
                    "from " + item.progress().done() + " of " + item.progress().total());
            item.progress(item.progress().done() + 3, 10);
            gate.open.await();
        }
    }

    @Test
    void a_job_resumes_on_another_replica_after_a_deploy() {
        Replica old = replicas.start(
                Gate.class,
                Exports.class,
                "spring.lifecycle.timeout-per-shutdown-phase=1s",
                "fanout.shutdown-timeout=200ms");
        old.publish(new Requested(1));
        eventually()
                .until(() -> database.number("select count(*) from fanout.queue_held where progress_done = 3") == 1);
        open(replicas.start(Gate.class, Exports.class));

        old.close();

        replicas.awaitCalls("from 0 of 0", "from 3 of 10");
    }

    @Test
    void a_stop_marks_a_running_job_long_before_its_timeout() {
        Replica old = replicas.start(Gate.class, Exports.class, "fanout.shutdown-timeout=5m");
        Gate gate = old.context().getBean(Gate.class);
        old.publish(new Requested(1));
        replicas.awaitCalls("from 0 of 0");

        CompletableFuture<Void> stopped = CompletableFuture.runAsync(old::close);

        try {
            eventually()
                    .until(() ->
                            database.number("select count(*) from fanout.queue_held where uncounted_attempt = attempts")
                                    == 1);
        } finally {
            gate.open.countDown();
        }
        stopped.join();
    }

    static class Limited extends Base {
        @FanoutConsumer(value = "exports", timeout = "100ms", maxAttempts = "1")
        void run(Requested export) throws InterruptedException {
            gate.open.await();
        }
    }

    @Test
    void a_timeout_counts_one_failure() {
        Replica shop = replicas.start(Gate.class, Limited.class);

        shop.publish(new Requested(1));

        eventually()
                .untilAsserted(() -> assertThat(shop.fanout().queue("exports").allDead(9))
                        .singleElement()
                        .satisfies(dead -> assertThat(dead.cause()).contains("did not return within PT0.1S")));
    }

    static class Zero {
        @FanoutConsumer(value = "exports", timeout = "0s")
        void run(Requested export) {}
    }

    @Test
    void a_timeout_of_zero_is_refused() {
        assertThat(catchThrowable(() -> replicas.start(Zero.class)))
                .hasStackTraceContaining("timeout PT0S; use more than zero");
    }

    static class Retried extends Base {
        @FanoutConsumer("exports")
        void run(Requested export, Queue.Item item) throws InterruptedException {
            if (item.attempt() == 1) {
                throw new IllegalStateException("once");
            }
            calls.add("retry " + export.id());
            gate.open.await();
        }
    }

    @Test
    void long_retries_take_all_idle_threads() {
        Replica shop = replicas.start(Gate.class, Retried.class);

        shop.publish(IntStream.range(0, 8).mapToObj(Requested::new).toArray());

        try {
            eventually().until(() -> replicas.calls.size() == 8);
        } finally {
            open(shop);
        }
    }

    static class Refunds {
        @FanoutConsumer("refunds")
        void run(Refunded refund) {}
    }

    @Test
    void a_queue_counts_only_its_own_events_as_applied() {
        Replica shop = replicas.start(Refunds.class);

        shop.publish(new Requested(1), new Requested(2), new Refunded(3));

        String counted = "select coalesce(sum(%s), 0) from fanout.cursor";
        eventually().until(() -> database.number(counted.formatted("applied + skipped")) == 3);
        assertThat(database.number(counted.formatted("applied"))).isOne();
    }
}
