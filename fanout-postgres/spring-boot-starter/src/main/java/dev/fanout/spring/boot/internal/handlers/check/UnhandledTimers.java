// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.check;

import dev.fanout.Append;
import dev.fanout.Upcaster;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.internal.append.EventMapping;
import dev.fanout.spring.boot.internal.handlers.HandlerDeclarer;
import dev.fanout.spring.boot.internal.handlers.HandlerRegistry;
import dev.fanout.spring.boot.internal.handlers.handler.HandlerDefinition;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.core.annotation.AnnotatedElementUtils;

/**
 * Warns about a scheduled append that contradicts its payload's {@link FanoutEvent}, and therefore misses the handlers of
 * that class. It examines each combination of class, event type and entity type once. It reads only declarations, because the caller
 * holds a connection, which may be the last of the pool. Thread-safe.
 */
public final class UnhandledTimers implements Consumer<Append> {

    private static final Logger LOG = LoggerFactory.getLogger(UnhandledTimers.class);

    private final ObjectProvider<HandlerDeclarer> declarers;
    private final ObjectProvider<Upcaster> upcasters;
    private final Set<List<?>> checked = ConcurrentHashMap.newKeySet();

    /** Creates the check. It obtains the beans only for an append that contradicts an annotation. */
    public UnhandledTimers(ObjectProvider<HandlerDeclarer> declarers, ObjectProvider<Upcaster> upcasters) {
        this.declarers = declarers;
        this.upcasters = upcasters;
    }

    @Override
    public void accept(Append append) {
        String entity = append.entity().type();
        for (Append.NewEvent event : append.events()) {
            Object value = event.payload().value();
            if (value == null || append.isHistoryOnly()) {
                continue;
            }
            Class<?> payload = value.getClass();
            FanoutEvent declared = AnnotatedElementUtils.findMergedAnnotation(payload, FanoutEvent.class);
            if (declared != null
                    && !(declared.type().equals(event.type())
                            && EventMapping.entityType(declared).equals(entity))
                    && checked.add(List.of(payload, event.type(), entity))
                    && upcasters.stream()
                            .noneMatch(one -> one.type().equals(event.type())
                                    && !one.targetType().equals(one.type()))) {
                declarers.forEach(declarer -> check(declarer, append, event.type(), payload, declared));
            }
        }
    }

    private void check(HandlerDeclarer declarer, Append append, String type, Class<?> payload, FanoutEvent declared) {
        HandlerRegistry registry = declarer.registry();
        boolean sameType = type.equals(declared.type());
        List<String> missed = handlers(registry, declared.type(), payload)
                .filter(handler -> !sameType || !declarer.mayReach(append, handler))
                .toList();
        if (!missed.isEmpty()
                && (sameType || receivers(registry, type, payload).noneMatch(one -> declarer.mayReach(append, one)))) {
            LOG.warn(
                    "{} is scheduled with the entity '{}' and the type '{}', but its @FanoutEvent has the entity '{}' and the type '{}', so the handlers {} will not receive it. Pass the object itself to EventAppender.schedule, and schedule the waiting timers again",
                    payload.getName(),
                    append.entity().type(),
                    type,
                    EventMapping.entityType(declared),
                    declared.type(),
                    missed);
        }
    }

    private static Stream<String> handlers(HandlerRegistry registry, String type, Class<?> payload) {
        return registry.handlers().stream()
                .filter(handler -> handler.methods().stream()
                        .map(method -> method.payloads().get(type))
                        .anyMatch(taken ->
                                taken != null && (taken.isAssignableFrom(payload) || payload.isAssignableFrom(taken))))
                .map(HandlerDefinition::name);
    }

    /** Lists the children that expect the class under a second event type. */
    private static Stream<String> receivers(HandlerRegistry registry, String type, Class<?> payload) {
        Stream<String> projections = registry.projections().stream()
                .filter(one -> one.projection().methods().expects(type, payload)
                        || (one.projection().methods().handlers().isEmpty()
                                && Stream.ofNullable(one.child().filter())
                                        .anyMatch(filter -> filter.types().contains(type))))
                .map(one -> one.child().name());
        Stream<String> queues = registry.consumers().stream()
                .filter(one -> one.methods().expects(type, payload))
                .map(one -> one.queue().name());
        return Stream.concat(handlers(registry, type, payload), Stream.concat(projections, queues));
    }
}
