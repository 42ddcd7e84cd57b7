// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node is closed while one call of one child goes on. */
@Timeout(120)
@Tag("long")
class SlowCloseTest extends ThreadedScene {

    private static final int ENTITIES = 64;

    private final Deliveries slow = new Deliveries();
    private final CountDownLatch inCall = new CountDownLatch(1);
    private final CountDownLatch release = new CountDownLatch(1);

    /** Each of the two is closed once, so that it is once the one with the lane. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void neither_the_relay_nor_another_child_waits_for_that_call_and_nobody_makes_it_again(boolean firstGoes)
            throws Exception {
        Heard first = new Heard();
        Heard second = new Heard();
        Fanout<MemoryTransaction> one = node(firstGoes, first);
        await().atMost(LONG).until(() -> hasSome(first, "slow"));
        Fanout<MemoryTransaction> two = node(!firstGoes, second);
        Fanout<MemoryTransaction> going = firstGoes ? one : two;
        Fanout<MemoryTransaction> staying = firstGoes ? two : one;
        await().atMost(LONG).until(() -> hasSome(second, "search") && hasSome(second, "slow"));
        FutureTask<Boolean> closed = new FutureTask<>(() -> going.close(LONG.multipliedBy(2)));
        Thread closing = new Thread(closed, "closing");
        try {
            changeAll(staying, "held");
            assertThat(inCall.await(LONG.toSeconds(), TimeUnit.SECONDS)).isTrue();
            closing.start();
            await().atMost(LONG).until(() -> closing.getState() == Thread.State.TIMED_WAITING);

            changeAll(staying, "later");

            await().atMost(LONG).until(() -> search.count() == 2 * ENTITIES);
            assertThat(closed).isNotDone();
        } finally {
            release.countDown();
        }
        assertThat(closed.get()).isTrue();
        awaitDrained(staying);
        assertThat(slow.count()).isEqualTo(2 * ENTITIES);
    }

    @Test
    void a_node_with_no_time_to_wait_for_that_call_says_all_the_same_that_it_runs_no_child() throws Exception {
        Fanout<MemoryTransaction> going = node(true, new Heard());
        try {
            changeAll(going, "held");
            assertThat(inCall.await(LONG.toSeconds(), TimeUnit.SECONDS)).isTrue();

            assertThat(going.close(Duration.ofSeconds(1))).isFalse();

            assertThat(Storage.of(database.connect()).leases().survey().nodes())
                    .singleElement()
                    .satisfies(left -> assertThat(left.children()).isEmpty());
        } finally {
            release.countDown();
        }
    }

    @Test
    void the_only_node_wakes_nobody_for_the_children_that_it_is_leaving() throws Exception {
        Heard heard = new Heard();
        Duration lease = Duration.ofMillis(600);
        Settings brisk = Settings.defaults()
                .heartbeatInterval(lease.dividedBy(6))
                .leaseLength(lease)
                .reconcileInterval(lease.dividedBy(6));
        Fanout<MemoryTransaction> going =
                started(builder -> builder.child("slow", c -> c.of("assets").projection(event -> hold()))
                        .settings(brisk)
                        .listener(heard));
        try {
            changeAll(going, "held");
            assertThat(inCall.await(LONG.toSeconds(), TimeUnit.SECONDS)).isTrue();

            assertThat(going.close(lease.multipliedBy(5))).isFalse();
        } finally {
            release.countDown();
        }
        assertThat(heard.news).noneMatch(news -> news.startsWith("unowned"));
    }

    private Outcome hold() throws InterruptedException {
        inCall.countDown();
        release.await();
        return Outcome.applied();
    }

    private Fanout<MemoryTransaction> node(boolean holds, Heard heard) {
        Projection projection = event -> {
            if (holds) {
                hold();
            }
            return slow.apply(event);
        };
        Fanout<MemoryTransaction> fanout = keep(Fanout.builder(database.connect()).stream(
                        "assets", s -> s.entities("asset").partitions(16))
                .child("search", c -> c.of("assets").projection(search))
                .child("slow", c -> c.of("assets").projection(projection))
                .listener(heard)
                .build());
        fanout.start();
        return fanout;
    }

    private static boolean hasSome(Heard heard, String child) {
        return heard.news.stream().anyMatch(news -> news.startsWith("taken child/" + child));
    }

    private static void changeAll(Fanout<MemoryTransaction> fanout, String type) throws Exception {
        for (int i = 0; i < ENTITIES; i++) {
            append(fanout, Append.to("asset", "a" + i).event(type, null));
        }
    }
}
