// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.ChildSpec;
import dev.fanout.Filter;
import dev.fanout.StreamSpec;
import dev.fanout.internal.bridge.HandlerDeclarations;
import dev.fanout.internal.store.Layout;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** How a child depends on the order across entities. */
public enum EntityOrder {
    NONE,
    /** The child declares a join, or forwards events to one that declares a join or a strict order. */
    DECLARED,
    /** The child is transactional, keeps that order, and can receive several entity types. */
    JOINS,
    /** Likewise, but the declarations suggest one entity type. The events may still show another. */
    MAY_JOIN,
    /** The child would count as joining, but declares that it is not. Only its rebuilds keep the order across tenants. */
    WAIVED,
    /** The child declares a strict order or a join, whose order a repartition has given up. */
    GIVEN_UP;

    /** Returns whether a child's calls keep the order of its log, given the number of partitions that it reads. */
    public static boolean isOrdered(ChildSpec<?> child, Layout.Attachment attachment, int partitions, Layout layout) {
        boolean byTenant = layout.stream(attachment.stream())
                .filter(stream -> stream.partitioner() == StreamSpec.Partitioner.TENANT)
                .isPresent();
        return child.concurrency() == 1 && !child.isLatestOnly() && (byTenant || partitions == 1);
    }

    /** Classifies a child. {@code ordered} says whether its partitions keep the order, and {@code path} has its upstream filters. */
    public static EntityOrder of(
            ChildSpec<?> child,
            Layout.Attachment attachment,
            boolean ordered,
            UpstreamChain path,
            Layout layout,
            HandlerDeclarations handlers,
            Collection<? extends ChildSpec<?>> children) {
        if (StrictOrderValidator.optionOf(child) != null
                && (!ordered
                        || StrictOrderValidator.spreadStream(layout, attachment).isPresent())) {
            return GIVEN_UP;
        }
        if (ordered && child.target() != null && feedsDeclaredOrder(child.target(), layout, children)) {
            return DECLARED;
        }
        if (!ordered || child.transactional() == null) {
            return NONE;
        }
        Set<String> types = entityTypes(child, handlers)
                .or(() -> layout.stream(UpstreamChain.rootStream(layout, attachment))
                        .map(Layout.Stream::entityTypes))
                .orElse(Set.of());
        boolean hasOneType = hasOneType(
                types,
                Stream.concat(
                        Stream.ofNullable(child.filter()),
                        path.filters().stream().flatMap(one -> Stream.ofNullable(one.declarative()))));
        return child.declaredJoins()
                .map(joins -> joins ? DECLARED : hasOneType ? NONE : WAIVED)
                .orElse(hasOneType ? MAY_JOIN : JOINS);
    }

    /** Returns whether a child that declares no order would count as {@link #JOINS} on one partition of a stream, and needs that. */
    public static boolean infersJoin(ChildSpec<?> child, HandlerDeclarations handlers, Set<String> typesOfStream) {
        Set<String> types = entityTypes(child, handlers).orElse(typesOfStream);
        return child.transactional() != null
                && child.concurrency() == 1
                && !child.isLatestOnly()
                && child.declaredJoins().isEmpty()
                && !ProjectionCapabilities.keepsTotals(child)
                && types.size() > 1
                && !hasOneType(types, Stream.ofNullable(child.filter()));
    }

    /** Returns whether a child declares the order across entities, or is known to join. Several partitions would break that. */
    public static boolean needsOnePartition(ChildSpec<?> child, HandlerDeclarations handlers, Layout layout) {
        return StrictOrderValidator.optionOf(child) != null
                || layout.attachment(child.name())
                        .flatMap(attachment -> layout.stream(attachment.stream()))
                        .filter(stream -> infersJoin(child, handlers, stream.entityTypes()))
                        .isPresent();
    }

    private static Optional<Set<String>> entityTypes(ChildSpec<?> child, HandlerDeclarations handlers) {
        return handlers.handlers().stream()
                .filter(handler -> handler.name().equals(child.name())
                        && !handler.entityTypes().isEmpty())
                .map(HandlerDeclarations.Handler::entityTypes)
                .findFirst();
    }

    private static boolean hasOneType(Set<String> types, Stream<Filter> filters) {
        return types.size() == 1
                || filters.anyMatch(filter -> !filter.isAnyType()
                        && ((filter.types().size() == 1 && filter.prefixes().isEmpty())
                                || types.stream().anyMatch(type -> namesOnly(filter, type))));
    }

    /** Returns whether the child joins entities, given whether it has received several entity types. */
    public boolean joins(boolean hasSeveralTypes) {
        return this == DECLARED || this == JOINS || (this == MAY_JOIN && hasSeveralTypes);
    }

    private static boolean feedsDeclaredOrder(
            String target, Layout layout, Collection<? extends ChildSpec<?>> children) {
        return children.stream()
                .filter(child -> StrictOrderValidator.optionOf(child) != null)
                .flatMap(child -> layout.attachment(child.name()).stream())
                .anyMatch(child -> layout.stream(target)
                        .filter(stream -> layout.receivesFrom(child, stream))
                        .isPresent());
    }

    /** Only a name such as {@code order.placed} shows the entity type of an event type. */
    private static boolean namesOnly(Filter filter, String entityType) {
        return Stream.concat(filter.types().stream(), filter.prefixes().stream())
                .allMatch(name -> name.startsWith(entityType + "."));
    }
}
