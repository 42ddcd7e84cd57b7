// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.StartRefusedException;
import dev.fanout.spi.internal.engine.CallGrouping;
import java.io.Flushable;
import java.sql.Connection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A handler with a method that takes a list. Overriding the batch methods changes how the engine calls, so no other handler may. */
final class ListHandlerDefinition extends HandlerDefinition implements CallGrouping {

    ListHandlerDefinition(List<FanoutHandlerMethod> methods, List<NamedReset> resets) {
        super(withoutAttemptLimit(methods), resets);
    }

    /** Runs first, because the checks of fallbacks would advise adding one to the list's method. */
    private static List<FanoutHandlerMethod> withoutAttemptLimit(List<FanoutHandlerMethod> methods) {
        for (FanoutHandlerMethod method : methods) {
            if (!method.bean()
                            .text("maxAttempts", method.annotation().maxAttempts())
                            .isEmpty()
                    || !method.annotation().fallback().isEmpty()) {
                throw refused(
                        method,
                        "maxAttempts counts the calls of each event, and a failed list blames none of its events; remove"
                                + " maxAttempts and any fallback");
            }
        }
        return methods;
    }

    /** Refuses the options with which the engine could not fill a list. */
    @Override
    ChildSpec<Connection> child() {
        ChildSpec<Connection> child = super.child();
        if (child.concurrency() > 1) {
            throw refused(
                    "a concurrency above 1 gives each call one entity; set it to 1, and add partitions for parallel calls");
        }
        if (child.isTransactionPerEvent()) {
            throw refused("REQUIRES_NEW gives each event its own transaction; remove the propagation");
        }
        if (child.isStrictOrder() && !isTransactional()) {
            throw refused("without a transaction, later events of the list could pass one that fails;"
                    + " remove strictOrder, or add @Transactional");
        }
        return child;
    }

    /** Creates even a lazy manager, so that the refusal comes at the start. */
    @Override
    void checkManagers() {
        for (FanoutHandlerMethod method : methods()) {
            MethodTransaction transaction = method.transaction();
            if (transaction != null) {
                transaction.refuseReactiveManager();
                if (transaction.writes() && transaction.manager().isForeign()) {
                    throw refused(
                            method,
                            "its @Transactional selects another transaction manager than that of fanout's DataSource, which"
                                    + " gives each event its own transaction; move @Transactional to another bean that the"
                                    + " handler calls at least once");
                }
            }
        }
    }

    private StartRefusedException refused(String problem) {
        return refused(methods().get(0), problem);
    }

    private static StartRefusedException refused(FanoutHandlerMethod method, String problem) {
        return method.bean()
                .refused("the handler '" + method.name() + "' takes a list, but " + problem + ". Or take one event");
    }

    @Override
    public boolean mayJoin(Event first, int size, Event next) {
        FanoutHandlerMethod method = methodFor(first);
        return method != null && size < method.maxBatch() && method.payloads().containsKey(next.type());
    }

    /** Lowering {@code maxBatch} is the remedy for lock conflicts, so it must shorten the transactions too. */
    @Override
    public int eventsPerTransaction() {
        int longest =
                methods().stream().mapToInt(FanoutHandlerMethod::maxBatch).max().orElseThrow();
        return longest < FanoutHandlerMethod.DEFAULT_MAX_BATCH ? longest : Integer.MAX_VALUE;
    }

    @Override
    public List<Outcome> apply(List<Event> events) throws Exception {
        return isForList(events) ? handleAll(events, null) : super.apply(events);
    }

    @Override
    public List<Outcome> apply(List<Event> events, Connection tx) throws Exception {
        return isForList(events) ? handleAll(events, tx) : super.apply(events, tx);
    }

    private boolean isForList(List<Event> events) {
        FanoutHandlerMethod method = methodFor(events.get(0));
        return method != null && method.takesList();
    }

    private List<Outcome> handleAll(List<Event> events, @Nullable Connection tx) throws Exception {
        Target first = target(events.get(0));
        first.method()
                .handleAll(first.instance(), events, event -> target(event).method(), tx);
        if (tx instanceof Flushable buffered) {
            buffered.flush();
        }
        return Collections.nCopies(events.size(), Outcome.applied());
    }

    private Target target(Event event) {
        return Objects.requireNonNull(targets().get(event.type()));
    }
}
