// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.ChildSpec.TransactionalHandler;
import dev.fanout.ChildSpec.TransactionalReset;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The handlers of {@link ChildSpec#on}, and the filter and projection that follow from them. Plain handlers are kept as
 * transactional ones that ignore their transaction.
 *
 * @param skipped receives each erasure that has no handler
 */
record TypedHandlers<T>(List<Route<?, T>> routes, @Nullable TransactionalReset<T> reset, Consumer<Event> skipped) {

    record Route<P, T>(EventType<P> type, TransactionalHandler<? super P, T> handler) {
        void call(Event event, T tx) throws Exception {
            handler.handle(Fanout.decodeForHandler(type, event), event, tx);
        }
    }

    TypedHandlers<T> with(Route<?, T> route) {
        return new TypedHandlers<>(
                Stream.concat(routes.stream(), Stream.of(route)).toList(), reset, skipped);
    }

    List<String> types() {
        return routes.stream().map(route -> route.type().name()).toList();
    }

    Filter filter(@Nullable Filter declared) {
        return new Filter(types(), List.of(), declared == null ? List.of() : declared.conditions());
    }

    void check(String child, @Nullable Filter declared, Codec codec) {
        String subject = "child '" + child + "' ";
        if (routes.isEmpty()) {
            throw StartRefusedException.of(subject + "has onReset(..), but no handler:", "add on(..)");
        }
        if (declared != null && !declared.isAnyType()) {
            throw StartRefusedException.of(
                    subject + "has a filter that names event types, but its handlers select them:",
                    "remove the filter, or start it with Filter.anyType()");
        }
        Set<String> seen = new HashSet<>();
        for (Route<?, T> route : routes) {
            EventType<?> type = route.type();
            if (!seen.add(type.name())) {
                throw StartRefusedException.of(
                        subject + "has two handlers of '" + type + "':", "merge them, or declare another child");
            }
            try {
                if (type.payloadClass() != Void.class) {
                    codec.checkDecodable(type.payloadClass());
                }
            } catch (CodecException failure) {
                throw new StartRefusedException(
                        subject + "cannot read '" + type + "': " + failure.getMessage(), failure);
            }
        }
    }

    /** Only warns, because an append can publish an entity of any type to a stream. */
    void checkDeletions(String child, StreamSpec stream) {
        for (Route<?, T> route : routes) {
            String entityType = route.type().entityType();
            if (entityType != null
                    && !stream.entityTypes().isEmpty()
                    && !stream.entityTypes().contains(entityType)) {
                LoggerFactory.getLogger(ChildSpec.class)
                        .warn(
                                "child '{}' handles deletionOf(\"{}\"), but stream '{}' has only the entity types {}, so the handler"
                                        + " may never be called. Pass the entity type, not an event type or a table's name",
                                child,
                                entityType,
                                stream.name(),
                                stream.entityTypes());
            }
        }
    }

    /** The engine allows a rebuild in place if the class overrides {@code reset}, so only a declared reset does. */
    TransactionalProjection<T> transactional() {
        TransactionalReset<T> action = reset;
        if (action == null) {
            return this::route;
        }
        return new TransactionalProjection<>() {
            @Override
            public Outcome apply(Event event, T tx) throws Exception {
                return route(event, tx);
            }

            @Override
            public void reset(T tx) throws Exception {
                action.reset(tx);
            }
        };
    }

    @SuppressWarnings("NullAway") // plain handlers ignore the transaction
    Projection plain() {
        if (reset == null) {
            return event -> route(event, null);
        }
        return new Projection() {
            @Override
            public Outcome apply(Event event) throws Exception {
                return route(event, null);
            }

            @Override
            public void reset() throws Exception {
                transactional().reset(null);
            }
        };
    }

    private Outcome route(Event event, T tx) throws Exception {
        for (Route<?, T> route : routes) {
            if (route.type().matches(event)) {
                route.call(event, tx);
                return Outcome.applied();
            }
        }
        if (event.erased()) {
            skipped.accept(event);
        }
        return Outcome.skip("no handler takes the type " + event.type());
    }
}
