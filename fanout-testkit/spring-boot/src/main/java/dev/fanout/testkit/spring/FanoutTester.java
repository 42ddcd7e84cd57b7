// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import dev.fanout.Fanout;
import dev.fanout.ParkedEntity;
import dev.fanout.Queue;
import dev.fanout.Status;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.StoredCauses;
import dev.fanout.spring.boot.internal.testing.CachedContexts;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.TestTime;
import dev.fanout.testkit.internal.SearchIndexes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.function.Executable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Waits for deliveries in a test, and resets fanout between tests. It is a bean in every test context.
 *
 * <p>While a test runs, fanout is paused in the other cached contexts on its database, unless {@code
 * spring.test.context.cache.pause} is {@code never}. A consumer that you start with {@code Queue.consume} runs until you close it.
 * A {@code @Nested} class with its own context pauses the handlers and consumers of the outer one, but not its subscribers.
 *
 * <p>Classes that run in parallel keep their contexts running, so give each context its own database, and do not reset
 * one that another running test uses. A class whose {@code @TestExecutionListeners} replaces the defaults pauses
 * nothing, so set {@code mergeMode = MERGE_WITH_DEFAULTS}.
 */
public final class FanoutTester {

    static final String DISABLED = "fanout.enabled is false in this test, so no handler runs. To run them, add"
            + " @TestPropertySource(properties = \"fanout.enabled=true\"), and remove any @AutoConfigureRecordingAppender";

    static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration POLL = Duration.ofMillis(20);

    private final ApplicationContext context;
    private final Supplier<Fanout<?>> fanout;
    private final ConsumedQueues queues;
    private final ParkedFailures parked = new ParkedFailures();

    FanoutTester(ApplicationContext context) {
        this.context = context;
        this.queues = new ConsumedQueues(context);
        this.fanout = () -> {
            if (isDisabled(context)) {
                throw new NoSuchBeanDefinitionException(Fanout.class, DISABLED);
            }
            return context.getBean(Fanout.class);
        };
    }

    /** An application that builds its own engines also sets {@code fanout.enabled=false}. */
    static boolean isDisabled(ApplicationContext context) {
        return BeanFactoryUtils.beanNamesForTypeIncludingAncestors(context, Fanout.class).length == 0
                && !context.getEnvironment().getProperty("fanout.enabled", Boolean.class, true);
    }

    /**
     * Calls {@link #awaitCaughtUp(Duration)} with a timeout of 30 seconds.
     *
     * @return the status afterwards
     */
    public Status awaitCaughtUp() {
        return awaitCaughtUp(TIMEOUT);
    }

    /**
     * Waits until every child of this application has processed every committed event that is due. It does not wait for a delay to
     * pass. A queue has caught up when its items are enqueued; use {@link #awaitQueueEmpty} to wait for its consumers.
     *
     * <p>An event that is parked after an exception is not processed, so the wait fails unless a retry succeeds in time. A parked event
     * counts as processed if the handler returned {@code Outcome.park}, if it has attempts left before its fallback, or if the test has
     * called {@link #awaitFailure(String)} for the handler. A requeue or a discard is awaited in each case.
     *
     * <p>It also waits for the documents that result from committed changes, backfills and refreshes, except for failing documents and
     * for refreshes that are held or failing. Searches then find those documents. An index of the tests that has another mapping, or
     * documents of another run, is rebuilt first.
     *
     * @param timeout the maximum time to wait
     * @return the status afterwards
     * @throws AssertionError on timeout, with each lagging child and its last failure, and the causes of parked events
     * @throws IllegalStateException if the calling thread is in a transaction
     */
    public Status awaitCaughtUp(Duration timeout) {
        return awaitCaughtUp(timeout, this::backlogWithoutExpected, true);
    }

    private List<String> backlogWithoutExpected(Status status) {
        List<Status.Child> failing = onlyFailing(status, parked::isExpected);
        Status latest = readAgain(status, failing);
        List<String> reasons = backlog(latest, child -> !isAmong(child, failing));
        latest.children().stream()
                .filter(child ->
                        child.lag().events() > 0 && child.failure().isPresent() && !parked.isExpected(child.child()))
                .map(child -> "if the test expects that failure, call awaitFailure(\"" + child.child() + "\") first")
                .distinct()
                .forEach(reasons::add);
        return reasons;
    }

    /** Returns the partitions of some handlers that lag only because of failing events. */
    private List<Status.Child> onlyFailing(Status status, Predicate<String> handlers) {
        return status.children().stream()
                .filter(child -> handlers.test(child.child()))
                .filter(child -> new RetriedEvents(fanout.get(), context).areAllThatRemains(child))
                .toList();
    }

    /** A failing handler may have applied another entity since the status was read, and so have appended events. */
    private Status readAgain(Status status, List<Status.Child> failing) {
        return failing.isEmpty() ? status : EngineAccess.lag(fanout.get());
    }

    private static boolean isAmong(Status.Child child, List<Status.Child> earlier) {
        return earlier.stream()
                .anyMatch(one -> one.child().equals(child.child())
                        && one.partition() == child.partition()
                        && one.head() == child.head());
    }

    /**
     * Calls {@link #awaitFailure(String, Duration)} with a timeout of 30 seconds.
     *
     * @param handler the handler's name
     * @return the cause of the failure
     * @since 0.14.0
     */
    public String awaitFailure(String handler) {
        return awaitFailure(handler, TIMEOUT);
    }

    /**
     * Waits until a handler has parked an event or is held up by a failure, and each other child has caught up or fails too. Until the
     * test ends or resets, {@link #awaitCaughtUp} then counts this handler's parked and failing events as processed, with the later
     * events of their entities. It still waits for the handler's other entities. To wait for a retry, call {@link #advanceTime}.
     *
     * @param handler the name of the handler, or of a queue whose job fails or is dead
     * @param timeout the maximum time to wait
     * @return the cause of the failure; with several parked entities, that of the one that was parked last
     * @throws AssertionError if the handler has not failed within the timeout, or another child lags
     * @throws dev.fanout.UnknownChildException if there is no such handler
     * @throws IllegalStateException if the calling thread is in a transaction
     * @since 0.14.0
     */
    public String awaitFailure(String handler, Duration timeout) {
        Failure failure = await("the expected failure is missing", timeout, () -> failure(handler), Failure::backlog);
        parked.expect(handler);
        SearchIndexes.refresh(fanout.get());
        return failure.cause().orElseThrow();
    }

    private record Failure(Optional<String> cause, List<String> backlog) {}

    private Failure failure(String handler) {
        Status status = EngineAccess.lag(fanout.get());
        List<Status.Child> failing = onlyFailing(status, handler::equals);
        List<ParkedEntity> entities = fanout.get().children().parked(handler);
        Optional<String> cause = status.children().stream()
                .filter(child -> child.child().equals(handler))
                .flatMap(child -> currentFailure(child).stream())
                .findFirst()
                // After another entity's success, the status needs seconds to report a failure as current.
                .or(() -> failing.stream()
                        .findFirst()
                        .flatMap(Status.Child::failure)
                        .map(Status.Failure::cause))
                .or(() -> entities.reversed().stream().findFirst().map(ParkedEntity::cause))
                .or(() -> jobFailure(handler));
        List<String> backlog = backlog(
                readAgain(status, failing), child -> currentFailure(child).isEmpty() && !isAmong(child, failing));
        if (cause.isEmpty()) {
            backlog.addFirst("handler '" + handler + "' has no failing or parked event");
        }
        return new Failure(cause, backlog);
    }

    private Optional<String> jobFailure(String name) {
        if (fanout.get().inspect().queues().stream()
                .noneMatch(one -> one.queue().equals(name))) {
            return Optional.empty();
        }
        Queue queue = fanout.get().queue(name);
        return Stream.concat(
                        queue.failing(100).stream().flatMap(instance -> Stream.ofNullable(instance.lastFailure())),
                        queue.allDead(1).stream().map(Queue.Dead::cause))
                .filter(cause -> !cause.equals(StoredCauses.DEFERRED))
                .findFirst();
    }

    private static Optional<String> currentFailure(Status.Child child) {
        return child.failure().filter(Status.Failure::current).map(Status.Failure::cause);
    }

    void clearExpectedFailures() {
        parked.clearExpected();
    }

    private Status awaitCaughtUp(Duration timeout, Function<Status, List<String>> eventBacklog, boolean awaitsParked) {
        await("fanout has not caught up", timeout, () -> SearchIndexes.rebuildStale(fanout.get()), pending -> pending);
        Status status = await(
                        "fanout has not caught up",
                        timeout,
                        () -> progress(eventBacklog, awaitsParked),
                        Progress::backlog)
                .status();
        SearchIndexes.refresh(fanout.get());
        return EngineAccess.withHealth(fanout.get(), status);
    }

    private record Progress(Status status, List<String> backlog) {}

    /** An event can start a refresh, which appends events, so the status is read before and after the documents. */
    private Progress progress(Function<Status, List<String>> eventBacklog, boolean awaitsParked) {
        Status status = EngineAccess.lag(fanout.get());
        List<String> backlog = new ArrayList<>(eventBacklog.apply(status));
        List<String> definitions = PendingDocuments.definitions(status);
        if (backlog.isEmpty() && !definitions.isEmpty()) {
            backlog.addAll(PendingDocuments.describe(fanout.get().inspect(), definitions, status));
            status = EngineAccess.lag(fanout.get());
            backlog.addAll(eventBacklog.apply(status));
        }
        if (awaitsParked && status.children().stream().anyMatch(child -> child.parked() > 0)) {
            backlog.addAll(parked.describe(fanout.get().children(), status));
            if (backlog.isEmpty()) {
                // A retry or a fallback that has just succeeded may have appended events.
                status = EngineAccess.lag(fanout.get());
                backlog.addAll(eventBacklog.apply(status));
            }
        }
        return new Progress(status, backlog);
    }

    /** Calls {@link #reset(Executable)} without a cleaner. Empty the application's tables first, or their documents arrive again. */
    public void reset() {
        reset(() -> {});
    }

    /**
     * Deletes all of fanout's data between two tests. Afterwards no handler receives an earlier event, and the same rows produce their
     * documents again. See {@link Drained#reset(Executable, Fanout, Fanout...)}.
     *
     * @param cleaner empties the application's tables and stores while no handler runs; it may empty fanout's tables too
     * @throws IllegalStateException if the calling thread is in a transaction, a node of another process is alive in the schema,
     *     or a handler or another transaction blocks the reset
     */
    public void reset(Executable cleaner) {
        if (TransactionSynchronizationManager.isActualTransactionActive()) {
            throw new IllegalStateException("the test is in a transaction, whose locks would block the reset:"
                    + " remove @Transactional from the test, or reset in an @AfterTransaction method");
        }
        Fanout<?> own = fanout.get();
        clearExpectedFailures();
        CachedContexts.whileStopped(
                context,
                stopped -> Drained.reset(
                        cleaner,
                        own,
                        stopped.stream().filter(other -> !other.equals(own)).toArray(Fanout<?>[]::new)));
    }

    /**
     * Waits until all children have caught up and a queue has no waiting or claimed item, for the default tenant and for the tenants
     * that a {@code @FanoutConsumer} serves. Dead items do not count.
     *
     * @param queue the name of the queue
     * @param timeout the maximum time for each of the two waits
     * @throws AssertionError on timeout, with what still waits
     * @throws IllegalStateException if the calling thread is in a transaction
     */
    public void awaitQueueEmpty(String queue, Duration timeout) {
        awaitCaughtUp(timeout);
        Queue items = fanout.get().queue(queue);
        await(
                "queue '" + queue + "' is not empty",
                timeout,
                () -> queues.depths(items),
                depths -> depths.stream()
                        .filter(depth -> depth.items() > 0)
                        .map(depth -> "instance '" + depth.instance() + "' has " + depth.items() + " item(s)")
                        .toList());
    }

    /**
     * Lets time pass for timers, delayed events and retries, and waits until those that become due have run, and any fallback after
     * them. A handler may still be failing afterwards. The application's clock does not change. See {@link TestTime#advance}.
     *
     * @param by how much time passes
     * @return the status afterwards
     * @throws AssertionError if fanout does not catch up within 30 seconds, before or afterwards
     * @throws IllegalStateException if the calling thread is in a transaction
     */
    public Status advanceTime(Duration by) {
        awaitCaughtUp(TIMEOUT, FanoutTester::backlogWithoutFailures, false);
        TestTime.advance(by, fanout.get());
        return awaitCaughtUp(TIMEOUT, FanoutTester::backlogWithoutFailures, false);
    }

    /** {@link TestTime} waits for a child that has failed, unless that child waits for a retry. */
    private static List<String> backlogWithoutFailures(Status status) {
        return backlog(status, child -> child.failure().isEmpty());
    }

    static <T> T await(String failure, Duration timeout, Supplier<T> read, Function<T, List<String>> backlog) {
        if (TransactionSynchronizationManager.isActualTransactionActive()) {
            throw new IllegalStateException("the test is in a transaction, and fanout delivers only committed events:"
                    + " remove @Transactional from the test, or commit with TestTransaction before waiting");
        }
        try {
            return Awaitility.await()
                    .pollInSameThread()
                    .dontCatchUncaughtExceptions()
                    .pollDelay(Duration.ZERO)
                    .pollInterval(POLL)
                    .atMost(timeout)
                    .until(read::get, state -> backlog.apply(state).isEmpty());
        } catch (ConditionTimeoutException late) {
            T state = read.get();
            List<String> reasons = backlog.apply(state);
            if (reasons.isEmpty()) {
                return state;
            }
            throw new AssertionError(
                    failure + " after " + timeout.toMillis() + " ms:\n  " + String.join("\n  ", reasons), late);
        }
    }

    static List<String> backlog(Status status) {
        return backlog(status, _ -> true);
    }

    private static List<String> backlog(Status status, Predicate<Status.Child> awaited) {
        List<String> reasons = new ArrayList<>();
        if (status.waiting() > 0) {
            reasons.add(status.waiting()
                    + " event(s) wait in the outbox; is the context stopped, or fanout.append-only set?");
        }
        for (Status.Child child : status.children()) {
            if (child.lag().events() > 0 && awaited.test(child)) {
                reasons.add(
                        "child '" + child.child() + "' is " + child.lag().events() + " event(s) behind in partition "
                                + child.partition()
                                + child.failure()
                                        .map(last -> "; last failure: " + last.cause())
                                        .orElse(""));
            }
        }
        return reasons;
    }
}
