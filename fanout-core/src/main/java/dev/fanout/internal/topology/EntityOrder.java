// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.ChildSpec;
import dev.fanout.Filter;
import dev.fanout.spi.Layout;
import dev.fanout.spi.internal.engine.HandlerDeclarations;
import java.util.Set;
import java.util.stream.Stream;

/** How a child depends on the order across entities. */
public enum EntityOrder {
    NONE,
    /** The child is transactional, keeps that order, and can receive several entity types. */
    JOINS,
    /** The child declares a strict order, which a repartition has given up. */
    GIVEN_UP;

    /** Classifies a child. {@code ordered} says whether the partitions that it reads keep the order. */
    public static EntityOrder of(
            ChildSpec<?> child,
            Layout.Attachment attachment,
            boolean ordered,
            Layout layout,
            HandlerDeclarations handlers) {
        if (child.isStrictOrder()
                && (!ordered
                        || StrictOrderValidator.spreadStream(layout, attachment).isPresent())) {
            return GIVEN_UP;
        }
        if (!ordered || child.transactional() == null) {
            return NONE;
        }
        Set<String> types = handlers.handlers().stream()
                .filter(handler -> handler.name().equals(child.name())
                        && !handler.entityTypes().isEmpty())
                .map(HandlerDeclarations.Handler::entityTypes)
                .findFirst()
                .or(() -> layout.stream(UpstreamChain.rootStream(layout, attachment))
                        .map(Layout.Stream::entityTypes))
                .orElse(Set.of());
        Filter filter = child.filter();
        boolean hasOneType = types.size() == 1
                || (filter != null && !filter.isAnyType() && types.stream().anyMatch(type -> namesOnly(filter, type)));
        return hasOneType ? NONE : JOINS;
    }

    /** Only a name such as {@code order.placed} shows the entity type of an event type. */
    private static boolean namesOnly(Filter filter, String entityType) {
        return Stream.concat(filter.types().stream(), filter.prefixes().stream())
                .allMatch(name -> name.startsWith(entityType + "."));
    }
}
