// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Children.DiscardResult;
import dev.fanout.CodecException;
import dev.fanout.DeliveryContext;
import dev.fanout.Event;
import dev.fanout.EventType;
import dev.fanout.Fanout;
import dev.fanout.FanoutInterceptor;
import dev.fanout.FanoutListener;
import dev.fanout.Generations;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntity;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.StartRefusedException;
import dev.fanout.Status.Severity;
import dev.fanout.internal.store.AttemptLimit;
import dev.fanout.internal.store.EventAttempts;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.tests.kit.Warnings;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the rules of {@link ChildSpec#maxAttempts(int)} and its fallback. */
abstract class MaxAttemptsScenarios<T> extends MaxAttemptsFixture<T> {

    // The count

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_fallback_follows_the_last_attempt_and_precedes_the_later_events(boolean transactional) throws Exception {
        List<Integer> fallbacksBeforeVersion2 = new CopyOnWriteArrayList<>();
        handler = event -> {
            if (event.version() == 1) {
                return decline(event);
            }
            fallbacksBeforeVersion2.add(fallbacks.size());
            return Outcome.applied();
        };
        start(withFallback(transactional, 3).retrySchedule(SOON));

        append("7", "7");

        awaitFallbacks("7/1");
        assertThat(calls).extracting(Call::event).containsExactly("7/1", "7/1", "7/1", "7/2");
        assertThat(attempts("7/1")).containsExactly(1, 2, 3);
        assertThat(fallbacks).containsExactly(new Fallen("7/1", declined("7/1", 3)));
        assertThat(fellBack).isEqualTo(fallbacks);
        assertThat(fallbacksBeforeVersion2).containsExactly(1);
        assertThat(journal("7")).isEqualTo(transactional ? List.of("failed 1", "charged 2") : List.of());
        assertThat(gaveUp).isEmpty();
        assertThat(node.status().children()).singleElement().satisfies(child -> {
            assertThat(child.skipped()).isOne();
            assertThat(child.applied()).isOne();
            assertThat(child.parked()).isZero();
        });
        assertThat(problems("parked_events")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void restarts_and_takeovers_do_not_change_the_count(boolean transactional) throws Exception {
        ChildSpec<T> child = withFallback(transactional, 4).retrySchedule(NEVER);
        start(child);
        append("7", "7");
        awaitParked("7", 1);

        start(child);
        failAgain("7");
        takeOver(child);
        failAgain("7");
        link.cut().run();
        replaceCrashedNode(child);
        assertThat(fallbacks).isEmpty();
        requeue("7");

        awaitFallbacks("7/1");
        assertThat(attempts("7/1")).containsExactly(1, 2, 3, 4);
        assertThat(attempts("7/2")).containsExactly(1);
        assertThat(fallbacks).containsExactly(new Fallen("7/1", declined("7/1", 4)));
        assertThat(journal("7")).isEqualTo(transactional ? List.of("failed 1", "charged 2") : List.of());
    }

    @Test
    void each_event_starts_at_zero() throws Exception {
        handler = event -> name(event).equals("7/2") && callsOf(event) == 3 ? Outcome.applied() : decline(event);
        start(withFallback(true, 3).retrySchedule(SOON));

        append("7", "7", "7");
        awaitFallbacks("7/1", "7/3");
        append("7");
        awaitFallbacks("7/1", "7/3", "7/4");

        assertThat(List.of("7/1", "7/2", "7/3", "7/4"))
                .allSatisfy(event -> assertThat(attempts(event)).containsExactly(1, 2, 3));
        assertThat(fallbacks).allSatisfy(call -> assertThat(call.cause()).isEqualTo(declined(call.event(), 3)));
        assertThat(journal("7")).containsExactly("failed 1", "charged 2", "failed 3", "failed 4");
    }

    @Test
    void two_replicas_share_the_count() throws Exception {
        ChildSpec<T> child = withFallback(true, 3).retrySchedule(SOON);
        start(child);
        addNode(child);
        assertThat(node.repartition("orders", 4).await(PATIENCE)).isTrue();

        append(ids(12));

        awaitFallbacks(firstVersions(12));
        assertThat(ids(12)).allSatisfy(id -> {
            assertThat(attempts(id + "/1")).containsExactly(1, 2, 3);
            assertThat(journal(id)).containsExactly("failed 1");
        });
    }

    @Test
    void a_call_whose_result_a_crash_loses_does_not_count() throws Exception {
        Semaphore crashes = new Semaphore(0);
        handler = event -> callsOf(event) == 2 ? crash(crashes) : decline(event);
        ChildSpec<T> child = withFallback(false, 2).retrySchedule(SOON);
        start(child);
        append("7");

        awaitCrash(crashes);
        replaceCrashedNode(child);

        awaitFallbacks("7/1");
        assertThat(attempts("7/1")).containsExactly(1, 2, 2);
        assertThat(fallbacks).containsExactly(new Fallen("7/1", declined("7/1", 3)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_crash_in_the_fallback_repeats_only_the_fallback(boolean transactional) throws Exception {
        Semaphore crashes = new Semaphore(0);
        fallback = (event, cause) -> crash(crashes);
        ChildSpec<T> child = withFallback(transactional, 1).retrySchedule(NEVER);
        start(child);
        append("7");

        awaitCrash(crashes);
        fixFallback();
        replaceCrashedNode(child);

        awaitFallbacks("7/1");
        assertThat(attempts("7/1")).containsExactly(1);
        assertThat(fallbacks).hasSize(2).containsOnly(new Fallen("7/1", declined("7/1", 1)));
        assertThat(journal("7")).isEqualTo(transactional ? List.of("failed 1") : List.of());
    }

    // The time of the retries

    @Test
    void retries_follow_the_declared_schedule() throws Exception {
        start(withFallback(false, 3).retrySchedule(Duration.ofMillis(200), Duration.ofMillis(600), NEVER));

        append("7");

        awaitFallbacks("7/1");
        assertThat(attempts("7/1")).containsExactly(1, 2, 3);
        assertThat(pauseAfter("7/1", 1)).isGreaterThanOrEqualTo(Duration.ofMillis(200));
        assertThat(pauseAfter("7/1", 2)).isGreaterThanOrEqualTo(Duration.ofMillis(600));
    }

    @Test
    void without_a_schedule_any_exception_is_retried_after_five_seconds_which_no_fallback_shortens() throws Exception {
        handler = event -> event.entity().id().equals("8") && callsOf(event) == 2 ? Outcome.park("no") : decline(event);
        start(withFallback(false, 2));
        append("7", "8");
        awaitParked("7", 1);
        awaitParked("8", 1);

        node.children().requeue(CHILD, order("8"));

        awaitFallbacks("7/1", "8/1");
        assertThat(attempts("7/1")).containsExactly(1, 2);
        assertThat(pauseAfter("7/1", 1)).isGreaterThanOrEqualTo(Duration.ofSeconds(5));
    }

    @Test
    void a_takeover_hastens_no_retry() throws Exception {
        AtomicInteger unlimitedCalls = new AtomicInteger();
        settings = settings.attempts(1).undecidedFor(Duration.ofMillis(50));
        customizer = builder -> builder.child(
                "unlimited",
                child -> child.of("orders")
                        .retryOn(Throwable.class)
                        .retrySchedule(NEVER)
                        .projection(event -> {
                            throw new IllegalStateException("call " + unlimitedCalls.incrementAndGet());
                        }));
        ChildSpec<T> child = withFallback(false, 2).retryOn(Throwable.class).retrySchedule(NEVER);
        start(child);
        append("7");
        awaitParked("7", 1);
        await().until(() -> node.children().parked("unlimited", order("7")).isPresent());

        for (int restart = 0; restart < 2; restart++) {
            int before = unlimitedCalls.get();
            start(child);
            // The child without a limit shows when the new owner has made its retries.
            await().until(() -> unlimitedCalls.get() > before && node.status().isDrained());
        }

        assertThat(attempts("7/1")).containsExactly(1);
        assertThat(fallbacks).isEmpty();
    }

    // Other events

    @Test
    void each_call_has_one_event_and_its_own_transaction() throws Exception {
        List<Integer> sizes = new CopyOnWriteArrayList<>();
        List<Integer> committedBefore = new CopyOnWriteArrayList<>();
        customizer = builder -> builder.interceptor(new FanoutInterceptor() {
            @Override
            public Scope beforeDelivery(Delivery delivery) {
                sizes.add(delivery.events().size());
                return null;
            }
        });
        handler = event -> {
            if (event.entity().id().equals("7")) {
                return decline(event);
            }
            committedBefore.add(journal("8").size());
            return Outcome.applied();
        };
        start(withFallback(true, 2).retrySchedule(SOON));

        append("8", "8", "8", "7", "8", "8");

        awaitFallbacks("7/1");
        assertThat(sizes).hasSize(8).containsOnly(1);
        assertThat(committedBefore).containsExactly(0, 1, 2, 3, 4);
        assertThat(journal("7")).containsExactly("failed 1");
    }

    @Test
    void a_failure_of_the_database_holds_no_joining_partition() throws Exception {
        entityTypes = new String[] {"order", "customer"};
        handler = event -> {
            if (event.entity().type().equals("order")) {
                throw new SQLException("relation \"payment\" does not exist", "42P01");
            }
            return Outcome.applied();
        };
        start(withFallback(true, 2).retrySchedule(NEVER));

        append("7");
        node.inTransaction(tx -> node.append(tx, Append.to("customer", "ada").eventJson("customer.moved", "{}")));

        awaitParked("7", 1);
        await().untilAsserted(() -> assertThat(journal("ada")).containsExactly("charged 1"));
        await().untilAsserted(() -> assertThat(problems("order_broken")).hasSize(1));
        assertThat(attempts("7/1")).containsExactly(1);
    }

    @Test
    void a_parked_event_is_an_error_after_the_limit_and_the_fallback_were_removed() throws Exception {
        start(withFallback(false, 1));
        append("7");
        awaitFallbacks("7/1");
        awaitSettled();

        handler = event -> Outcome.park("the card is blocked");
        start(child(false));
        append("8");

        awaitParked("8", 1);
        await().untilAsserted(() -> assertThat(problems("parked_events"))
                .singleElement()
                .satisfies(problem -> {
                    assertThat(problem.severity()).isEqualTo(Severity.ERROR);
                    assertThat(problem.remedy()).doesNotContain("maxAttempts");
                }));
    }

    // What counts

    @Test
    void exceptions_count_in_an_outage_and_the_warnings_are_limited() throws Exception {
        handler = event -> {
            throw new ConnectException("the payment service is down");
        };
        try (Warnings warnings = new Warnings()) {
            start(withFallback(false, 2).retrySchedule(SOON));

            append(ids(12));

            awaitFallbacks(firstVersions(12));
            stop();
            assertThat(firstVersions(12))
                    .allSatisfy(event -> assertThat(attempts(event)).containsExactly(1, 2));
            assertThat(warnings.lines())
                    .filteredOn(line -> line.contains("its fallback has run") && line.contains("service is down"))
                    .hasSize(3);
            assertThat(warnings.lines())
                    .anySatisfy(line -> assertThat(line).contains("fallback", "12 times in one minute"));
        }
    }

    @Test
    void a_timeout_counts() throws Exception {
        handler = event -> {
            new CountDownLatch(1).await();
            return Outcome.applied();
        };
        start(withFallback(false, 2).timeout(Duration.ofMillis(500)).retrySchedule(SOON));

        append("7");

        awaitFallbacks("7/1");
        assertThat(attempts("7/1")).containsExactly(1, 2);
        assertThat(fellBack.get(0).cause()).contains("HandlerTimeoutException");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_declared_outage_and_a_requested_retry_do_not_count(boolean outage) throws Exception {
        handler = event -> {
            // Three uncounted calls precede the parking, and three follow it.
            if (callsOf(event) % 4 == 0) {
                return decline(event);
            }
            if (outage) {
                throw new OutageException("the payment service is down", null);
            }
            return Outcome.retry(SOON);
        };
        start(withFallback(true, 2).retrySchedule(SOON));

        append("7");

        awaitFallbacks("7/1");
        assertThat(attempts("7/1")).hasSize(8);
        assertThat(fallbacks).containsExactly(new Fallen("7/1", declined("7/1", 8)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"55P03", "08006", "57P01", "25006"})
    void an_outage_of_the_deliverys_transaction_does_not_count(String state) throws Exception {
        handler = event -> name(event).equals("7/1") && callsOf(event) < 5 ? failInSql(state) : Outcome.applied();
        start(withFallback(true, 2).retrySchedule(SOON));

        append("7", "7", "8");

        await().untilAsserted(() -> assertThat(journal("7")).containsExactly("charged 1", "charged 2"));
        assertThat(attempts("7/1")).containsExactly(1, 1, 1, 1, 1);
        assertThat(fallbacks).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "false, 55P03",
        "false, 08006",
        "true, 23505",
        "true, 42P01",
        "true, 08001",
        "true, 57014",
        "true, 40P01",
        "true, 25P03",
        "true, 53100"
    })
    void other_failures_of_sql_count(boolean transactional, String state) throws Exception {
        handler = event -> failInSql(state);
        start(withFallback(transactional, 2).retrySchedule(SOON));

        append("7");

        awaitFallbacks("7/1");
        assertThat(attempts("7/1")).containsExactly(1, 2);
    }

    @Test
    void a_connection_that_the_handlers_timeout_ends_counts() throws Exception {
        handler = event -> {
            try {
                new CountDownLatch(1).await();
                return Outcome.applied();
            } catch (InterruptedException timeout) {
                throw new SQLException("an I/O error", "08006", new SocketTimeoutException());
            }
        };
        start(withFallback(true, 1).timeout(Duration.ofSeconds(1)).retrySchedule(NEVER));

        append("7");

        awaitFallbacks("7/1");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void a_listed_failure_before_the_method_gives_up_at_once_without_a_fallback(int earlier) throws Exception {
        handler = this::decline;
        if (earlier > 0) {
            start(withFallback(true, 3).retrySchedule(NEVER));
        }
        ChildSpec<T> undecodable = typed(true, OldPayment.class).maxAttempts(3).noRetryOn(CodecException.class);
        if (earlier == 0) {
            start(undecodable);
        }
        node.inTransaction(
                tx -> node.append(tx, Append.to(order("7")).eventJson("order.paid", "{\"by\": \"WALLET\"}")));
        awaitParked("7", earlier);
        if (earlier > 0) {
            start(undecodable);
            requeue("7");
        }
        await().until(() -> gaveUp.contains("7/1"));

        // A new owner hands exhausted events to the fallback before it executes a request.
        start(withFallback(true, 3).retrySchedule(SOON));
        calls.clear();
        assertThat(fallbacks).isEmpty();
        requeue("7");

        awaitFallbacks("7/1");
        assertThat(attempts("7/1")).containsExactly(1, 2, 3);
    }

    @Test
    void an_outage_counts_after_a_time_that_a_restart_does_not_reset() throws Exception {
        handler = event -> event.entity().id().equals("7") ? failInSql("55P03") : Outcome.applied();
        settings = settings.undecidedFor(Duration.ofMillis(300));
        ChildSpec<T> child = withFallback(true, 1).retrySchedule(NEVER);
        start(child);
        append("7", "8");
        awaitParked("7", 0);
        long stored = System.nanoTime();
        await().until(() -> !journal("8").isEmpty()
                && System.nanoTime() - stored > settings.undecidedFor().toNanos());

        start(child);
        assertThat(attempts("7/1")).hasSize(1);
        requeue("7");

        awaitFallbacks("7/1");
        assertThat(attempts("7/1")).containsExactly(1, 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_payload_that_a_replica_cannot_decode_waits_for_one_that_can(boolean transactional) throws Exception {
        try (Warnings warnings = new Warnings()) {
            start(typed(transactional, OldPayment.class).retrySchedule(NEVER));
            node.inTransaction(
                    tx -> node.append(tx, Append.to(order("7")).eventJson("order.paid", "{\"by\": \"WALLET\"}")));
            assertThat(awaitParked("7", 0).cause()).contains("CodecException");
            ParkedEntity first = awaitParked("7", 0);
            requeue("7");
            await().until(() -> !awaitParked("7", 0).lastTriedAt().equals(first.lastTriedAt()));
            assertThat(warnings.lines()).noneMatch(line -> line.contains("a new cause"));
        }

        takeOver(typed(transactional, NewPayment.class).retrySchedule(SOON));

        await().untilAsserted(() -> assertThat(attempts("7/1")).containsExactly(1));
        awaitSettled();
        assertThat(fallbacks).isEmpty();
        assertThat(gaveUp).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_payload_that_the_handler_itself_cannot_decode_counts(boolean transactional) throws Exception {
        handler = event -> Outcome.skip(String.valueOf(event.payload().as(int[].class).length));
        start(withFallback(transactional, 2).retrySchedule(SOON));

        append("7");

        awaitFallbacks("7/1");
        assertThat(attempts("7/1")).containsExactly(1, 2);
        assertThat(fellBack.get(0).cause()).contains("CodecException");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_context_that_cannot_be_opened_does_not_count(boolean transactional) throws Exception {
        AtomicInteger opened = new AtomicInteger();
        customizer = builder -> builder.deliveryContext(new DeliveryContext() {
            @Override
            public AutoCloseable openForReset() {
                return () -> {};
            }

            @Override
            public AutoCloseable open(String tenant) {
                if (opened.incrementAndGet() < 4) {
                    throw new IllegalStateException("the tenant's settings are not loaded");
                }
                return () -> {};
            }
        });
        start(withFallback(transactional, 2).retrySchedule(SOON));

        append("7");

        awaitFallbacks("7/1");
        assertThat(attempts("7/1")).containsExactly(1, 2);
    }

    @Test
    void the_success_of_another_entity_hastens_no_retry() throws Exception {
        handler = event -> event.entity().id().equals("8") && callsOf(event) == 2 ? Outcome.applied() : decline(event);
        start(withFallback(false, 2));
        append("7", "8");
        awaitParked("7", 1);
        awaitParked("8", 1);

        requeue("8");

        awaitFallbacks("7/1");
        assertThat(pauseAfter("7/1", 1)).isGreaterThanOrEqualTo(Duration.ofSeconds(5));
    }

    @Test
    void the_cause_of_a_fallback_has_at_most_255_characters() throws Exception {
        handler = event -> Outcome.park("x".repeat(251) + "\uD83D\uDE00".repeat(40));
        start(withFallback(true, 1));

        append("7");

        awaitFallbacks("7/1");
        assertThat(fallbacks).isEqualTo(fellBack).containsExactly(new Fallen("7/1", "x".repeat(251) + "..."));
    }

    @Test
    void the_log_shows_each_new_cause_of_a_retry_and_of_the_fallback_once() throws Exception {
        handler = event -> {
            throw new IllegalStateException(callsOf(event) < 3 ? "declined" : "expired");
        };
        fallback = (event, cause) -> {
            if (fallbacks.size() < 4) {
                throw new IllegalStateException("the ledger is closed");
            }
        };
        try (Warnings warnings = new Warnings()) {
            start(withFallback(true, 4).retrySchedule(SOON));

            append("7");

            awaitFallbacks("7/1");
            assertThat(warnings.lines())
                    .filteredOn(line -> line.contains("a new cause"))
                    .satisfiesExactly(
                            line -> assertThat(line).contains("order/7", "IllegalStateException: expired"),
                            line -> assertThat(line).contains("the fallback failed", "the ledger is closed"));
        }
    }

    @Test
    void a_failure_of_the_filter_does_not_count() throws Exception {
        AtomicInteger checks = new AtomicInteger();
        customizer = builder -> builder.filter("check", event -> {
            // Three failures precede the handler's first call, and three follow it.
            int check = checks.incrementAndGet();
            if (check < 8 && check != 4) {
                throw new IllegalStateException("the filter fails");
            }
            return true;
        });
        start(withFallback(false, 2).filter("check").retrySchedule(SOON));

        append("7");

        awaitFallbacks("7/1");
        assertThat(attempts("7/1")).containsExactly(1, 2);
        assertThat(fallbacks).containsExactly(new Fallen("7/1", declined("7/1", 2)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_permanent_failure_uses_up_all_attempts(boolean transactional) throws Exception {
        handler = event -> event.entity().id().equals("7") ? decline(event) : Outcome.park("the card is stolen");
        start(withFallback(transactional, 5)
                .noRetryOn(IllegalStateException.class)
                .retrySchedule(NEVER));

        append("7", "8");

        awaitFallbacks("7/1", "8/1");
        assertThat(calls).hasSize(2);
        assertThat(fallbacks)
                .containsExactlyInAnyOrder(
                        new Fallen("7/1", declined("7/1", 1)), new Fallen("8/1", "the card is stolen"));
        assertThat(gaveUp).isEmpty();
    }

    @Test
    void a_crash_loop_uses_up_all_attempts() throws Exception {
        // The last call waits for two lease lengths.
        settings = settings.leaseLength(Duration.ofSeconds(2));
        Semaphore crashes = new Semaphore(0);
        handler = event -> crash(crashes);
        ChildSpec<T> child = withFallback(false, 50).retrySchedule(NEVER);
        start(child);
        append("7");

        for (int crash = 0; crash < 5; crash++) {
            awaitCrash(crashes);
            replaceCrashedNode(child);
        }

        awaitFallbacks("7/1");
        assertThat(calls).hasSize(5);
        assertThat(fellBack.get(0).cause()).startsWith("the process died repeatedly");
    }

    // The fallback

    @Test
    void the_fallback_runs_at_once_inside_the_interceptors_with_one_line_of_the_failure() throws Exception {
        List<String> steps = new CopyOnWriteArrayList<>();
        customizer = builder -> builder.interceptor(new FanoutInterceptor() {
            @Override
            public Scope beforeDelivery(Delivery delivery) {
                steps.add("open");
                return () -> steps.add("close");
            }
        });
        handler = event -> {
            steps.add("handler");
            throw new IllegalStateException("cannot charge", new ConnectException("connection refused"));
        };
        fallback = (event, cause) -> steps.add("fallback");
        start(withFallback(false, 2).retrySchedule(NEVER));
        append("7");
        String summary = awaitParked("7", 1).cause().lines().findFirst().orElseThrow();

        requeue("7");

        awaitFallbacks("7/1");
        assertThat(String.join(" ", steps)).isEqualTo("open handler close open handler close open fallback close");
        assertThat(summary).contains("connection refused");
        assertThat(fallbacks).containsExactly(new Fallen("7/1", summary));
    }

    @Test
    void the_listener_and_the_log_report_a_fallback_once_its_result_is_stored() throws Exception {
        List<String> reports = new CopyOnWriteArrayList<>();
        customizer = builder -> builder.addListener(new FanoutListener() {
            @Override
            public void fellBack(String child, Event event, String cause) {
                reports.add(child + " " + journal("7"));
            }
        });
        breakFallback();
        try (Warnings warnings = new Warnings()) {
            start(withFallback(true, 1).retrySchedule(NEVER));
            append("7");
            awaitFailedFallback("7");
            assertThat(reports).isEmpty();
            assertThat(warnings.lines()).noneMatch(line -> line.contains("its fallback has run"));

            fixFallback();
            requeue("7");

            awaitFallbacks("7/1");
            stop();
            assertThat(reports).containsExactly("charge [failed 1]");
            assertThat(warnings.lines())
                    .filteredOn(line -> line.contains("used up its attempts, and its fallback has run"))
                    .singleElement()
                    .asString()
                    .contains("child=charge", order("7").toString(), declined("7/1", 1));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_failed_fallback_is_retried_alone_with_the_summary_of_the_handler(boolean transactional) throws Exception {
        breakFallback();
        ChildSpec<T> child = withFallback(transactional, 2).retrySchedule(SOON);
        start(child);
        append("7", "7");

        await().until(() -> fallbacks.size() > 3);
        assertThat(awaitFailedFallback("7").waiting()).isEqualTo(2);
        await().untilAsserted(() -> assertThat(problems("parked_events"))
                .singleElement()
                .satisfies(problem -> assertThat(problem.cause()).contains("the ledger is closed")));
        assertThat(fellBack).isEmpty();
        assertThat(journal("7")).isEmpty();
        stop();
        fixFallback();
        start(child);

        awaitFallbacks("7/1");
        assertThat(calls).extracting(Call::event).containsExactly("7/1", "7/1", "7/2");
        assertThat(fallbacks).containsOnly(new Fallen("7/1", declined("7/1", 2)));
        assertThat(fellBack).containsExactly(new Fallen("7/1", declined("7/1", 2)));
        assertThat(journal("7")).isEqualTo(transactional ? List.of("failed 1", "charged 2") : List.of());
        assertThat(gaveUp).isEmpty();
    }

    @Test
    void a_failed_fallback_waits_for_its_schedule_and_a_permanent_failure_stays_with_the_fallback() throws Exception {
        handler = event -> Outcome.park("the card is stolen");
        breakFallback();
        ChildSpec<T> child = withFallback(false, 5).retrySchedule(NEVER);
        start(child);
        append("7");
        awaitFailedFallback("7");

        start(child);
        fixFallback();
        append("8");
        await().until(() -> fellBack.size() == 1);
        assertThat(fallbacks).extracting(Fallen::event).containsExactly("7/1", "8/1");
        requeue("7");

        awaitFallbacks("7/1", "8/1");
        assertThat(attempts("7/1")).containsExactly(1);
        assertThat(fallbacks).extracting(Fallen::cause).containsOnly("the card is stolen");
    }

    // No fallback

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void without_a_fallback_the_event_stays_parked_and_each_requeue_allows_one_call(boolean transactional)
            throws Exception {
        ChildSpec<T> child = child(transactional).maxAttempts(3).retrySchedule(SOON);
        start(child);
        append("7", "7");
        await().untilAsserted(() -> assertThat(gaveUp).containsExactly("7/1"));

        start(child);
        exhaust("after-the-restart");
        assertThat(attempts("7/1")).containsExactly(1, 2, 3);
        failAgain("7");
        ParkedEntity parked = failAgain("7");
        exhaust("after-the-requeues");

        assertThat(attempts("7/1")).containsExactly(1, 2, 3, 4, 5);
        assertThat(attempts("7/2")).isEmpty();
        assertThat(parked.cause()).startsWith(declined("7/1", 5));
        assertThat(parked.waiting()).isEqualTo(2);
        handler = event -> Outcome.applied();
        node.children().requeue(CHILD);
        awaitSettled();
        assertThat(attempts("7/2")).containsExactly(1);
        assertThat(journal("7")).isEqualTo(transactional ? List.of("charged 1", "charged 2") : List.of());
        assertThat(fellBack).isEmpty();
    }

    @Test
    void without_a_fallback_a_requeue_after_a_permanent_failure_allows_one_call() throws Exception {
        handler = event -> name(event).equals("7/1") && callsOf(event) == 1 ? Outcome.park("no") : decline(event);
        start(child(false).maxAttempts(4).retrySchedule(SOON));
        append("7");
        await().untilAsserted(() -> assertThat(gaveUp).containsExactly("7/1"));
        awaitParked("7", 1);

        requeue("7");
        await().until(() -> attempts("7/1").size() > 1);
        exhaust("after-the-requeue");

        assertThat(attempts("7/1")).containsExactly(1, 2);
    }

    // Changed declarations

    @Test
    void a_replica_without_the_option_ignores_the_limit() throws Exception {
        start(withFallback(false, 2).retrySchedule(NEVER));
        append("7");
        awaitParked("7", 1);
        assertThat(storedLimits()).containsExactly(new AttemptLimit(2, true));

        handler = event -> callsOf(event) < 5 ? decline(event) : Outcome.applied();
        takeOver(child(false).retrySchedule(SOON));

        awaitSettled();
        assertThat(attempts("7/1")).containsExactly(1, 2, 3, 4, 5);
        assertThat(fellBack).isEmpty();
        assertThat(storedLimits()).isEmpty();
    }

    @Test
    void failures_that_were_stored_before_the_option_was_added_count() throws Exception {
        handler = event -> callsOf(event) == 1 ? Outcome.park("no") : decline(event);
        start(child(false).retrySchedule(NEVER));
        append("7", "8");
        awaitParked("7", 1);
        awaitParked("8", 1);
        failAgain("7");
        failAgain("8");
        failAgain("8");

        start(withFallback(false, 3).retrySchedule(NEVER));

        await().untilAsserted(() -> assertThat(fellBack).containsExactly(new Fallen("8/1", declined("8/1", 3))));
        requeue("7");
        awaitFallbacks("7/1", "8/1");
        assertThat(attempts("7/1")).containsExactly(1, 2, 3);
        assertThat(attempts("8/1")).containsExactly(1, 2, 3);
    }

    @Test
    void a_fallback_that_is_added_later_receives_the_exhausted_event() throws Exception {
        start(child(true).maxAttempts(2).retrySchedule(SOON));
        append("7", "7");
        await().untilAsserted(() -> assertThat(gaveUp).containsExactly("7/1"));

        start(withFallback(true, 2).retrySchedule(NEVER));

        awaitFallbacks("7/1");
        assertThat(attempts("7/1")).containsExactly(1, 2);
        assertThat(fallbacks).containsExactly(new Fallen("7/1", declined("7/1", 2)));
        assertThat(journal("7")).containsExactly("failed 1", "charged 2");
    }

    // Operations

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_rebuild_counts_afresh(boolean transactional) throws Exception {
        start(withFallback(transactional, 2).retrySchedule(SOON));
        append("7");
        awaitFallbacks("7/1");
        breakFallback();
        append("8");
        awaitFailedFallback("8");
        fallback = (event, cause) -> {
            if (attempts(name(event)).size() == 2) {
                throw new IllegalStateException("the ledger is closed");
            }
        };

        node.rebuilds().start(CHILD);

        assertThat(node.rebuilds().await(CHILD, PATIENCE, progress -> {}))
                .map(Rebuild::state)
                .contains(Rebuild.State.DONE);
        awaitFallbacks("7/1", "7/1", "8/1");
        assertThat(attempts("7/1")).containsExactly(1, 2, 1, 2);
        assertThat(attempts("8/1")).containsExactly(1, 2, 1, 2);
        assertThat(fellBack).contains(new Fallen("7/1", declined("7/1", 4)), new Fallen("8/1", declined("8/1", 4)));
    }

    @Test
    void an_erasure_erases_the_summary() throws Exception {
        handler = event -> event.erased() ? Outcome.applied() : Outcome.park("the card of Ada Lovelace is stolen");
        breakFallback();
        ChildSpec<T> child = withFallback(false, 3).retrySchedule(NEVER);
        start(child);
        append("7");
        awaitFailedFallback("7");
        stop();

        Storage<T> store = connect().store();
        try (Fanout<T> operator = Fanout.builder(store.asStore()).build()) {
            operator.children().requeue(CHILD);
            Attachment attachment =
                    store.leases().survey().layout().attachments().get(0);
            long entity = store.parked().requests(attachment, 0, 1).get(0).entityNo();
            EventAttempts counts = store.eventAttempts();
            assertThat(counts.counts(attachment, List.of(entity)).get(entity).summary())
                    .contains("Lovelace");

            assertThat(operator.erase(order("7"))).isTrue();

            assertThat(counts.counts(attachment, List.of(entity)).get(entity).summary())
                    .isNull();
        }
        fallbacks.clear();
        fixFallback();
        start(child);
        await().until(() -> !attempts("7/2").isEmpty());
        awaitSettled();
        assertThat(attempts("7/1")).containsExactly(1, 1);
        assertThat(fallbacks).isEmpty();
    }

    @Test
    void an_erased_event_is_retried_beyond_the_limit_and_never_reaches_the_fallback() throws Exception {
        handler = event -> event.erased() && callsOf(event) > 4 ? Outcome.applied() : decline(event);
        ChildSpec<T> child = withFallback(false, 2);
        start(child.retrySchedule(NEVER));
        append("7");
        awaitParked("7", 1);

        assertThat(node.erase(order("7"))).isTrue();
        start(child.retrySchedule(SOON));

        await().until(() -> attempts("7/2").size() == 5);
        awaitSettled();
        assertThat(attempts("7/1")).hasSize(5);
        assertThat(fallbacks).isEmpty();
    }

    @Test
    void a_discard_runs_no_fallback_and_leaves_no_count() throws Exception {
        handler = this::decline;
        start(withFallback(false, 2).retrySchedule(NEVER));
        append("7", "7");
        awaitParked("7", 1);
        await().until(() -> node.status().isDrained());

        assertThat(node.children().discard(CHILD, order("7"))).isTrue();
        awaitSettled();
        append("7");
        awaitParked("7", 1);
        assertThat(fallbacks).isEmpty();
        requeue("7");

        awaitFallbacks("7/3");
        assertThat(calls).extracting(Call::event).containsExactly("7/1", "7/3", "7/3");
        assertThat(attempts("7/3")).containsExactly(1, 2);
    }

    @Test
    void the_event_behind_a_discarded_one_inherits_neither_its_count_nor_its_summary() throws Exception {
        handler = this::decline;
        fallback = (event, cause) -> {
            if (event.version() == 1) {
                throw new IllegalStateException("the ledger is closed");
            }
        };
        start(withFallback(true, 2).retrySchedule(SOON));
        append("7", "7");
        awaitFailedFallback("7");

        assertThat(node.children().discardEvent(CHILD, order("7"), 1, PATIENCE)).isEqualTo(DiscardResult.DISCARDED);

        awaitFallbacks("7/2");
        assertThat(attempts("7/1")).containsExactly(1, 2);
        assertThat(attempts("7/2")).containsExactly(1, 2);
        assertThat(fellBack).containsExactly(new Fallen("7/2", declined("7/2", 2)));
        assertThat(journal("7")).containsExactly("failed 2");
    }

    @Test
    void a_repartition_keeps_the_counts_and_the_summaries() throws Exception {
        breakFallback();
        start(withFallback(true, 2).retrySchedule(NEVER));
        append(ids(6));
        Arrays.stream(ids(6)).forEach(id -> awaitParked(id, 1));
        for (String id : ids(3)) {
            requeue(id);
            awaitFailedFallback(id);
        }

        assertThat(node.repartition("orders", 4).await(PATIENCE)).isTrue();
        fixFallback();
        node.children().requeue(CHILD);

        awaitFallbacks(firstVersions(6));
        assertThat(fallbacks).allSatisfy(call -> assertThat(call.cause()).isEqualTo(declined(call.event(), 2)));
        assertThat(ids(6)).allSatisfy(id -> {
            assertThat(attempts(id + "/1")).containsExactly(1, 2);
            assertThat(journal(id)).containsExactly("failed 1");
        });
    }

    // The numbers that the application sees

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_attempts_of_a_parked_entity_add_up_over_its_events(boolean limited) throws Exception {
        handler = event -> name(event).equals("7/1") && callsOf(event) == 3 ? Outcome.applied() : Outcome.park("no");
        start(limited ? child(false).maxAttempts(5) : child(false));
        append("7", "7");
        assertThat(awaitParked("7", 1).version()).isOne();
        await().until(() -> node.status().isDrained());

        assertThat(failAgain("7").version()).isOne();
        ParkedEntity parked = failAgain("7");

        assertThat(parked.version()).isEqualTo(2);
        assertThat(parked.attempts()).isEqualTo(3);
        assertThat(attempts("7/2")).containsExactly(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_child_without_the_option_numbers_the_attempts_of_each_event_from_one(boolean transactional)
            throws Exception {
        settings = settings.attempts(1).undecidedFor(SOON);
        handler = event -> callsOf(event) <= (event.version() == 1 ? 7 : 1) ? decline(event) : Outcome.applied();
        start(child(transactional).retrySchedule(SOON));

        append("7", "7");

        await().until(() -> attempts("7/2").size() == 2);
        awaitSettled();
        assertThat(attempts("7/1")).containsExactly(1, 2, 3, 4, 5, 6, 7, 8);
        assertThat(attempts("7/2")).containsExactly(1, 2);
    }

    // Refusals

    @Test
    void options_that_contradict_the_limit_are_refused() {
        ChildSpec<T> bare = ChildSpec.<T>named(CHILD).of("orders");
        customizer = builder -> builder.stream("copies", stream -> stream);

        assertRefused(withFallback(true, 3).strictOrder(), "maxAttempts", "strictOrder");
        assertRefused(withFallback(true, 3).joins(true), "maxAttempts", "joins(true)");
        assertRefused(withFallback(false, 3).latestOnly(), "maxAttempts", "latestOnly");
        assertRefused(bare.projection(new Index()).maxAttempts(3), "maxAttempts", "Generations");
        assertRefused(bare.stream("copies").maxAttempts(3), "maxAttempts");
    }

    @Test
    void a_fallback_that_does_not_fit_its_child_is_refused() {
        assertRefused(child(false).fallback((event, cause) -> {}), "fallback", "add maxAttempts");
        assertRefused(child(true).fallback((event, cause, tx) -> {}), "fallback", "add maxAttempts");
        assertRefused(child(true).maxAttempts(3).fallback((event, cause) -> {}), "fallback", "transaction");
        assertRefused(child(false).maxAttempts(3).fallback((event, cause, tx) -> {}), "fallback", "transaction");
    }

    @Test
    void a_limit_out_of_range_is_refused() {
        for (int limit : new int[] {-1, 0, 51}) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> start(child(false).maxAttempts(limit)))
                    .withMessageContainingAll(CHILD, "1 to 50");
        }
    }

    record OldPayment(OldPayment.Method by) {
        enum Method {
            CARD
        }
    }

    record NewPayment(NewPayment.Method by) {
        enum Method {
            CARD,
            WALLET
        }
    }

    /** Returns a child with typed handlers. */
    private ChildSpec<T> typed(boolean transactional, Class<?> payload) {
        EventType<?> paid = EventType.of("order.paid", payload);
        ChildSpec<T> child = ChildSpec.<T>named(CHILD).of("orders").maxAttempts(1);
        Consumer<Event> called = event -> calls.add(new Call(name(event), Fanout.attempt(event), 0));
        return transactional
                ? child.on(paid, (payment, event, tx) -> called.accept(event))
                        .fallback((event, cause, tx) -> fallbacks.add(new Fallen(name(event), cause)))
                : child.on(paid, (payment, event) -> called.accept(event))
                        .fallback((event, cause) -> fallbacks.add(new Fallen(name(event), cause)));
    }

    private static Outcome failInSql(String state) throws SQLException {
        throw new SQLException("the statement failed", state);
    }

    /** Waits until the failure of an order's fallback is stored. */
    ParkedEntity awaitFailedFallback(String id) {
        return await().until(
                        () -> node.children()
                                .parked(CHILD, order(id))
                                .filter(parked -> parked.cause()
                                        .startsWith(
                                                "the fallback failed: java.lang.IllegalStateException: the ledger")),
                        Optional::isPresent)
                .orElseThrow();
    }

    /** Lets a new order use up its attempts, which shows that the retry schedule has run several times. */
    private void exhaust(String id) throws Exception {
        append(id);
        await().until(() -> gaveUp.contains(id + "/1"));
    }

    /** Ends the node's access to the database, so that it stores no result of the running call. */
    private Outcome crash(Semaphore crashes) throws InterruptedException {
        link.cut().run();
        crashes.release();
        new CountDownLatch(1).await();
        return Outcome.applied();
    }

    private static void awaitCrash(Semaphore crashes) throws InterruptedException {
        assertThat(crashes.tryAcquire(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
    }

    private Collection<AttemptLimit> storedLimits() {
        return link.store().eventAttempts().limits().values();
    }

    private void assertRefused(ChildSpec<T> child, String... words) {
        assertThatThrownBy(() -> start(child))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("'charge'")
                .hasMessageContainingAll(words);
    }

    private static String[] ids(int count) {
        return IntStream.rangeClosed(1, count).mapToObj(String::valueOf).toArray(String[]::new);
    }

    private static String[] firstVersions(int count) {
        return Arrays.stream(ids(count)).map(id -> id + "/1").toArray(String[]::new);
    }

    private static final class Index implements Projection, Generations<Projection> {

        @Override
        public Outcome apply(Event event) {
            return Outcome.applied();
        }

        @Override
        public Projection open(int generation) {
            return this;
        }
    }
}
