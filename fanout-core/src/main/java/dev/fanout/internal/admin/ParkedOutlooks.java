// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import static dev.fanout.internal.admin.ProblemText.count;

import dev.fanout.internal.bridge.ParkedOutlook;
import dev.fanout.internal.bridge.ParkedOutlook.Stage;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.store.AttemptLimit;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Parked.RetryState;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.text.Units;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says what follows for a child's parked entities, by the rules of {@code Parked.retryParked}, {@code Parked.retryTransient} and
 * {@code EventAttempts.endAttempts}. It uses only stored facts, because this process may not declare the child.
 *
 * @param schedule the declared schedule; null if it is unknown
 */
record ParkedOutlooks(AttemptLimit limit, @Nullable List<Duration> schedule, boolean paused, Instant now) {

    /** Reads a child's rules. A limit of attempts does not apply to the filter function of an instance. */
    static ParkedOutlooks read(Storage<?> store, Attachment attachment, boolean ofInstance) {
        return new ParkedOutlooks(
                ofInstance
                        ? AttemptLimit.NONE
                        : store.eventAttempts().limits().getOrDefault(attachment.no(), AttemptLimit.NONE),
                schedule(store.attachments().settings(attachment.child()).get("retryScheduleMillis")),
                attachment.paused(),
                store.parked().now());
    }

    /** Parses the setting that {@code ChildSettings} stores. A child that no node has run since release 0.12 has none. */
    private static @Nullable List<Duration> schedule(@Nullable String millis) {
        return millis == null
                ? null
                : Stream.of(millis.split(","))
                        .filter(interval -> !interval.isEmpty())
                        .map(interval -> Duration.ofMillis(Long.parseLong(interval)))
                        .toList();
    }

    ParkedOutlook of(RetryState state) {
        int failures = state.failures();
        boolean isUsedUp = limit.isDeclared() && (failures >= limit.calls() || (failures > 0 && !state.retryable()));
        boolean fallsBack = limit.hasFallback() && (isUsedUp || state.inFallback());
        // The owner hands an event to the fallback just after it has stored the last failure.
        Optional<Instant> next = state.request() == Action.REQUEUE || (fallsBack && !state.inFallback())
                ? Optional.of(now)
                : scheduled(state);
        String warning = limit.isDeclared() && !isUsedUp && !fallsBack
                ? "If it fails again, this uses up attempt " + (failures + 1) + " of " + limit.calls()
                        + (failures + 1 == limit.calls() ? ", and the event " + ending() : "") + "."
                : "";
        if (state.request() == Action.DISCARD) {
            return new ParkedOutlook("the discard is requested", Optional.empty(), warning, Stage.REQUESTED);
        }
        return new ParkedOutlook(
                next.map(at -> describeRetry(failures, fallsBack, when(at))).orElseGet(() -> describeEnd(state)),
                next,
                warning,
                stage(state, fallsBack));
    }

    private Stage stage(RetryState state, boolean fallsBack) {
        if (state.request() != null) {
            return Stage.REQUESTED;
        } else if (limit.hasFallback() && state.failures() > 0 && !fallsBack) {
            return Stage.BEFORE_FALLBACK;
        }
        return fallsBack || state.retryable() || state.automatic() ? Stage.FAILING : Stage.ENDED;
    }

    /** Returns the warning for a requeue of several entities. */
    String warning() {
        return limit.isDeclared()
                ? "Each event that fails again uses up one of its " + count(limit.calls(), "attempt")
                        + ", and after the last it " + ending() + "."
                : "";
    }

    private String ending() {
        return limit.hasFallback() ? "goes to the fallback" : "stays parked";
    }

    private Optional<Instant> scheduled(RetryState state) {
        List<Duration> declared = Objects.requireNonNullElse(schedule, List.of());
        List<Duration> intervals = declared.isEmpty() ? FailurePolicy.TRANSIENT_SCHEDULE : declared;
        boolean applies = declared.isEmpty()
                ? state.automatic()
                        && state.retries() < intervals.size()
                        && state.lastTriedAt().plus(FailurePolicy.STALE_AFTER).isAfter(now)
                : state.retryable();
        return applies
                ? Optional.of(state.lastTriedAt().plus(intervals.get(Math.min(state.retries(), intervals.size() - 1))))
                : Optional.empty();
    }

    private String describeRetry(int failures, boolean fallsBack, String when) {
        if (fallsBack) {
            return "the attempts are used up, the fallback runs " + when;
        } else if (failures == 0) {
            return "no attempt" + (limit.isDeclared() ? " of " + limit.calls() : "") + " has counted, next retry "
                    + when;
        } else if (!limit.isDeclared() || failures > limit.calls()) {
            return "attempt " + failures + ", next retry " + when;
        }
        return "attempt " + failures + " of " + limit.calls() + ", next retry " + when
                + (limit.hasFallback() ? ", then the fallback" : ", then it stays parked");
    }

    private String describeEnd(RetryState state) {
        if (state.awaitsNode()) {
            return "waits for a node that accepts the event";
        } else if (schedule == null && state.retryable()) {
            return "retried only if the handler declares a retrySchedule";
        } else if (limit.hasFallback() && state.inFallback()) {
            return "fanout has given up on the fallback";
        }
        return "fanout has given up" + (state.failures() > 0 ? " after " + count(state.failures(), "attempt") : "");
    }

    private String when(Instant at) {
        return paused ? "after a resume" : Units.dueIn(Duration.between(now, at));
    }
}
