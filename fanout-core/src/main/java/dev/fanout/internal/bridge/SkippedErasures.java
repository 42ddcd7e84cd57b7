// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.bridge;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.Status;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.slf4j.LoggerFactory;

/**
 * Shows in the status that a child's typed handlers or beans have skipped an erasure, and so may keep its data. There is one problem
 * per child and tombstone type. Thread-safe.
 */
public final class SkippedErasures {

    public static final String KIND = "erasure_unhandled";
    private static final Duration VALIDITY = Duration.ofDays(30);
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(1);

    private final String child;
    private final LongSupplier nanoTime;
    private final Map<String, Long> reportedAt = new ConcurrentHashMap<>();

    public SkippedErasures(String child, LongSupplier nanoTime) {
        this.child = child;
        this.nanoTime = nanoTime;
    }

    /** Reports an erasure for which a child has no typed handler. */
    public void report(Fanout<?> engine, Event erasure) {
        String remedy =
                "Add a handler for EventType.deletionOf(\"" + erasure.entity().type()
                        + "\") that deletes the entity's data, if it has any. Then rebuild the child, or delete the data of the"
                        + " entities erased so far and call Fanout.resolve";
        report(engine, erasure.type(), "child '" + child + "' has no handler", remedy);
    }

    /**
     * Reports a type at most once a second. Throws if the problem cannot be stored, so that the erasure is delivered again.
     *
     * @param missing the start of the cause, which says what lacks a handler
     */
    public void report(Fanout<?> engine, String type, String missing, String remedy) {
        long now = nanoTime.getAsLong();
        reportedAt.values().removeIf(last -> now - last >= REPORT_INTERVAL.toNanos());
        // Only one delivery reports: each may hold a connection, and the report needs another.
        if (reportedAt.putIfAbsent(type, now) != null) {
            return;
        }
        String cause = missing + " for '" + type + "' and skipped an erasure, so its store may still hold erased data";
        try {
            engine.report(
                    new Status.Problem(KIND, child + ":" + type, Status.Severity.WARNING, cause, remedy), VALIDITY);
        } catch (RuntimeException failure) {
            reportedAt.remove(type);
            throw failure;
        }
    }

    /** Ends the problems of the types that now have a handler, after the store was emptied. */
    public void resolve(Fanout<?> engine, List<String> handled) {
        try {
            for (String type : handled) {
                if (type.endsWith(".deleted")) {
                    engine.resolve(KIND, child + ":" + type);
                }
            }
        } catch (FanoutException failure) {
            LoggerFactory.getLogger(SkippedErasures.class).debug("problems of kind {} remain", KIND, failure);
        }
    }
}
