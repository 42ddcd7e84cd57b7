// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.handler;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.internal.handler.CallGrouping;
import dev.fanout.spring.boot.internal.handlers.bean.BeanErasures;
import dev.fanout.spring.boot.internal.handlers.bean.FanoutHandlerMethod;
import dev.fanout.spring.boot.internal.handlers.bean.ManagerCheck;
import dev.fanout.spring.boot.internal.handlers.bean.NamedReset;
import java.io.Flushable;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Calls a handler with a method that takes a list. Overriding the batch methods changes how the engine calls, so no other handler may. */
final class ListHandlerProjection extends HandlerProjection implements CallGrouping {

    private final Map<String, FanoutHandlerMethod> byType = new HashMap<>();
    private final int longest;

    ListHandlerProjection(
            List<FanoutHandlerMethod> methods,
            @Nullable NamedReset reset,
            List<String> tables,
            BeanErasures erasures,
            ManagerCheck managers) {
        super(methods, reset, tables, erasures, managers);
        methods.forEach(method -> method.payloads().keySet().forEach(type -> byType.put(type, method)));
        this.longest =
                methods.stream().mapToInt(FanoutHandlerMethod::maxBatch).max().orElseThrow();
    }

    @Override
    public boolean mayJoin(Event first, int size, Event next) {
        FanoutHandlerMethod method = byType.get(first.type());
        return method != null && size < method.maxBatch() && method.payloads().containsKey(next.type());
    }

    /** Lowering {@code maxBatch} is the remedy for lock conflicts, so it must shorten the transactions too. */
    @Override
    public int eventsPerTransaction() {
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
        FanoutHandlerMethod method = byType.get(events.getFirst().type());
        return method != null && method.takesList();
    }

    private List<Outcome> handleAll(List<Event> events, @Nullable Connection tx) throws Exception {
        clearExpiredCaches();
        List<Event> taken = new ArrayList<>();
        List<Outcome> outcomes = new ArrayList<>();
        for (Event event : events) {
            if (reportsSkipped(event)) {
                outcomes.add(Outcome.skip("no @FanoutHandler method takes the erasure"));
            } else {
                outcomes.add(Outcome.applied());
                taken.add(event);
            }
        }
        if (!taken.isEmpty()) {
            call(taken, tx);
        }
        return outcomes;
    }

    private void call(List<Event> events, @Nullable Connection tx) throws Exception {
        Target first = target(events.getFirst());
        try {
            first.method()
                    .handleAll(first.instance(), events, event -> target(event).method(), tx);
        } catch (Exception failure) {
            AmbiguousTables.check(failure, first.declared().name(), tables());
            throw failure;
        }
        if (tx instanceof Flushable buffered) {
            buffered.flush();
        }
    }

    private Target target(Event event) {
        return Objects.requireNonNull(targets().get(event.type()));
    }
}
