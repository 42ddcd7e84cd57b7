// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.internal.bridge.EngineAccess;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports a bean that has no method for the tombstone of an erased entity, and so keeps whatever it has stored. There is one
 * problem per child and tombstone type. Thread-safe.
 */
final class SkippedErasures {

    private static final Logger LOG = LoggerFactory.getLogger(SkippedErasures.class);
    private static final String KIND = "erasure_unhandled";
    private static final Duration VALIDITY = Duration.ofDays(30);
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(1);

    private final DeclaredBean bean;
    private final EventRoutes methods;
    private final String child;
    private final boolean endsWithReset;
    private final Map<String, Long> reportedAt = new ConcurrentHashMap<>();
    private volatile @Nullable Fanout<?> fanout;

    /**
     * Creates the reporter of one bean.
     *
     * @param child the child's name, followed by the instance if a queue has several beans
     * @param endsWithReset whether a rebuild calls the bean's {@code @OnReset} method
     */
    SkippedErasures(DeclaredBean bean, EventRoutes methods, String child, boolean endsWithReset) {
        this.bean = bean;
        this.methods = methods;
        this.child = child.substring(0, Math.min(child.length(), 200));
        this.endsWithReset = endsWithReset;
    }

    /** Connects the reporters to the engine, and ends the problems that a new method has fixed. */
    static void start(Fanout<?> engine, List<SkippedErasures> all) {
        all.forEach(one -> one.fanout = engine);
        // A method does not remove what was skipped. Where fanout can observe the removal, the problem lasts until
        // then.
        List<SkippedErasures> fixable = all.stream()
                .filter(one -> !one.endsWithReset && one.methods.mayHandleTombstones())
                .toList();
        if (!fixable.isEmpty()) {
            resolve(engine, fixable);
        }
    }

    /** Ends the bean's problems, because its store is now empty. */
    void storeEmptied() {
        Fanout<?> engine = fanout;
        if (engine != null && methods.mayHandleTombstones()) {
            resolve(engine, List.of(this));
        }
    }

    private static void resolve(Fanout<?> engine, List<SkippedErasures> reporters) {
        try {
            for (Problem problem : EngineAccess.lag(engine).problems()) {
                if (problem.kind().equals(KIND) && reporters.stream().anyMatch(one -> one.handles(problem))) {
                    engine.resolve(KIND, problem.subject());
                }
            }
        } catch (FanoutException failure) {
            LOG.debug("problems of kind {} remain cause={}", KIND, FanoutException.oneLine(failure.getMessage()));
        }
    }

    private boolean handles(Problem problem) {
        return problem.subject().startsWith(child + ":")
                && methods.handles(problem.subject().substring(child.length() + 1));
    }

    /** Reports the event if it is an erasure without a method. Throws if that fails, so that the event is delivered again. */
    void check(Event event) {
        if (!event.erased() || methods.handles(event.type())) {
            return;
        }
        String type = event.type();
        long now = System.nanoTime();
        Long last = reportedAt.get(type);
        // Only one delivery reports: each may hold a connection, and the report needs another.
        boolean reports = last == null
                ? reportedAt.putIfAbsent(type, now) == null
                : now - last >= REPORT_INTERVAL.toNanos() && reportedAt.replace(type, last, now);
        if (!reports) {
            return;
        }
        String cause = bean + " of child '" + child + "' has no method for '" + type
                + "' and skipped an erasure, so its store may still hold erased data";
        String remedy = (methods.usesOnEvent()
                        ? "Add an @OnEvent(\"" + type + "\") method"
                        : "Add a @FanoutHandler(\"" + child + "\") method for a @FanoutEvent of that type (with only"
                                + " the id and the tenant, and the same @Transactional as its other methods)")
                + " that deletes the entity's data, and "
                + (endsWithReset ? "rebuild the child" : "delete the data of the entities erased so far")
                + ". If the bean stores nothing, leave the method empty";
        Fanout<?> engine = fanout;
        try {
            if (engine != null) {
                engine.report(new Problem(KIND, child + ":" + type, Severity.WARNING, cause, remedy), VALIDITY);
            }
        } catch (RuntimeException failure) {
            reportedAt.put(type, now - REPORT_INTERVAL.toNanos());
            throw failure;
        }
    }
}
