// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.append;

import dev.fanout.Append;
import dev.fanout.Status.Problem;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.error.CauseChain;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.problem.RemedyText;
import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Lag;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StoredCauses;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Reports that this process routes an entity type past a newer stream that other processes declare for it, and that has children.
 * Thread-safe. It reports on another thread, once per stream, type and set of children, because an append never opens a connection.
 */
public final class OutdatedRoutes {

    private final Storage<?> store;
    private final Set<String> followedTypes;
    private final Set<String> published = ConcurrentHashMap.newKeySet();
    private final Set<List<Object>> reported = ConcurrentHashMap.newKeySet();

    /** The routes of {@code followedTypes} follow the stored layout, and are checked elsewhere. */
    public OutdatedRoutes(Storage<?> store, Set<String> followedTypes) {
        this.store = store;
        this.followedTypes = followedTypes;
    }

    /** Returns whether an entity type's events should reach all its streams. They need not if this process selects streams for them. */
    public boolean expectsAllStreams(String entityType) {
        return !published.contains(entityType) && !followedTypes.contains(entityType);
    }

    /** Checks a batch that is about to be appended. */
    public void check(List<Append> batch, AppendRoutingTable table) {
        for (Append append : batch) {
            String type = append.entity().type();
            if (!append.streams().isEmpty()) {
                published.add(type);
            } else if (!append.isHistoryOnly()) {
                for (Layout.Stream missed : table.undeclaredCarriers(type)) {
                    List<Layout.Stream> routes = table.of(append).streams();
                    // An older stream keeps its stored types, also after they have moved to this process's streams.
                    if (!followedTypes.contains(type)
                            && routes.stream().allMatch(route -> route.no() < missed.no())
                            && reported.add(List.of(missed.no(), type, table.children(missed)))) {
                        reportLater(missed, type, routes, table);
                    }
                }
            }
        }
    }

    private void reportLater(Layout.Stream missed, String type, List<Layout.Stream> routes, AppendRoutingTable table) {
        CompletableFuture<Boolean> _ = AsyncCalls.submit(store.platform(), () -> {
                    Map<Integer, List<Integer>> sources = Inclusions.sources(store);
                    if (Collections.disjoint(
                            Inclusions.roots(missed.no(), sources),
                            routes.stream().map(Layout.Stream::no).toList())) {
                        report(missed, type, routes);
                    }
                    return true;
                })
                .exceptionally(
                        failure -> CauseChain.of(failure).stream().anyMatch(StoreUnavailableException.class::isInstance)
                                && reported.remove(List.of(missed.no(), type, table.children(missed))));
    }

    /** Reports that a stream lacks events that went to others, unless an operator has accepted that for all its children. */
    public void report(Layout.Stream missed, String type, List<Layout.Stream> others) {
        Lag losses = store.lag();
        if (!losses.acceptsUnrouted(missed.no(), type) && !extendReport(losses, missed, type, others)) {
            store.lag().report(problem(store, missed, Set.of(type), names(others)), ProblemKind.UNTIL_RESOLVED);
        }
    }

    /**
     * Adds an entity type to a stream's only report, because resolving accepts just the types that the report names.
     *
     * @return false if the cause has no room for the type
     */
    private boolean extendReport(Lag losses, Layout.Stream missed, String type, List<Layout.Stream> others) {
        Set<String> types = new TreeSet<>(Set.of(type));
        Set<String> streams = new TreeSet<>(names(others));
        while (true) {
            if (!Causes.storable(lacks(missed, types)).equals(lacks(missed, types))) {
                return false;
            }
            List<String> stored = losses.reportUnrouted(problem(store, missed, types, List.copyOf(streams)), types);
            if (stored.contains(type) || !types.addAll(stored)) {
                return true;
            }
            Layout layout = store.leases().survey().layout();
            layout.streams().stream()
                    .filter(one ->
                            one.no() != missed.no() && layout.feeding(one).isEmpty())
                    .filter(one -> !Collections.disjoint(one.entityTypes(), stored))
                    .forEach(one -> streams.add(one.name()));
        }
    }

    private static List<String> names(List<Layout.Stream> streams) {
        return streams.stream().map(Layout.Stream::name).toList();
    }

    /** Returns the start of the cause. A stored format, see {@link StoredCauses#unroutedType}. */
    private static String lacks(Layout.Stream own, Set<String> entityTypes) {
        return "stream '" + own.name() + "' lacks events of the "
                + entityTypes.stream().map(StoredCauses::unroutedType).collect(Collectors.joining(" and the "));
    }

    private static Problem problem(Storage<?> store, Layout.Stream own, Set<String> entityTypes, List<String> others) {
        String stream = own.name();
        return ProblemKind.EVENTS_NOT_ROUTED.problem(
                stream,
                lacks(own, entityTypes),
                "To get them, " + RemedyText.including(store, own, others, "Rebuild its handlers")
                        + ". Then, or instead, run `fanout resolve events_not_routed " + stream + "`.");
    }
}
