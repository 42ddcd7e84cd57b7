// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/** Shows in the status that a child with typed handlers has skipped an erasure, and so may keep its data. Thread-safe. */
final class UnhandledErasures {

    private static final String KIND = "erasure_unhandled";
    private static final Duration VALIDITY = Duration.ofDays(30);
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(1);

    private final String child;
    private final Supplier<Fanout<?>> engine;
    private final Map<String, Long> reportedAt = new ConcurrentHashMap<>();

    UnhandledErasures(String child, Supplier<Fanout<?>> engine) {
        this.child = child;
        this.engine = engine;
    }

    /** Throws if the problem cannot be stored, so that the erasure is delivered again. */
    void report(Event erasure) {
        String type = erasure.type();
        long now = engine.get().nanoTime();
        reportedAt.values().removeIf(last -> now - last >= REPORT_INTERVAL.toNanos());
        // Only one delivery reports: each may hold a connection, and the report needs another.
        if (reportedAt.putIfAbsent(type, now) != null) {
            return;
        }
        String cause = "child '" + child + "' has no handler for '" + type
                + "' and skipped an erasure, so its store may still hold erased data";
        String remedy =
                "Add a handler for EventType.deletionOf(\"" + erasure.entity().type()
                        + "\") that deletes the entity's data, if it has any. Then rebuild the child, or delete the data of the"
                        + " entities erased so far and call Fanout.resolve";
        var problem = new Status.Problem(KIND, child + ":" + type, Status.Severity.WARNING, cause, remedy);
        try {
            engine.get().report(problem, VALIDITY);
        } catch (RuntimeException failure) {
            reportedAt.remove(type);
            throw failure;
        }
    }

    /** Ends the problems of the types that now have a handler, after the store was emptied. */
    void resolve(List<String> handled) {
        try {
            for (String type : handled) {
                if (type.endsWith(".deleted")) {
                    engine.get().resolve(KIND, child + ":" + type);
                }
            }
        } catch (FanoutException failure) {
            LoggerFactory.getLogger(UnhandledErasures.class).debug("problems of kind {} remain", KIND, failure);
        }
    }
}
