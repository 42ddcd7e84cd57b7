// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.Fanout;
import dev.fanout.Status;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.SkippingPlatform;
import dev.fanout.testkit.StoredTimes.Snapshot;
import dev.fanout.testkit.internal.StoredWait;
import dev.fanout.testkit.internal.StoredWait.Kind;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/**
 * One call of {@link TestTime#advance}. It steps from one retry of a failure to the next, because a retry that fails sets the time of the
 * following one. A step moves the stored times back and the engines' retry clocks forward, and waits until the workers are idle.
 *
 * <p>The database shows when parked entities and queue items are due. The backoff of an event that is not
 * parked is only in its worker's memory, so the steps then double from a second to a minute, as that backoff does by default.
 *
 * <p>Timers and delayed records move with the steps but cause none, so there is one step if nothing fails. Deferred items do not move.
 */
final class TimeAdvance {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration LONGEST_BACKOFF = Duration.ofMinutes(1);

    /** Covers a worker's poll, and the longest pause between calls while all of them fail. */
    private static final Duration WORKER_PAUSE = Duration.ofSeconds(10);

    /** Enough for an event's backoff and its three days. Later steps grow, or a retry each minute would need thousands. */
    private static final int EXACT_STEPS = 100;

    private final List<Fanout<?>> engines;
    private final StoredTimes stored;

    /** The timers that existed at the start, and have not become due. */
    private final Set<String> timers = new HashSet<>();

    private Snapshot snapshot = new Snapshot(Instant.EPOCH, List.of());
    private boolean childFails;
    private Duration backoff = SECOND;

    TimeAdvance(List<Fanout<?>> engines) {
        this.engines = engines;
        this.stored = new StoredTimes(engines.getFirst());
    }

    void run(Duration by) {
        try {
            stepThrough(by);
        } finally {
            stored.suspendDeferrals(false);
            engines.forEach(engine -> EngineAccess.of(engine).timeAdvanced());
        }
    }

    private void stepThrough(Duration by) {
        wake(Duration.ZERO);
        waitingTimers().forEach(timer -> timers.add(timer.name()));
        Duration passed = Duration.ZERO;
        for (int steps = 0; passed.compareTo(by) < 0; steps++) {
            Duration left = by.minus(passed);
            Duration least = steps < EXACT_STEPS ? Duration.ZERO : passed.dividedBy(32);
            Duration step = Collections.min(List.of(left, Collections.max(List.of(least, nextStep(left)))));
            pass(step);
            passed = passed.plus(step);
        }
    }

    /** Returns the time until the next retry is due. What follows within a second shares that step. */
    private Duration nextStep(Duration left) {
        TreeSet<Duration> due = new TreeSet<>(List.of(left));
        snapshot.waits()
                .forEach(wait -> dueIn(wait).filter(TimeAdvance::isAhead).ifPresent(due::add));
        if (childFails || overdue() > 0) {
            due.add(backoff);
            backoff = backoff.multipliedBy(2);
            // An overdue item may belong to a queue that nothing consumes.
            backoff = Collections.min(List.of(backoff, childFails ? LONGEST_BACKOFF : left));
        } else {
            backoff = SECOND;
        }
        return due.headSet(due.first().plus(SECOND)).last();
    }

    private void pass(Duration step) {
        stored.shift(step, timers);
        waitingTimers()
                .filter(timer -> !timer.at().isAfter(snapshot.now().plus(step)))
                .forEach(timer -> timers.remove(timer.name()));
        wake(step);
        // A worker's own pauses can hold back what the database shows as due. Skipping those makes no stored retry
        // early.
        long before = Long.MAX_VALUE;
        for (long left = overdue(); left > 0 && left < before; left = overdue()) {
            before = left;
            wake(WORKER_PAUSE);
        }
    }

    private Stream<StoredWait> waitingTimers() {
        return snapshot.waits().stream().filter(wait -> wait.kind() == Kind.TIMER);
    }

    private long overdue() {
        return snapshot.waits().stream()
                .filter(wait -> dueIn(wait).filter(due -> !isAhead(due)).isPresent())
                .count();
    }

    /** Returns empty for what causes no step. */
    private Optional<Duration> dueIn(StoredWait wait) {
        Duration until = Duration.between(snapshot.now(), wait.at());
        return switch (wait.kind()) {
            case TIMER -> Optional.empty();
            case RETRY -> Optional.of(until);
            case SCHEDULED ->
                engines.stream()
                        .flatMap(engine -> EngineAccess.of(engine).retryInterval(wait.name(), wait.retries()).stream())
                        .findFirst()
                        .map(until::plus);
        };
    }

    private static boolean isAhead(Duration due) {
        return due.compareTo(Duration.ZERO) > 0;
    }

    /** Moves the engines' retry clocks, and waits until the workers have done what is then due. */
    private void wake(Duration skipped) {
        for (Fanout<?> engine : engines) {
            await(() -> platform(engine).skipIfIdle(skipped));
        }
        // The first round requeues what is due, possibly for another engine, and the second delivers it.
        for (int round = 0; round < 2; round++) {
            engines.forEach(engine -> EngineAccess.of(engine).timeAdvanced());
            await(this::areWorkersIdle);
        }
        await(this::isSettled);
    }

    private static SkippingPlatform platform(Fanout<?> engine) {
        if (EngineAccess.of(engine).retryPlatform() instanceof SkippingPlatform platform) {
            return platform;
        }
        throw new IllegalArgumentException("time can advance only for an engine whose store has its own threads");
    }

    private boolean areWorkersIdle() {
        return engines.stream().allMatch(engine -> platform(engine).skipIfIdle(Duration.ZERO));
    }

    /**
     * No single query sees both the timers and the children, and a timer can fire between two. The children are therefore
     * checked before and after the timers, and must not have moved.
     */
    private boolean isSettled() {
        List<Status> before = engines.stream().map(EngineAccess::lag).toList();
        boolean wasIdle = areWorkersIdle();
        stored.suspendDeferrals(true); // also those of the calls that have just ended
        snapshot = stored.read();
        if (!wasIdle || !areWorkersIdle() || dueTimers() > 0) {
            return false;
        }
        List<Status> after = engines.stream().map(EngineAccess::lag).toList();
        childFails = children(after).anyMatch(this::fails);
        return Stream.concat(before.stream(), after.stream()).allMatch(this::isCaughtUp)
                && positions(before).equals(positions(after));
    }

    private long dueTimers() {
        return waitingTimers()
                .filter(timer -> !timer.at().isAfter(snapshot.now()))
                .count();
    }

    private boolean isCaughtUp(Status status) {
        return status.waiting() == 0
                && status.children().stream().allMatch(child -> child.lag().events() == 0 || fails(child));
    }

    /** Unlike a current failure, this also holds after other entities have passed the failing event. */
    private boolean fails(Status.Child child) {
        Instant oldestDue = snapshot.now().minus(child.lag().age());
        return child.lag().events() > 0
                && child.failure()
                        .filter(failure -> failure.current() || !failure.at().isBefore(oldestDue))
                        .isPresent();
    }

    private static Stream<Status.Child> children(List<Status> all) {
        return all.stream().flatMap(status -> status.children().stream());
    }

    private static List<List<Long>> positions(List<Status> all) {
        return children(all)
                .map(child -> List.of(child.head(), child.position()))
                .toList();
    }

    private void await(Callable<Boolean> condition) {
        try {
            Awaitility.await()
                    .pollInSameThread()
                    .dontCatchUncaughtExceptions()
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(2))
                    .atMost(TIMEOUT)
                    .until(() -> {
                        boolean holds = condition.call();
                        if (!holds) {
                            stored.suspendDeferrals(true);
                        }
                        return holds;
                    });
        } catch (ConditionTimeoutException late) {
            throw new AssertionError(
                    "fanout has not caught up after " + TIMEOUT.toSeconds()
                            + " s; is it started, no child paused, and no" + " handler or consumer blocked? "
                            + dueTimers() + " timer(s) are due: "
                            + engines.getFirst().status(),
                    late);
        }
    }
}
