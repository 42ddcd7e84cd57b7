// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.internal.failure.ItemFailures;
import dev.fanout.spi.Claims.Line;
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
 * <p>An instance <em>backs off</em> once two first attempts in a row have pointed to the target: they failed transiently or
 * slowly, or the handler deferred them. Retries are no such evidence, so poison items do not slow their instance. It then gets
 * one call at a time, as a retry, and the n-th follows a pause of n times {@code retryBackoff}, and at most ten times.
 */
final class FailingInstances {

    private static final int MAX_INSTANCES = 10_000;
    private static final int BLAMED_TO_BACK_OFF = 2;
    private static final int MAX_PAUSE_FACTOR = 10;

    /** Fewer instances can be down for unrelated reasons, even if the queue has no others. */
    private static final int MIN_SHARED = 3;

    /** A failure that took this long costs as much as a timeout, whatever its exception. */
    private static final long SLOW_CALL = Duration.ofSeconds(1).toNanos();

    private final ItemFailures failures;
    private final Settings settings;
    private final Map<Line, Streak> streaks = new ConcurrentHashMap<>();

    private volatile int instances = 1;
    private volatile long successes;

    /**
     * An instance's calls since its last success.
     *
     * @param successes those of the consumer when the streak began
     * @param blamed the first attempts that pointed to the target
     * @param isDown whether any failure pointed to the target, or looked like an outage of the consumer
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
            @Nullable String cause) {}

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

    /** Records a call that has failed without making its item dead at once, or that deferred it. */
    synchronized void failed(ClaimedItem item, boolean isRetry, Outcome outcome, long begun, long now) {
        Line line = item.line();
        Streak before = streaks.getOrDefault(line, new Streak(line, begun, successes, 0, 0, 0, now, false, null));
        Duration deferral = outcome instanceof Outcome.Retry retry ? retry.after() : null;
        boolean isFailure = outcome instanceof Outcome.Failed;
        // Handlers that poll defer their items again and again, and a rollout defers them for one poll interval.
        boolean blames = deferral != null
                ? item.attempt() == 1 && deferral.compareTo(settings.pollInterval()) > 0
                : isFailure && (failures.suggestsOutage(outcome) || now - begun >= SLOW_CALL);
        if ((!blames && !isFailure && before.calls() == 0)
                || (before.calls() == 0 && streaks.size() >= MAX_INSTANCES)) {
            return;
        }
        int blamed = before.blamed() + (blames && !isRetry ? 1 : 0);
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
                        blamed,
                        pauses,
                        now + (deferral == null ? pause : min(pause, deferral)).toNanos(),
                        before.isDown() || (isFailure && (blames || failures.suspectsOutage())),
                        isFailure ? failures.explain(outcome) : before.cause()));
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
        return count <= 1 || failed.size() >= Math.max(MIN_SHARED, count);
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
