// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.Append;
import dev.fanout.FanoutException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.StreamSpec;
import dev.fanout.internal.append.AppendRoutingTable;
import dev.fanout.internal.append.OutdatedRoutes;
import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.EngineConfig;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Caches the layout of streams and children, and the append routes derived from it. A running node refreshes the layout
 * every second; without a node, the cache reloads a layout older than that. Thread-safe.
 */
final class LayoutCache<T> {

    private static final SanitizingLogger LOG = SanitizingLogger.of(LayoutCache.class);

    private static final long LAYOUT_MAX_AGE = TimeUnit.SECONDS.toNanos(1);

    /** Maximum age of the routes in a process without a node. */
    private static final long ROUTES_MAX_AGE = TimeUnit.SECONDS.toNanos(10);

    /** Maximum age of routes that follow the stored layout. Longer than the default interval between a node's surveys. */
    private static final long FOLLOWED_MAX_AGE = TimeUnit.MILLISECONDS.toNanos(1500);

    /** The time after which every process uses a new route. Includes half a second for a survey's response. */
    static final long ROUTE_PROPAGATION = FOLLOWED_MAX_AGE + TimeUnit.MILLISECONDS.toNanos(500);

    private final Storage<T> store;
    private final EngineConfig<T> engineConfig;
    private final Platform platform;
    private final OutdatedRoutes outdatedRoutes;

    private volatile @Nullable CachedLayout cached;
    private volatile @Nullable AppendRoutingTable routingTable;
    private volatile @Nullable CachedRoutes followed;
    private volatile long routesAt;
    private volatile long refreshedAt;
    private final AtomicBoolean refreshing = new AtomicBoolean();
    private Set<String> deleted = Set.of();

    private record CachedLayout(Layout layout, long at) {}

    private record CachedRoutes(AppendRoutingTable table, long at) {}

    LayoutCache(Storage<T> store, EngineConfig<T> engineConfig) {
        this.store = store;
        this.engineConfig = engineConfig;
        this.platform = store.platform();
        this.outdatedRoutes = new OutdatedRoutes(store, engineConfig.handlers().followedTypes());
    }

    /** Stores the layout that opening the store returned. */
    void opened(Layout layout) {
        AppendRoutingTable table = checkedRoutes(layout);
        routingTable = table;
        routesAt = platform.nanoTime();
        followed = new CachedRoutes(table, routesAt);
        refreshedAt = routesAt;
        cached = new CachedLayout(layout, routesAt);
        engineConfig.streams().forEach(spec -> logIfRepartitioned(spec, layout));
    }

    private static void logIfRepartitioned(StreamSpec spec, Layout layout) {
        int stored = layout.stream(spec.name()).orElseThrow().currentSet().size();
        if (stored != spec.partitions()) {
            LOG.info(
                    "stream={} was repartitioned to partitions={}, which overrides the declared {}",
                    spec.name(),
                    stored,
                    spec.partitions());
        }
    }

    boolean isOpen() {
        return cached != null;
    }

    /** Forces the next lookup to reload the layout. */
    void expire() {
        CachedLayout now = cached;
        if (now != null) {
            cached = new CachedLayout(now.layout(), now.at() - LAYOUT_MAX_AGE);
        }
    }

    /** Forces the next lookup to reload the layout, and the next append to refresh the routes. */
    void invalidate() {
        expire();
        followed = null;
        routesAt = platform.nanoTime() - ROUTES_MAX_AGE - 1;
        refreshedAt = routesAt;
    }

    /** Returns the layout, or empty before the store is open. May query the store. */
    Optional<Layout> current(@Nullable LocalNode<T> node) {
        return node != null
                ? Optional.of(node.layout())
                : Optional.ofNullable(cached).map(this::fresh);
    }

    private Layout fresh(CachedLayout last) {
        long now = platform.nanoTime();
        if (now - last.at() < LAYOUT_MAX_AGE) {
            return last.layout();
        }
        Layout layout = store.leases().survey().layout();
        cached = new CachedLayout(layout, now);
        return layout;
    }

    /**
     * Returns the routes, read through the application's transaction if the store is not open yet.
     * <p>A stream that an append names may have gained a parent, and then accepts no appends. A node detects this
     * within a second. A process that only appends checks periodically in the append's own transaction, the only one
     * that it may use. Appends by entity type trigger a background read instead, which finds streams that a restore has
     * renumbered.
     */
    AppendRoutingTable routingTable(T tx, @Nullable LocalNode<T> node, List<Append> batch) {
        AppendRoutingTable table = currentRoutes(tx, node, batch);
        outdatedRoutes.check(batch, table);
        return table;
    }

    OutdatedRoutes outdatedRoutes() {
        return outdatedRoutes;
    }

    private AppendRoutingTable currentRoutes(T tx, @Nullable LocalNode<T> node, List<Append> batch) {
        AppendRoutingTable last = routingTable;
        if (last == null) {
            return checkedRoutes(readLayout(tx));
        }
        if (!engineConfig.handlers().followedTypes().isEmpty()
                && (node == null || platform.nanoTime() - node.surveyedAt() > FOLLOWED_MAX_AGE)) {
            return followedRoutes(tx, last);
        }
        Layout surveyed = node == null ? null : node.layout();
        if (surveyed != null
                && surveyed.streams().isEmpty()
                && !engineConfig.streams().isEmpty()) {
            // The survey may have met a cleaner halfway. Its layout would route the events nowhere.
            return buildRoutes(readLayout(tx));
        }
        if (surveyed != null && !last.isBuiltFrom(surveyed)) {
            last = buildRoutes(surveyed);
            routingTable = last;
        } else if (node == null && isOld() && namesStreams(batch)) {
            routesAt = platform.nanoTime();
            last = reloadRoutes(tx, last);
            refreshedAt = routesAt;
            routingTable = last;
        } else if (node == null) {
            refreshIfDue();
        }
        return last;
    }

    private AppendRoutingTable checkedRoutes(Layout layout) {
        AppendRoutingTable declared = AppendRoutingTable.of(engineConfig.streams(), layout);
        return engineConfig.handlers().followedTypes().isEmpty() ? declared : buildRoutes(layout);
    }

    /** MUST NOT refresh in the background: the first append after an idle period would miss a new handler's stream. */
    private AppendRoutingTable followedRoutes(T tx, AppendRoutingTable last) {
        long now = platform.nanoTime();
        CachedRoutes routes = followed;
        if (routes == null || now - routes.at() > FOLLOWED_MAX_AGE) {
            routes = new CachedRoutes(
                    store.appends()
                            .layout(tx)
                            .filter(this::isComplete)
                            .map(this::buildRoutes)
                            .orElse(last),
                    now);
            followed = routes;
            routingTable = routes.table();
        }
        return routes.table();
    }

    private boolean isComplete(Layout layout) {
        return engineConfig.streams().stream()
                .allMatch(stream -> layout.stream(stream.name()).isPresent());
    }

    private boolean isOld() {
        return platform.nanoTime() - routesAt > ROUTES_MAX_AGE;
    }

    private static boolean namesStreams(List<Append> batch) {
        return batch.stream().anyMatch(append -> !append.streams().isEmpty());
    }

    /** Keeps the previous routes if the read fails. The append then reports the error itself, or uses those routes. */
    private AppendRoutingTable reloadRoutes(T tx, AppendRoutingTable last) {
        try {
            return buildRoutes(readLayout(tx));
        } catch (FanoutException unknown) {
            return last;
        }
    }

    /** Starts a read of the layout on another thread, at most once per interval. The append does not wait for it. */
    private void refreshIfDue() {
        long now = platform.nanoTime();
        if (now - refreshedAt > ROUTES_MAX_AGE && refreshing.compareAndSet(false, true)) {
            refreshedAt = now;
            CompletableFuture<Boolean> _ =
                    AsyncCalls.submit(platform, this::refresh).whenComplete((done, failure) -> refreshing.set(false));
        }
    }

    /** Keeps the routes while a declared stream is missing: after a restore, a node is about to register it again. */
    private boolean refresh() {
        Layout layout = store.leases().survey().layout();
        boolean complete = isComplete(layout);
        if (complete) {
            routingTable = buildRoutes(layout);
        }
        return complete;
    }

    private AppendRoutingTable buildRoutes(Layout layout) {
        AppendRoutingTable now = AppendRoutingTable.refresh(engineConfig.streams(), layout, engineConfig.handlers());
        warnDeleted(now.deleted());
        return now;
    }

    private synchronized void warnDeleted(Set<String> now) {
        if (!now.isEmpty() && !now.equals(deleted)) {
            LOG.warn(
                    "streams={} are declared here and were deleted: events appended to them are kept as history and reach no"
                            + " child; remove the streams from the declarations",
                    now);
        }
        deleted = now;
    }

    private Layout readLayout(T tx) {
        return store.appends()
                .layout(tx)
                .orElseThrow(() -> new StoreUnavailableException(
                        "the database was unreachable when fanout was built, or slow, and its schema has not been opened since;"
                                + " fanout retries in the background",
                        null));
    }
}
