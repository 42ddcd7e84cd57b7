// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.bridge;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Erasures;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Shows in the status that a child's typed handlers or beans have skipped an erasure, and so may keep its data. There is one problem
 * per child and tombstone type. A read model is known to store data, so its problem is an error that lasts until a rebuild. Thread-safe.
 */
public final class SkippedErasures {

    public static final String KIND = "erasure_unhandled";

    /** Ends the subject of a problem whose tombstone fails, so that nothing is skipped. */
    public static final String FAILING = ":failing";

    /** The generation of tables that a call writes to. It is part of the subject, so that its own switch does not end the problem. */
    public static final ScopedValue<Integer> GENERATION = ScopedValue.newInstance();

    private static final Duration VALIDITY = Duration.ofDays(30);
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(1);

    private final String child;
    private final boolean isReadModel;
    private final LongSupplier nanoTime;
    private final Map<String, Long> reportedAt = new ConcurrentHashMap<>();

    public SkippedErasures(String child, boolean isReadModel, LongSupplier nanoTime) {
        this.isReadModel = isReadModel;
        this.child = child;
        this.nanoTime = nanoTime;
    }

    /** Reports an erasure for which a child has no typed handler. */
    public void report(Fanout<?> engine, Event erasure, Predicate<String> takesType) {
        String add = "Add a handler for `EventType.deletionOf(\""
                + erasure.entity().type() + "\")` that deletes the entity's data";
        failIfDeletion(engine, erasure, takesType, add);
        report(
                engine,
                erasure.type(),
                "'" + child + "' has no handler",
                add + ". Then rebuild, or delete the erased data and call Fanout.resolve");
    }

    /**
     * Throws if a tombstone that the child cannot receive has replaced a deletion that it takes. Also stores a problem, because an
     * erasure overwrites the causes of its entity's failures.
     */
    public void failIfDeletion(Fanout<?> engine, Event erasure, Predicate<String> takesType, String remedy) {
        String type = Erasures.replacedDeletion(erasure).filter(takesType).orElse(null);
        if (type != null) {
            String cause = "'" + child + "' cannot receive '" + FanoutException.oneLine(type)
                    + "', because an erasure has removed its payload first";
            String then = remedy + ". The deploy then delivers it";
            String subject = child + ":" + erasure.type() + FAILING;
            store(engine, ProblemKind.ERASURE_UNHANDLED.problem(false, subject, cause, then), VALIDITY);
            throw new FanoutException(cause + ". " + then);
        }
    }

    /**
     * Reports a type at most once a second. Throws if the problem cannot be stored, so that the erasure is delivered again.
     *
     * @param missing the start of the cause, which says what lacks a handler
     */
    public void report(Fanout<?> engine, String type, String missing, String remedy) {
        String subject = child + (GENERATION.isBound() ? "@" + GENERATION.get() : "") + ":" + type;
        String cause = missing + " for '" + type + "' and skipped an erasure, so it may still hold erased data";
        store(
                engine,
                ProblemKind.ERASURE_UNHANDLED.problem(isReadModel, subject, cause, remedy),
                isReadModel ? ProblemKind.UNTIL_RESOLVED : VALIDITY);
    }

    private void store(Fanout<?> engine, Problem problem, Duration validity) {
        String subject = problem.subject();
        long now = nanoTime.getAsLong();
        reportedAt.values().removeIf(last -> now - last >= REPORT_INTERVAL.toNanos());
        // Only one delivery reports: each may hold a connection, and the report needs another.
        if (reportedAt.putIfAbsent(subject, now) != null) {
            return;
        }
        try {
            engine.report(problem, validity);
        } catch (RuntimeException failure) {
            reportedAt.remove(subject);
            throw failure;
        }
    }
}
