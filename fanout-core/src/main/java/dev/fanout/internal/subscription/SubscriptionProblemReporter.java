// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.subscription;

import dev.fanout.Status.Problem;
import dev.fanout.internal.lag.StallReporter;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.EngineConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Shows the problems of one stream's subscriptions in the status. It runs apart from the reader, which may be blocked,
 * and sends no statement while there is no problem. A report expires unless it is repeated, so it ends with its process.
 */
final class SubscriptionProblemReporter implements Worker {

    private static final Duration LONGEST_INTERVAL = Duration.ofSeconds(5);
    private static final Duration RENEWAL = Duration.ofSeconds(10);
    private static final Duration FAILURE_SHOWN_FOR = Duration.ofMinutes(1);

    private final StreamFeed feed;
    private final StreamReader reader;
    private final Storage<?> store;
    private final Duration late;
    private final Duration pollInterval;
    private final String subject;

    /** The time of the last report, by kind. */
    private final Map<String, Long> reported = new HashMap<>();

    SubscriptionProblemReporter(StreamFeed feed, StreamReader reader, Storage<?> store, EngineConfig<?> config) {
        this.feed = feed;
        this.reader = reader;
        this.store = store;
        this.late = config.lagLimits().late();
        this.pollInterval = config.settings().pollInterval();
        String name = feed.stream() + " on " + config.nodeName();
        this.subject = name.substring(0, Math.min(name.length(), 500));
    }

    @Override
    public String name() {
        return "subscription-status/" + feed.stream();
    }

    private Duration interval() {
        Duration third = late.dividedBy(3);
        return third.compareTo(LONGEST_INTERVAL) < 0 ? third : LONGEST_INTERVAL;
    }

    @Override
    public NextStep step() {
        List<Problem> problems = find();
        boolean wrote = false;
        for (String kind : List.copyOf(reported.keySet())) {
            if (problems.stream().map(Problem::kind).noneMatch(kind::equals)) {
                store.lag().resolve(kind, subject);
                reported.remove(kind);
                wrote = true;
            }
        }
        long now = store.platform().nanoTime();
        for (Problem problem : problems) {
            Long last = reported.get(problem.kind());
            if (last == null || now - last >= RENEWAL.toNanos()) {
                store.lag().report(problem, StallReporter.VALIDITY);
                reported.put(problem.kind(), now);
                wrote = true;
            }
        }
        return wrote ? NextStep.after(interval()) : NextStep.idleFor(interval());
    }

    /** Removes the reports. MUST be called after the last step. */
    @Override
    public void finish() {
        reported.keySet().forEach(kind -> store.lag().resolve(kind, subject));
    }

    boolean hasReported() {
        return !reported.isEmpty();
    }

    private List<Problem> find() {
        List<Problem> problems = new ArrayList<>();
        synchronized (feed) {
            List<SubscriberCursor> cursors = feed.cursors();
            boolean stale = feed.staleness().compareTo(late.plus(pollInterval)) > 0;
            if (stale) {
                problems.add(ProblemKind.SUBSCRIPTION_STALE.problem(
                        subject,
                        "subscribers of " + subject + " receive no current events",
                        Objects.requireNonNullElse(
                                reader.failure(), "the reader is behind, or waits for the database or an upcaster"),
                        "Check that process's logs and its connection to the database."));
            }
            long slow = cursors.stream()
                    .filter(cursor -> cursor.backlogAge().compareTo(late) > 0)
                    .count();
            if (slow > 0 && !stale) {
                problems.add(ProblemKind.SUBSCRIBER_SLOW.problem(
                        subject,
                        slow + " of " + cursors.size() + " subscribers of " + subject + " are late",
                        "a subscriber blocks, is slower than the stream, or keeps failing in onGap",
                        "Take a thread dump of that process. Give writes to clients a timeout."));
            }
            cursors.stream()
                    .map(cursor -> cursor.failureWithin(FAILURE_SHOWN_FOR))
                    .filter(Objects::nonNull)
                    .findFirst()
                    .ifPresent(failure -> problems.add(ProblemKind.SUBSCRIBER_FAILING.problem(
                            subject,
                            "a subscriber of " + subject + " has missed events in the last minute",
                            failure,
                            "Fix the cause, which that process has logged. The subscriber was given a gap.")));
        }
        return problems;
    }
}
