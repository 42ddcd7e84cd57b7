// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.append;

import dev.fanout.Append;
import dev.fanout.Status.Problem;
import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Store;
import dev.fanout.spi.internal.Inclusions;
import dev.fanout.spi.internal.ProblemKind;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Reports that this process routes an entity type past a stream that other processes declare for it, and that has children.
 * Thread-safe. It reports on another thread, once per stream and type, because an append never opens a connection.
 */
public final class OutdatedRoutes {

    private final Store<?> store;
    private final Set<String> followedTypes;
    private final Set<String> published = ConcurrentHashMap.newKeySet();
    private final Set<List<Object>> reported = ConcurrentHashMap.newKeySet();

    /** The routes of {@code followedTypes} follow the stored layout, and are checked elsewhere. */
    public OutdatedRoutes(Store<?> store, Set<String> followedTypes) {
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
                    if (!followedTypes.contains(type) && reported.add(List.of(missed.no(), type))) {
                        report(missed, type, table.of(append).streams());
                    }
                }
            }
        }
    }

    private void report(Layout.Stream missed, String type, List<Layout.Stream> routes) {
        CompletableFuture<Boolean> unused = AsyncCalls.submit(store.platform(), () -> {
                    Map<Integer, List<Integer>> sources = Inclusions.sources(store);
                    if (Collections.disjoint(
                            Inclusions.roots(missed.no(), sources),
                            routes.stream().map(Layout.Stream::no).toList())) {
                        store.distances().report(problem(missed.name(), type), ProblemKind.UNTIL_RESOLVED);
                    }
                    return true;
                })
                .exceptionally(failure -> reported.remove(List.of(missed.no(), type)));
    }

    public static Problem problem(String stream, String entityType) {
        return ProblemKind.EVENTS_NOT_ROUTED.problem(
                stream,
                "stream '" + stream + "' has missed events of the entity type '" + entityType + "', which a process"
                        + " without that declaration appended only to other streams. A rebuild does not replay them",
                "Declare the stream with including(..) those streams, and rebuild its children. If it should not get the"
                        + " events, append them with publish(..). Then run `fanout resolve events_not_routed " + stream
                        + "`.");
    }
}
