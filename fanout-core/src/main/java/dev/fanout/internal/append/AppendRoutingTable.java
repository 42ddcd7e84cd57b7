// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.append;

import dev.fanout.Append;
import dev.fanout.AppendRefusedException;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.internal.bridge.HandlerDeclarations;
import dev.fanout.internal.store.Appends.Route;
import dev.fanout.internal.store.DeclarationChanges;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.PartitionFunction;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The routing table for appends: maps entity types and stream names to the stored streams that this process declares.
 * Immutable.
 */
public final class AppendRoutingTable {

    private final Layout layout;
    private final Map<String, Layout.Stream> byName = new TreeMap<>();
    private final Map<String, String> parents = new TreeMap<>();
    private final Map<String, TargetStreams> byType = new HashMap<>();
    private final Set<String> deleted = new TreeSet<>();
    private final Map<String, List<Layout.Stream>> undeclared = new HashMap<>();
    private final Map<Integer, Set<String>> children;

    /** The streams that an append is routed to, and the names of those that this process declares. */
    public record TargetStreams(List<Layout.Stream> streams, Set<String> names) {

        private static final TargetStreams NOWHERE = of(List.of());

        private static TargetStreams of(List<Layout.Stream> streams) {
            return new TargetStreams(
                    List.copyOf(streams),
                    streams.stream().map(Layout.Stream::name).collect(Collectors.toUnmodifiableSet()));
        }

        /** Returns one route per stream for an entity's events. */
        public List<Route> routes(EntityRef entity) {
            if (streams.size() == 1) {
                return List.of(route(entity, streams.getFirst()));
            }
            return streams.stream().map(stream -> route(entity, stream)).toList();
        }
    }

    private AppendRoutingTable(Layout layout) {
        this.layout = layout;
        this.children = layout.attachments().stream()
                .collect(Collectors.groupingBy(
                        Layout.Attachment::stream,
                        Collectors.mapping(Layout.Attachment::declared, Collectors.toSet())));
    }

    /**
     * Builds the routes at startup.
     *
     * @throws StartRefusedException if a declared stream is not stored, or is stored with different settings
     */
    public static AppendRoutingTable of(List<StreamSpec> declared, Layout layout) {
        declared.forEach(spec -> checkStored(spec, layout));
        return refresh(declared, layout);
    }

    /**
     * Rebuilds the routes for a changed layout, without validation. An append to a stream that has since been deleted
     * still succeeds, and its events go only to the history. A stream that another process has recreated under the same
     * name is used with its stored partitions and lane.
     */
    public static AppendRoutingTable refresh(List<StreamSpec> declared, Layout layout) {
        AppendRoutingTable routingTable = new AppendRoutingTable(layout);
        declared.forEach(routingTable::add);
        declared.stream()
                .flatMap(spec -> spec.entityTypes().stream())
                .forEach(type ->
                        routingTable.byType.computeIfAbsent(type, key -> routingTable.streamsForType(key, declared)));
        for (Layout.Stream stream : layout.streams()) {
            if (!routingTable.byName.containsKey(stream.name()) && routingTable.children.containsKey(stream.no())) {
                stream.entityTypes().stream()
                        .filter(routingTable.byType::containsKey)
                        .forEach(type -> routingTable
                                .undeclared
                                .computeIfAbsent(type, any -> new ArrayList<>())
                                .add(stream));
            }
        }
        return routingTable;
    }

    /** Returns the streams with children that only other processes declare for an entity type that this one routes. */
    List<Layout.Stream> undeclaredCarriers(String entityType) {
        return undeclared.getOrDefault(entityType, List.of());
    }

    Set<String> children(Layout.Stream stream) {
        return children.getOrDefault(stream.no(), Set.of());
    }

    /** Builds the routes like {@link #refresh(List, Layout)}, and adds those that the handlers of other processes need. */
    public static AppendRoutingTable refresh(List<StreamSpec> declared, Layout layout, HandlerDeclarations handlers) {
        AppendRoutingTable table = refresh(declared, layout);
        for (String followed : handlers.followedTypes()) {
            table.byType.computeIfPresent(
                    followed,
                    (type, own) -> new TargetStreams(
                            Stream.concat(own.streams().stream(), handlers.routes().apply(type, layout).stream())
                                    .distinct()
                                    .sorted(Comparator.comparing(Layout.Stream::name))
                                    .toList(),
                            own.names()));
        }
        return table;
    }

    private void add(StreamSpec spec) {
        Optional<Layout.Stream> stored = layout.stream(spec.name());
        if (stored.isEmpty()) {
            deleted.add(spec.name());
            return;
        }
        byName.put(spec.name(), stored.get());
        layout.feeding(stored.get())
                .flatMap(link -> layout.stream(link.stream()))
                .ifPresent(parent -> parents.put(spec.name(), parent.name()));
    }

    /** Returns the names of declared streams that have been deleted. */
    public Set<String> deleted() {
        return Set.copyOf(deleted);
    }

    /**
     * Routes by this process's declarations. The stored types also include those that only other releases declare, and
     * a restore can lose some.
     */
    private TargetStreams streamsForType(String type, List<StreamSpec> declared) {
        Set<String> names = declared.stream()
                .filter(spec -> spec.entityTypes().contains(type))
                .map(StreamSpec::name)
                .collect(Collectors.toSet());
        return TargetStreams.of(byName.values().stream()
                .filter(stream -> names.contains(stream.name()) && !parents.containsKey(stream.name()))
                .toList());
    }

    /** Returns whether these routes were built from this layout instance. */
    @SuppressWarnings("ReferenceEquality") // Runs on every append. An equal, reloaded layout costs one refresh.
    public boolean isBuiltFrom(Layout now) {
        return layout == now;
    }

    /**
     * Returns the streams that an append is routed to: none if it is history-only or all its streams were deleted.
     *
     * @throws AppendRefusedException if the append names an undeclared stream, or matches no stream and is not
     *     history-only
     */
    public TargetStreams of(Append append) {
        TargetStreams targetStreams = append.streams().isEmpty() ? byEntityType(append) : named(append);
        if (append.isHistoryOnly() && !append.streams().isEmpty()) {
            throw new AppendRefusedException(append + " says historyOnly() and publish("
                    + String.join(", ", append.streams()) + "): its events go to streams or they don't; leave one out");
        }
        return append.isHistoryOnly() ? TargetStreams.NOWHERE : targetStreams;
    }

    /**
     * Maps stream numbers to names. Omits streams that this process does not declare, because it cannot await their
     * children.
     */
    public Set<String> names(Set<Integer> numbers) {
        return byName.values().stream()
                .filter(stream -> numbers.contains(stream.no()))
                .map(Layout.Stream::name)
                .collect(Collectors.toUnmodifiableSet());
    }

    private TargetStreams byEntityType(Append append) {
        String type = append.entity().type();
        TargetStreams targetStreams = byType.get(type);
        if (targetStreams == null && !append.isHistoryOnly()) {
            throw new AppendRefusedException("entity type '" + type + "' of " + append
                    + " is carried by no stream (entity types of the streams: " + new TreeSet<>(byType.keySet())
                    + "): declare it with entities(..), name streams with publish(..), or say historyOnly()");
        }
        return targetStreams == null ? TargetStreams.NOWHERE : targetStreams;
    }

    private TargetStreams named(Append append) {
        List<Layout.Stream> streams = new ArrayList<>();
        for (String name : new TreeSet<>(append.streams())) {
            Layout.Stream stream = byName.get(name);
            if (deleted.contains(name)) {
                continue;
            }
            if (stream == null) {
                throw new AppendRefusedException("stream '" + name + "' of " + append
                        + " is not declared; declared streams: " + byName.keySet());
            }
            String parent = parents.get(name);
            if (parent != null) {
                throw new AppendRefusedException("stream '" + name + "' of " + append + " is a child of stream '"
                        + parent + "' and takes no appends: publish to '" + parent + "', and its records follow");
            }
            streams.add(stream);
        }
        return TargetStreams.of(streams);
    }

    /** Returns the function that routes a parent stream's events to a child stream. */
    public static Function<Event, Route> to(Layout.Stream stream) {
        return event -> route(event.entity(), stream);
    }

    private static Route route(EntityRef entity, Layout.Stream stream) {
        return new Route(
                stream.lane(),
                stream.no(),
                PartitionFunction.partition(entity, stream),
                stream.isRepartitioned() ? stream.currentSet() : null);
    }

    private static void checkStored(StreamSpec spec, Layout layout) {
        Layout.Stream stored = layout.stream(spec.name())
                .orElseThrow(() -> StartRefusedException.of(
                        "stream '" + spec.name() + "' is not stored yet:",
                        "let one process that declares it reach the database with write access,"
                                + " or wait until a slow first start has finished in the background"));
        stored.checkPartitions(spec.partitions());
        if (stored.partitioner() != spec.partitioner()) {
            DeclarationChanges.checkStream(spec, stored, layout);
        }
        if (!stored.entityTypes().containsAll(spec.entityTypes())) {
            throw StartRefusedException.of(
                    "stream '" + spec.name() + "' is declared with entities "
                            + new TreeSet<>(spec.entityTypes()) + ", but only " + new TreeSet<>(stored.entityTypes())
                            + " are stored yet:",
                    "let one process that declares them reach the database with write access");
        }
    }
}
