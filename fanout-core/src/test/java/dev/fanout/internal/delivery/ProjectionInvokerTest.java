// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.FanoutListener;
import dev.fanout.HandlerTimeoutException;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.internal.await.WaiterRegistry;
import dev.fanout.internal.call.CallThread;
import dev.fanout.internal.cursor.CursorContext;
import dev.fanout.internal.cursor.CursorReporter;
import dev.fanout.internal.cursor.Records;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.lag.PartitionFailureBuffer;
import dev.fanout.internal.runtime.TestPlatform;
import dev.fanout.internal.runtime.WarningThrottle;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.topology.ChildFilter;
import dev.fanout.internal.topology.RejectionGuard;
import dev.fanout.internal.upcast.Upcasters;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** User code on a worker's thread: how long it may take, and what is said of what does not return. */
class ProjectionInvokerTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final TestPlatform platform = new TestPlatform();
    private final List<Duration> hanging = new ArrayList<>();
    private final ProjectionInvoker projectionInvoker =
            new ProjectionInvoker(platform, TIMEOUT, cursorReporter(), 0, null);
    private final List<LogRecord> records =
            IntStream.range(0, 4).mapToObj(i -> Records.record(i, i, 1)).toList();
    private final Map<Long, Disposition> settled = new HashMap<>();

    private DeliveryResult call(List<Event> events, ProjectionInvoker.ProjectionCall projection) {
        return projectionInvoker.call(
                events, projection, new ProjectionInvoker.Scope(event -> 1, (event, stored) -> {}), platform::nanoTime);
    }

    private CursorReporter cursorReporter() {
        return new CursorReporter(
                new Attachment(1, "search", "PLAIN", 1, "e", false, Duration.ZERO, OptionalInt.empty(), 0),
                0,
                null,
                new CursorContext(
                        null,
                        Settings.defaults(),
                        new Listener(),
                        null,
                        new WaiterRegistry(),
                        new PartitionFailureBuffer(new WarningThrottle(platform::nanoTime)),
                        (child, why) -> {},
                        platform,
                        null,
                        null,
                        null,
                        null,
                        null),
                () -> 0);
    }

    @AfterEach
    void no_flag_is_left_on_the_thread() {
        assertThat(Thread.interrupted()).isFalse();
    }

    @Test
    void a_call_that_returns_in_time_is_left_alone_and_nothing_comes_after_it() {
        DeliveryResult deliveryResult = call(events(), events -> {
            platform.pass(TIMEOUT.minusNanos(1));
            return events.stream().map(event -> Outcome.applied()).toList();
        });
        platform.pass(TIMEOUT.multipliedBy(10));

        assertThat(deliveryResult.acknowledged()).isEqualTo(4);
        assertThat(hanging).isEmpty();
    }

    @Test
    void a_call_that_heeds_the_interrupt_has_failed_and_is_not_reported() {
        DeliveryResult deliveryResult = call(events(), events -> {
            platform.pass(TIMEOUT);
            if (Thread.interrupted()) {
                throw new InterruptedException("as asked");
            }
            return List.of();
        });
        platform.pass(TIMEOUT.multipliedBy(10));

        assertThat(deliveryResult.failure())
                .isInstanceOfSatisfying(
                        Outcome.Failed.class,
                        failed -> assertThat(failed.cause())
                                .isInstanceOf(HandlerTimeoutException.class)
                                .hasCauseInstanceOf(InterruptedException.class));
        assertThat(hanging).isEmpty();
    }

    @Test
    void a_statement_timeout_that_an_interrupted_call_returns_points_to_the_database_but_matches_no_list() {
        DeliveryResult deliveryResult = call(events(), events -> {
            platform.pass(TIMEOUT);
            return List.of(Outcome.failed(new SQLException("I/O error", "08006", new SocketTimeoutException())));
        });
        FailurePolicy policy =
                FailurePolicy.of(ChildSpec.named("view").noRetryOn(SQLException.class), Settings.defaults());

        assertThat(policy.suggestsOutage(deliveryResult.failure())).isTrue();
        assertThat(policy.databaseState(deliveryResult.failure())).isEqualTo("08006");
    }

    @Test
    void a_call_that_ignores_the_interrupt_is_reported_while_it_hangs_and_ever_more_rarely() {
        call(events(), events -> {
            platform.pass(TIMEOUT);
            assertThat(Thread.interrupted()).isTrue();
            assertThat(hanging).isEmpty();
            platform.pass(TIMEOUT.multipliedBy(64));
            assertThat(Thread.interrupted()).as("interrupted once").isFalse();
            return List.of();
        });

        assertThat(hanging)
                .containsExactly(
                        TIMEOUT.multipliedBy(2),
                        TIMEOUT.multipliedBy(4),
                        TIMEOUT.multipliedBy(8),
                        TIMEOUT.multipliedBy(16),
                        TIMEOUT.multipliedBy(32),
                        TIMEOUT.multipliedBy(64));
        platform.pass(TIMEOUT.multipliedBy(1_000));
        assertThat(hanging).hasSize(6);
    }

    @Test
    void a_call_that_outlasts_the_engine_fails_no_timer_task() {
        DeliveryResult deliveryResult = CompletableFuture.supplyAsync(
                        () -> call(events(), events -> {
                            platform.refuse();
                            platform.pass(TIMEOUT);
                            return events.stream()
                                    .map(event -> Outcome.applied())
                                    .toList();
                        }),
                        task -> new CallThread(task, "call").start())
                .join();

        assertThat(deliveryResult.acknowledged()).isEqualTo(4);
    }

    @Test
    void a_call_that_returns_after_the_interrupt_has_failed_if_its_thread_cannot_tell_whether_it_gave_up() {
        DeliveryResult deliveryResult = call(events(), events -> {
            platform.pass(TIMEOUT);
            return events.stream().map(event -> Outcome.applied()).toList();
        });

        assertThat(deliveryResult.acknowledged()).isZero();
    }

    @Test
    void a_filter_has_as_long_for_each_event_as_a_projection_for_a_call() {
        // Each slow test ends the time slice, and the worker continues with the remaining records.
        for (int next = 0; next < records.size(); next++) {
            ChildFilterRunner.FilterResult filterResult = sift(records.subList(next, records.size()), event -> {
                platform.pass(TIMEOUT.minusNanos(1));
                return nth(event) != 2;
            });

            assertThat(filterResult.failures()).isEmpty();
            assertThat(filterResult.examined()).containsExactly(records.get(next));
        }
        assertThat(settled).isEqualTo(Map.of(2L, Disposition.FILTERED));
    }

    @Test
    void a_filter_that_hangs_has_failed_for_its_event_and_those_behind_it_are_left_to_the_next_slab() {
        ChildFilterRunner.FilterResult filterResult = sift(event -> {
            if (nth(event) == 1) {
                platform.pass(TIMEOUT);
                return !Thread.interrupted();
            }
            return true;
        });

        assertThat(settled).as("what is said after the interrupt is no answer").isEmpty();
        assertThat(filterResult.examined()).isEqualTo(records.subList(0, 2));
        assertThat(filterResult.failures()).singleElement().satisfies(failed -> {
            assertThat(failed.record()).isEqualTo(records.get(1));
            assertThat(((Outcome.Failed) failed.outcome()).cause()).isInstanceOf(HandlerTimeoutException.class);
        });
    }

    @Test
    void a_filter_that_ignores_the_interrupt_is_reported_like_a_projection() {
        sift(event -> {
            if (nth(event) == 0) {
                platform.pass(TIMEOUT.multipliedBy(5));
            }
            return true;
        });

        assertThat(hanging).containsExactly(TIMEOUT.multipliedBy(2), TIMEOUT.multipliedBy(4));
    }

    @Test
    void whatever_a_filter_throws_it_has_failed_for_that_event_alone() {
        ChildFilterRunner.FilterResult filterResult = sift(event -> {
            if (nth(event) == 0) {
                throw new StackOverflowError("of user code");
            }
            if (nth(event) == 2) {
                throw new IllegalStateException("of user code");
            }
            Thread.currentThread().interrupt();
            return false;
        });

        assertThat(filterResult.examined()).hasSize(4);
        assertThat(filterResult.failures())
                .extracting(ChildFilterRunner.FilterFailure::index)
                .containsExactly(0, 2);
        assertThat(settled).containsOnlyKeys(1L, 3L);
    }

    private ChildFilterRunner.FilterResult sift(Predicate<Event> function) {
        return sift(records, function);
    }

    private ChildFilterRunner.FilterResult sift(List<LogRecord> page, Predicate<Event> function) {
        return new ChildFilterRunner(
                        new ChildFilter(null, function),
                        () -> ChildFilter.ALL,
                        projectionInvoker,
                        false,
                        Upcasters.NONE,
                        false,
                        null,
                        null,
                        RejectionGuard.NONE,
                        new TimeSlice(platform, () -> true, TimeSlice.LENGTH))
                .filter(page, settled, Set.of());
    }

    private List<Event> events() {
        return records.stream().map(LogRecord::event).toList();
    }

    /** Which of the records an event is of. */
    private long nth(Event event) {
        return records.stream()
                .filter(record -> Objects.equals(record.event(), event))
                .findFirst()
                .orElseThrow()
                .position();
    }

    private final class Listener implements FanoutListener {

        @Override
        public void hanging(String child, int partition, Duration elapsed) {
            hanging.add(elapsed);
        }
    }
}
