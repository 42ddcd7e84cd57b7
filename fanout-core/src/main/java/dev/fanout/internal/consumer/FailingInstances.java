// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.failure.ItemFailures;
import dev.fanout.spi.Claims.Line;
import dev.fanout.spi.internal.FailureFacts;
import dev.fanout.spi.internal.InstanceProbes;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Judges each instance of a consumer as a target of its own, by its calls since its last success. Thread-safe.
 *
 * <p>An instance <em>backs off</em> once a run of first attempts has pointed to the target: two that timed out, or eight that
 * failed transiently or were throttled. A shorter run is common where items fail for their own reasons. Retries are no such
 * evidence, so poison items do not slow their instance. It then gets one call at a time, as a retry, and the n-th follows a
 * pause of n times {@code retryBackoff}, and at most ten times.
 */
final class FailingInstances {

    private static final int MAX_INSTANCES = 10_000;
    private static final int BLAMED_TO_BACK_OFF = 8;
    private static final int BLAME_OF_SLOW_CALL = 4;
    private static final int MAX_PAUSE_FACTOR = 10;

    /** Fewer instances can be down for unrelated reasons, even if the queue has no others. */
    private static final int MIN_SHARED = 3;

    /** A failure that took this long costs as much as a timeout, whatever its exception. */
    private static final long SLOW_CALL = Duration.ofSeconds(1).toNanos();

    /** A shorter deferral is a handler's poll. One beyond {@code undecidedFor} schedules its item. */
    private static final Duration MIN_THROTTLE = Duration.ofSeconds(5);

    private final ItemFailures failures;
    private final Settings settings;
    private final Map<Line, Streak> streaks = new ConcurrentHashMap<>();

    private volatile int instances = 1;
    private volatile long successes;

    /**
     * An instance's calls since its last success.
     *
     * @param successes those of the consumer when the streak began
     * @param blamed the weighted number of first attempts that pointed to the target
     * @param isDown whether any failure pointed to the target, or looked like an outage of the consumer
     * @param isDeclared whether the last failure was a declared outage
     * @param cause the last failure; null if the handler has only deferred items
     */
    record Streak(
            Line line,
            long since,
            long successes,
            int calls,
            int blamed,
            int pauses,
            long restUntil,
            boolean isDown,
            boolean isDeclared,
            @Nullable String cause) {

        private Streak withLessBlame() {
            return new Streak(line, since, successes, calls, blamed - 1, pauses, restUntil, isDown, isDeclared, cause);
        }
    }

    FailingInstances(ItemFailures failures, Settings settings) {
        this.failures = failures;
        this.settings = settings;
    }

    /** Sets how many instances the consumer serves, up to {@link InstanceProbes#MAX_COUNTED}. A single one never backs off. */
    void setInstances(int count) {
        instances = count;
    }

    synchronized void succeeded(Line line) {
        successes++;
        streaks.remove(line);
    }

    /** A skipped item may not have reached the target, so only a run of them ends a backoff. */
    synchronized void skipped(Line line) {
        streaks.computeIfPresent(line, (same, streak) -> streak.blamed() > 0 ? streak.withLessBlame() : streak);
    }

    /** Records a call that has failed without making its item dead at once, or that deferred it. */
    synchronized void failed(ClaimedItem item, boolean isRetry, Outcome outcome, long begun, long now) {
        Line line = item.line();
        Streak before =
                streaks.getOrDefault(line, new Streak(line, begun, successes, 0, 0, 0, now, false, false, null));
        Duration deferral = outcome instanceof Outcome.Retry retry ? retry.after() : null;
        boolean isFailure = outcome instanceof Outcome.Failed;
        boolean isSlow = isFailure && now - begun >= SLOW_CALL;
        boolean blames = deferral != null
                ? item.attempt() == 1 && isThrottle(deferral)
                : isFailure
                        && (failures.suggestsOutage(outcome)
                                || (isSlow && FailurePolicy.kindOf(outcome) != FailureFacts.Kind.HANDLER));
        if ((!blames && !isFailure && before.calls() == 0)
                || (before.calls() == 0 && streaks.size() >= MAX_INSTANCES)) {
            return;
        }
        int blamed = before.blamed() + (!blames || isRetry ? 0 : isSlow ? BLAME_OF_SLOW_CALL : 1);
        int pauses = blamed < BLAMED_TO_BACK_OFF ? 0 : isRetry ? before.pauses() + 1 : 1;
        Duration pause = min(
                settings.retryBackoff().multipliedBy(Math.min(pauses, MAX_PAUSE_FACTOR)), settings.retryBackoffCap());
        streaks.put(
                line,
                new Streak(
                        line,
                        before.since(),
                        before.successes(),
                        before.calls() + 1,
                        blamed < BLAMED_TO_BACK_OFF ? blamed : 2 * BLAMED_TO_BACK_OFF,
                        pauses,
                        now + (deferral == null ? pause : min(pause, deferral)).toNanos(),
                        before.isDown() || (isFailure && (blames || failures.suspectsOutage())),
                        isFailure ? FailurePolicy.isOutage(outcome) : before.isDeclared(),
                        isFailure ? failures.explain(outcome) : before.cause()));
    }

    /** A rollout defers items for one poll interval. */
    private boolean isThrottle(Duration deferral) {
        return deferral.compareTo(MIN_THROTTLE) >= 0
                && deferral.compareTo(settings.pollInterval()) > 0
                && deferral.compareTo(settings.undecidedFor()) <= 0;
    }

    private static Duration min(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }

    /** Returns the streak of an instance that backs off, or else null. */
    @Nullable
    Streak backingOff(Line line) {
        Streak streak = instances > 1 ? streaks.get(line) : null;
        return streak != null && streak.blamed() >= BLAMED_TO_BACK_OFF ? streak : null;
    }

    /** Returns the number of an instance's calls since its last success. */
    int calls(Line line) {
        Streak streak = streaks.get(line);
        return streak == null ? 0 : streak.calls();
    }

    /** Returns whether the instances may share a target that is down. Those that failed while others succeeded do not. */
    boolean mayShareTarget() {
        int count = instances;
        List<Streak> failed = streaks.values().stream()
                .filter(streak -> streak.cause() != null
                        && (count < InstanceProbes.MAX_COUNTED || streak.successes() == successes))
                .limit(InstanceProbes.MAX_COUNTED)
                .toList();
        long declared = failed.stream()
                .filter(streak -> streak.isDeclared() && streak.successes() == successes)
                .count();
        // The template of declareForAllTenants is an instance too, and may get no events.
        int all = count < InstanceProbes.MAX_COUNTED ? count - 1 : count;
        return count <= 1 || declared >= MIN_SHARED || failed.size() >= Math.max(MIN_SHARED, all);
    }

    /** Returns the instances that seem to be down, oldest first. */
    List<Streak> down() {
        return streaks.values().stream()
                .filter(streak -> streak.isDown() && streak.calls() > 1)
                .sorted(Comparator.comparingLong(Streak::since)
                        .thenComparingLong(streak -> streak.line().no()))
                .toList();
    }

    /** Returns all instances with a streak, unless there is only one instance. */
    List<Line> lines() {
        return instances <= 1
                ? List.of()
                : streaks.keySet().stream()
                        .sorted(Comparator.comparingLong(Line::no))
                        .toList();
    }

    boolean isEmpty() {
        return instances <= 1 || streaks.isEmpty();
    }

    synchronized void forget(Line line) {
        streaks.remove(line);
    }
}
