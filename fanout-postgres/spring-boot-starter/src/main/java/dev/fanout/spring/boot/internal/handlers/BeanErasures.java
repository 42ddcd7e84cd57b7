// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.Status.Problem;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.SkippedErasures;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports a bean that has no method for the tombstone of an erased entity, and so keeps whatever it has stored. Thread-safe. */
final class BeanErasures {

    private static final Logger LOG = LoggerFactory.getLogger(BeanErasures.class);

    private final DeclaredBean bean;
    private final EventRoutes methods;
    private final String child;
    private final boolean endsWithReset;
    private final SkippedErasures problems;
    private volatile @Nullable Fanout<?> fanout;

    /**
     * Creates the reporter of one bean.
     *
     * @param child the child's name, followed by the instance if a queue has several beans
     * @param endsWithReset whether a rebuild calls the bean's {@code @OnReset} method
     */
    BeanErasures(DeclaredBean bean, EventRoutes methods, String child, boolean endsWithReset) {
        this.bean = bean;
        this.methods = methods;
        this.child = child.substring(0, Math.min(child.length(), 200));
        this.endsWithReset = endsWithReset;
        this.problems = new SkippedErasures(this.child, System::nanoTime);
    }

    /** Connects the reporters to the engine, and ends the problems that a new method has fixed. */
    static void start(Fanout<?> engine, List<BeanErasures> all) {
        all.forEach(one -> one.fanout = engine);
        // A method does not remove what was skipped. Where fanout can observe the removal, the problem lasts until
        // then.
        List<BeanErasures> fixable = all.stream()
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

    private static void resolve(Fanout<?> engine, List<BeanErasures> reporters) {
        try {
            for (Problem problem : EngineAccess.lag(engine).problems()) {
                if (problem.kind().equals(SkippedErasures.KIND)
                        && reporters.stream().anyMatch(one -> one.handles(problem))) {
                    engine.resolve(SkippedErasures.KIND, problem.subject());
                }
            }
        } catch (FanoutException failure) {
            LOG.debug(
                    "problems of kind {} remain cause={}",
                    SkippedErasures.KIND,
                    FanoutException.oneLine(failure.getMessage()));
        }
    }

    private boolean handles(Problem problem) {
        return problem.subject().startsWith(child + ":")
                && methods.handles(problem.subject().substring(child.length() + 1));
    }

    /** Reports the event if it is an erasure without a method. Throws if that fails, so that the event is delivered again. */
    void check(Event event) {
        Fanout<?> engine = fanout;
        String type = event.type();
        if (!event.erased() || engine == null || methods.handles(type)) {
            return;
        }
        String remedy = (methods.usesOnEvent()
                        ? "Add an @OnEvent(\"" + type + "\") method"
                        : "Add a @FanoutHandler(\"" + child + "\") method for a @FanoutEvent of that type (with only"
                                + " the id and the tenant, and the same @Transactional as its other methods)")
                + " that deletes the entity's data, and "
                + (endsWithReset ? "rebuild the child" : "delete the data of the entities erased so far")
                + ". If the bean stores nothing, leave the method empty";
        problems.report(engine, type, bean + " of child '" + child + "' has no method", remedy);
    }
}
