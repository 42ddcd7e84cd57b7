// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.Timers;
import dev.fanout.testkit.FaultyStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the store calls of an idle node, and checks that it still finds work within a poll interval. */
class IdleCostTest extends VirtualScene {

    /** Shifts each repetition against the polls. */
    private static final Duration SHIFT = Duration.ofMillis(53);

    private static final int REPETITIONS = 20;

    private final List<String> calls = new ArrayList<>();
    private final List<String> reportedDead = new ArrayList<>();
    private final Deliveries deliveries = new Deliveries();
    private final Fanout<MemoryTransaction> api = build(Storage.of(connect()));
    private boolean surveysFail;
    private int handled;

    @Test
    void the_survey_replaces_the_polls_of_the_relay_and_the_timers() {
        start(recording());
        calls.clear();

        time.pass(MINUTE);

        // The reconciler surveys every 950 ms, and other work six times a minute.
        assertThat(count("survey")).isBetween(69, 70);
        // Each of those six can take over a shared poll too early. The relay also polls twice a minute in any case.
        assertThat(count("publish")).isBetween(2, 8);
        assertThat(count("poll")).isLessThanOrEqualTo(6);
    }

    @ParameterizedTest(name = "surveys fail: {0}")
    @ValueSource(booleans = {false, true})
    void an_event_without_a_notification_waits_at_most_one_poll_interval(boolean fail) {
        start(recording());
        database.loseNotifications(true);
        for (int i = 0; i < REPETITIONS; i++) {
            idle(i);
            int before = deliveries.count();
            surveysFail = fail;
            append(api, "1");

            assertThat(time.passUntil(() -> deliveries.count() > before, MINUTE))
                    .isLessThanOrEqualTo(SECOND);
            surveysFail = false;
        }
    }

    @ParameterizedTest(name = "due in {0} ms")
    @ValueSource(ints = {0, 1_001, 1_900, 5_000})
    void a_timer_of_another_process_fires_on_time_or_within_one_poll_interval(int millis) {
        start(recording());
        Duration dueIn = Duration.ofMillis(millis);
        for (int i = 0; i < REPETITIONS; i++) {
            idle(i);
            int before = deliveries.count();
            try (MemoryTransaction tx = database.begin()) {
                Instant now = Storage.of(connect()).retention().now();
                api.schedule(tx, "key", now.plus(dueIn), Append.to("asset", "1").event("expired", null));
                tx.commit();
            }

            assertThat(time.passUntil(() -> deliveries.count() > before, MINUTE))
                    .isBetween(dueIn, Collections.max(List.of(dueIn, SECOND)));
        }
    }

    @Test
    void an_idle_relay_reaches_the_pause_of_a_faulty_store_within_one_poll_interval() {
        FaultyStore<MemoryTransaction> faulty = FaultyStore.around(connect());
        start(Storage.of(faulty));
        CountDownLatch paused = faulty.stopRelay();

        // The pause would block the only thread. An interrupt ends it.
        Thread.currentThread().interrupt();
        try {
            time.pass(SECOND);
        } finally {
            Thread.interrupted();
        }

        assertThat(paused.getCount()).isZero();
    }

    @Test
    void an_idle_consumer_probes_its_instance_instead_of_claiming_and_counting() {
        consume(start(recording()));
        calls.clear();

        time.pass(MINUTE);

        assertThat(count("contents")).isBetween(60, 120);
        assertThat(calls).doesNotContain("instanceQueue", "claim", "claimInBulk", "claimNext", "dead");
    }

    @Test
    void an_idle_consumer_claims_an_item_of_its_own_node_without_a_probe() {
        consume(start(recording()));
        calls.clear();

        append(api, "1");

        assertThat(time.passUntil(() -> handled == 1, MINUTE)).isZero();
        assertThat(calls).contains("claimNext").doesNotContain("contents", "events");
    }

    @ParameterizedTest
    @ValueSource(strings = {"new", "expired lease", "extended lease", "delayed"})
    void an_idle_consumer_finds_an_item_within_one_poll_interval(String kind) {
        Queue queue = start(Storage.of(connect())).queue("jobs");
        consume(build(Storage.of(connect())));
        Duration wait = kind.equals("new") ? Duration.ZERO : Duration.ofSeconds(4);
        for (int i = 0; i < REPETITIONS; i++) {
            idle(i);
            int before = handled;
            append(api, "1");
            time.settle();
            switch (kind) {
                case "expired lease" -> assertThat(queue.claim("a", 1, wait)).hasSize(1);
                case "extended lease" -> queue.extend(queue.claim("a", 1, SECOND), wait);
                case "delayed" -> queue.release(queue.claim("a", 1, MINUTE), wait);
                default -> {}
            }

            assertThat(time.passUntil(() -> handled > before, MINUTE)).isBetween(wait, wait.plus(SECOND));
        }
    }

    @Test
    void an_idle_consumer_reports_each_dead_item_of_another_process_after_a_discard() {
        start(Storage.of(connect()));
        consume(build(Storage.of(connect()), new FanoutListener() {
            @Override
            public void itemDead(String queue, String tenant, String instance, String cause) {
                reportedDead.add(cause);
            }
        }));
        Claims claims = Storage.of(connect()).claims();
        List<Long> instance = List.of(claims.instanceQueue("jobs", EntityRef.DEFAULT_TENANT, "a")
                .orElseThrow()
                .no());
        for (String cause : List.of("first", "second")) {
            append(api, "1");
            time.settle();
            claims.hold(
                    claims.claimInBulk(instance, 1, MINUTE, Claims.Holder.NONE).claims(),
                    new Claims.Holding(false, Duration.ZERO, true, 0, cause));
            idle(0);
            api.queue("jobs").discard(api.queue("jobs").dead("a", 1));
            idle(0);
        }

        assertThat(reportedDead).containsExactly("first", "second");
    }

    private Storage<MemoryTransaction> recording() {
        Storage<MemoryTransaction> store = Storage.of(connect());
        for (Class<?> part : List.of(Leases.class, Outbox.class, Timers.class, Claims.class)) {
            store = Intercepted.store(store, part, call -> {
                calls.add(call.method().getName());
                if (surveysFail && part == Leases.class && call.is("survey")) {
                    throw new StoreUnavailableException("no answer in time", null);
                }
                return call.proceed();
            });
        }
        return store;
    }

    private Fanout<MemoryTransaction> build(Storage<MemoryTransaction> store) {
        return build(store, new FanoutListener() {});
    }

    private Fanout<MemoryTransaction> build(Storage<MemoryTransaction> store, FanoutListener listener) {
        return Fanout.builder(store.asStore()).stream(
                        "assets", s -> s.entities("asset").partitions(1))
                .child("search", c -> c.of("assets").projection(deliveries))
                .child("jobs", c -> c.of("assets").queue())
                .listener(listener)
                .build();
    }

    private Fanout<MemoryTransaction> start(Storage<MemoryTransaction> store) {
        Fanout<MemoryTransaction> fanout = build(store);
        fanout.start();
        idle(0);
        return fanout;
    }

    private void consume(Fanout<MemoryTransaction> fanout) {
        Queue queue = fanout.queue("jobs");
        queue.register(InstanceSpec.of("a"));
        queue.consume(ConsumerSpec.of(item -> {
                    handled++;
                    return Outcome.applied();
                })
                .instance("a"));
        idle(0);
    }

    private void idle(int repetition) {
        time.pass(Duration.ofSeconds(8).plus(SHIFT.multipliedBy(repetition)));
    }

    private int count(String method) {
        return Collections.frequency(calls, method);
    }
}
