// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.bean;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.Status.Problem;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.SkippedErasures;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.OnEvent;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports a bean that has no method for the tombstone of an erased entity, and so keeps whatever it has stored. Thread-safe. */
public final class BeanErasures {

    private static final Logger LOG = LoggerFactory.getLogger(BeanErasures.class);

    private final DeclaredBean bean;
    private final EventRoutes methods;
    private final String child;
    private final boolean isReadModel;
    private final boolean hasTables;
    private final SkippedErasures problems;
    private volatile @Nullable Fanout<?> fanout;

    /**
     * Creates the reporter of one bean.
     *
     * @param child the child's name, followed by the instance if a queue has several beans
     * @param isReadModel whether a rebuild empties the bean's store, through its {@code tables} or {@code @OnReset} method
     * @param hasTables whether a rebuild fills copies, whose switch waits while they have fewer rows
     */
    public BeanErasures(DeclaredBean bean, EventRoutes methods, String child, boolean isReadModel, boolean hasTables) {
        this.hasTables = hasTables;
        this.bean = bean;
        this.methods = methods;
        this.child = child.substring(0, Math.min(child.length(), 200));
        this.isReadModel = isReadModel;
        this.problems = new SkippedErasures(this.child, isReadModel, System::nanoTime);
    }

    public EventRoutes methods() {
        return methods;
    }

    /** Connects the reporters to the engine, and ends the problems that a new method has fixed. */
    public static void start(Fanout<?> engine, List<BeanErasures> all) {
        all.forEach(one -> one.fanout = engine);
        List<BeanErasures> fixable =
                all.stream().filter(one -> one.methods.mayHandleTombstones()).toList();
        if (!fixable.isEmpty()) {
            resolve(engine, fixable);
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
        String subject = problem.subject().replaceFirst(SkippedErasures.FAILING + "$", "");
        // A method does not remove what was skipped, so only a rebuild ends that problem of a read model.
        return !(isReadModel && subject.equals(problem.subject()))
                && subject.startsWith(child + ":")
                && subject.endsWith(".deleted")
                && methods.handlesErasures(subject.substring(child.length() + 1, subject.lastIndexOf('.')));
    }

    /**
     * Reports the event if it is an erasure that no method takes. Throws if that fails, or if it has replaced a deletion that a
     * method takes, so that the event is delivered again.
     *
     * @return whether it is such an erasure
     */
    public boolean check(Event event) {
        if (!event.erased() || methods.handles(event)) {
            return false;
        }
        Fanout<?> engine = fanout;
        String type = event.type();
        if (engine != null) {
            problems.failIfDeletion(engine, event, methods::handles, addMethod(type));
            String lack = methods.handles(type) ? "only a method that needs a payload" : "no method";
            problems.report(engine, type, bean + " of '" + child + "' had " + lack, remedy(type));
        }
        return true;
    }

    private String remedy(String type) {
        String rebuild = "`fanout rebuild " + child;
        String then = hasTables
                ? "run " + rebuild + " --accept-fewer-rows`, or under row security " + rebuild + " --in-place`"
                : isReadModel ? "run " + rebuild + "`" : "delete the data erased so far";
        return addMethod(type) + ". Then " + then;
    }

    private String addMethod(String type) {
        if (methods.handles(type)) {
            return "Add an Event parameter (List<Event> for lists), and delete the data if event.erased()";
        }
        String annotation = methods.uses(FanoutConsumer.class) ? "@FanoutConsumer" : "@FanoutHandler";
        return (methods.uses(OnEvent.class)
                        ? "Give the bean an @OnEvent(\"" + type + "\") method"
                        : "Give the bean a " + annotation + "(\"" + child.split("/", 2)[0] + "\") method for '" + type
                                + "' (only the id, same @Transactional)")
                + " that deletes the data, unless it has one";
    }
}
