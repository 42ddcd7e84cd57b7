// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.timers;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.InstanceSpec;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Store;
import dev.fanout.testkit.TestTime;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Checks that {@link TestTime#advance} runs the retries that become due, and no others. The engines have the default settings. */
abstract class AdvanceRetriesContract<T> {

    private final List<Fanout<T>> engines = new ArrayList<>();
    private final List<String> calls = new CopyOnWriteArrayList<>();
    private final List<String> fellBack = new CopyOnWriteArrayList<>();
    private final List<String> givenUp = new CopyOnWriteArrayList<>();
    private final AtomicInteger polls = new AtomicInteger();
    private volatile int failures = Integer.MAX_VALUE;

    /** Connects a further node to the test's database. */
    abstract Store<T> store();

    @AfterEach
    void closeEngines() {
        engines.forEach(Fanout::close);
    }

    @Test
    void one_call_runs_the_retries_and_then_the_fallback() throws Exception {
        Fanout<T> fanout = start(child -> limited(child, 4).retrySchedule(ofMinutes(1), ofHours(1), ofHours(2)));
        place(fanout, "7");

        TestTime.advance(ofHours(4), fanout);

        assertThat(calls).hasSize(4);
        assertThat(fellBack).containsExactly("7");
        assertThat(fanout.children().parked("charge")).isEmpty();
    }

    @Test
    void a_retry_runs_when_it_is_due_and_no_sooner_on_either_of_two_nodes() throws Exception {
        Fanout<T> first = start(child -> limited(child, 4).retrySchedule(ofHours(1)));
        Fanout<T> second = start(child -> limited(child, 4).retrySchedule(ofHours(1)));
        place(first, "7");

        TestTime.advance(ofMinutes(59), first, second);
        assertThat(calls).hasSize(1);
        TestTime.advance(ofMinutes(1), first, second);
        assertThat(calls).hasSize(2);
        assertThat(fellBack).isEmpty();
        TestTime.advance(ofHours(2), first, second);
        assertThat(calls).hasSize(4);
        assertThat(fellBack).containsExactly("7");
    }

    @Test
    void lock_timeouts_reach_the_fallback_once_undecided_for_has_passed() throws Exception {
        Fanout<T> fanout = start(child -> child.transactional((event, tx) -> {
                    throw new SQLException("canceling statement due to lock timeout", "55P03");
                })
                .maxAttempts(3)
                .fallback((event, cause, tx) -> fellBack.add(event.entity().id())));
        place(fanout, "7");

        TestTime.advance(ofMinutes(10), fanout);
        assertThat(fellBack).isEmpty();
        TestTime.advance(ofHours(4), fanout);
        assertThat(fellBack).containsExactly("7");
    }

    @Test
    void many_failing_entities_all_reach_the_fallback() throws Exception {
        Fanout<T> fanout = start(child -> limited(child, 3));
        place(fanout, IntStream.range(0, 50).mapToObj(Integer::toString).toArray(String[]::new));

        TestTime.advance(ofHours(4), fanout);

        assertThat(calls).hasSize(150);
        assertThat(fellBack).hasSize(50).doesNotHaveDuplicates();
    }

    @Test
    void a_lone_event_is_retried_then_parked_and_given_up_after_three_days() throws Exception {
        Fanout<T> fanout = start(child -> child.projection(this::handle));
        place(fanout, "7");

        TestTime.advance(ofMinutes(5), fanout);
        assertThat(calls).hasSizeBetween(8, 18);
        assertThat(fanout.children().parked("charge")).isEmpty();
        TestTime.advance(ofDays(2), fanout);
        assertThat(fanout.children().parked("charge")).hasSize(1);
        assertThat(givenUp).isEmpty();
        TestTime.advance(ofDays(2), fanout);
        assertThat(givenUp).containsExactly("7");
    }

    @Test
    void a_parked_entity_gets_no_call_before_its_schedule_allows_one() throws Exception {
        Fanout<T> fanout = start(child -> child.projection(this::handle).retrySchedule(ofHours(5)));
        place(fanout, "7");
        TestTime.advance(ofHours(1), fanout);
        calls.clear();
        failures = 0;

        TestTime.advance(ofHours(4), fanout);
        assertThat(calls).isEmpty();
        TestTime.advance(ofHours(1), fanout);
        assertThat(calls).containsExactly("7");
        assertThat(fanout.children().parked("charge")).isEmpty();
    }

    @Test
    void a_held_partition_is_retried_until_its_event_succeeds() throws Exception {
        failures = 12;
        Fanout<T> fanout = start(child -> child.projection(this::handle).strictOrder());
        place(fanout, "7", "8");

        TestTime.advance(ofHours(1), fanout);

        assertThat(calls).hasSize(14).endsWith("7", "8");
    }

    @Test
    void an_outage_that_never_ends_takes_a_bounded_number_of_calls() throws Exception {
        Fanout<T> fanout = start(child -> child.projection(event -> {
            calls.add(event.entity().id());
            throw new OutageException("the partner is down", null);
        }));
        place(fanout, "7");

        TestTime.advance(ofDays(1), fanout);

        assertThat(calls).hasSizeBetween(100, 300);
    }

    @Test
    void a_timers_event_is_retried_by_the_next_call() throws Exception {
        Fanout<T> fanout = start(child -> limited(child, 3).retrySchedule(ofHours(1)));
        fanout.inTransaction(tx -> {
            fanout.schedule(tx, "early", Instant.now().plus(ofHours(1)), placed("early"));
            fanout.schedule(tx, "late", Instant.now().plus(ofHours(24)), placed("late"));
            return true;
        });

        TestTime.advance(ofHours(25), fanout);

        assertThat(calls).containsExactlyInAnyOrder("early", "late");
        TestTime.advance(ofHours(3), fanout);
        assertThat(fellBack).containsExactlyInAnyOrder("early", "late");
    }

    @Test
    void a_consumers_retries_run_in_a_row() throws Exception {
        failures = 30;
        Fanout<T> fanout = consume(item -> handle(item.event()));
        place(fanout, "7");

        TestTime.advance(ofHours(4), fanout);

        assertThat(calls).hasSize(31);
    }

    @Test
    void a_lone_item_is_dead_after_three_days() throws Exception {
        Fanout<T> fanout = consume(item -> handle(item.event()));
        place(fanout, "7");

        TestTime.advance(ofDays(2), fanout);
        assertThat(givenUp).isEmpty();
        TestTime.advance(ofDays(2), fanout);
        assertThat(givenUp).containsExactly("7");
    }

    @Test
    void a_deferred_item_keeps_its_due_time_also_after_a_failure() throws Exception {
        Fanout<T> fanout = consume(item -> {
            calls.add(item.event().entity().id());
            if (item.event().entity().id().equals("7") && item.attempt() == 1) {
                throw new IOException("the partner answers 500");
            }
            return Outcome.retry(ofHours(1));
        });
        place(fanout, "7", "8");

        TestTime.advance(ofDays(1), fanout);

        assertThat(calls).containsExactlyInAnyOrder("7", "7", "8");
    }

    @Test
    void jobs_that_poll_without_a_pause_neither_block_the_call_nor_stop() throws Exception {
        Fanout<T> fanout = consume(item -> {
            if (item.event().entity().id().equals("7")) {
                return handle(item.event());
            }
            polls.incrementAndGet();
            return Outcome.retry(Duration.ZERO);
        });
        failures = 3;
        place(fanout, "1", "2", "3", "7");

        TestTime.advance(ofHours(1), fanout);

        assertThat(calls).hasSize(4);
        int before = polls.get();
        Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> polls.get() > before + 3);
    }

    @Test
    void an_unknown_item_is_not_repeated_for_the_skipped_time() throws Exception {
        Fanout<T> fanout = consume(item -> {
            polls.incrementAndGet();
            return Outcome.unknown("a newer format");
        });
        place(fanout, "7");

        TestTime.advance(ofDays(1), fanout);

        assertThat(polls.get()).isBetween(1, 5);
    }

    @Test
    void a_timers_event_waits_for_the_whole_delay_of_a_child() throws Exception {
        failures = 0;
        Fanout<T> fanout = start(child -> child.projection(this::handle).delay(ofHours(1)));
        fanout.inTransaction(tx -> {
            fanout.schedule(tx, "timer", Instant.now().plus(ofHours(1)), placed("7"));
            return true;
        });

        TestTime.advance(ofHours(3), fanout);
        assertThat(calls).isEmpty();
        TestTime.advance(ofHours(1), fanout);
        assertThat(calls).containsExactly("7");
    }

    private Outcome handle(Event event) throws IOException {
        calls.add(event.entity().id());
        if (calls.size() <= failures) {
            throw new IOException("the partner answers 500");
        }
        return Outcome.applied();
    }

    private ChildSpec<T> limited(ChildSpec<T> child, int attempts) {
        return child.projection(this::handle)
                .maxAttempts(attempts)
                .fallback((event, cause) -> fellBack.add(event.entity().id()));
    }

    private Fanout<T> consume(ConsumerSpec.Handler handler) {
        Fanout<T> fanout = start(ChildSpec::queue);
        fanout.queue("charge").register(InstanceSpec.of("default"));
        fanout.queue("charge").consume(ConsumerSpec.of(handler));
        return fanout;
    }

    private Fanout<T> start(UnaryOperator<ChildSpec<T>> child) {
        Fanout<T> fanout = Fanout.builder(store()).stream("orders", stream -> stream.entities("order"))
                .child("charge", spec -> child.apply(spec.of("orders")))
                .listener(new FanoutListener() {
                    @Override
                    public void gaveUp(String name, String instance, Event event, Outcome failure) {
                        givenUp.add(event.entity().id());
                    }
                })
                .build();
        engines.add(fanout);
        fanout.start();
        return fanout;
    }

    private void place(Fanout<T> fanout, String... orders) throws Exception {
        fanout.inTransaction(tx -> fanout.append(
                tx, List.of(orders).stream().map(AdvanceRetriesContract::placed).toList()));
    }

    private static Append placed(String order) {
        return Append.to("order", order).eventJson("order.placed", "{}");
    }
}
