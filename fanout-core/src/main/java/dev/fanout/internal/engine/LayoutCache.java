// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.Append;
import dev.fanout.FanoutException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.append.Routes;
import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.internal.runtime.SafeLogger;
import dev.fanout.internal.topology.EngineConfig;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Platform;
import dev.fanout.spi.Store;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * What an engine knows of streams and children: from its node, which sees it every second, or else read again when it is
 * older than that. Safe for use by many threads.
 *
 * @param <T> the transaction handle of the store
 */
final class LayoutCache<T> {

    private static final SafeLogger LOG = SafeLogger.of(LayoutCache.class);

    private static final long FRESH = TimeUnit.SECONDS.toNanos(1);

    /** How old routes may be where no node keeps them fresh. */
    private static final long NAMED = TimeUnit.SECONDS.toNanos(10);

    private final Store<T> store;
    private final EngineConfig<T> engineConfig;
    private final Platform platform;

    private volatile @Nullable Known known;
    private volatile @Nullable Routes routes;
    private volatile long routesAt;
    private volatile long refreshedAt;
    private final AtomicBoolean refreshing = new AtomicBoolean();
    private Set<String> deleted = Set.of();

    private record Known(Layout layout, long at) {}

    LayoutCache(Store<T> store, EngineConfig<T> engineConfig) {
        this.store = store;
        this.engineConfig = engineConfig;
        this.platform = store.platform();
    }

    /** Takes in what opening the store has found. */
    void opened(Layout layout) {
        routes = Routes.of(engineConfig.streams(), layout);
        routesAt = platform.nanoTime();
        refreshedAt = routesAt;
        known = new Known(layout, routesAt);
    }

    boolean isOpen() {
        return known != null;
    }

    /** Makes the next question read again. */
    void outdated() {
        Known now = known;
        if (now != null) {
            known = new Known(now.layout(), now.at() - FRESH);
        }
    }

    /** Makes the next question read the layout again, and the next append refresh the routes. */
    void invalidate() {
        outdated();
        routesAt = platform.nanoTime() - NAMED - 1;
        refreshedAt = routesAt;
    }

    /** The layout, empty before the store was opened. May ask the store. */
    Optional<Layout> now(@Nullable LocalNode<T> node) {
        return node != null
                ? Optional.of(node.layout())
                : Optional.ofNullable(known).map(this::fresh);
    }

    private Layout fresh(Known last) {
        long now = platform.nanoTime();
        if (now - last.at() < FRESH) {
            return last.layout();
        }
        Layout layout = store.leases().survey().layout();
        known = new Known(layout, now);
        return layout;
    }

    /**
     * Where events go, read through the application's transaction where the store is not open yet. A stream that is named may
     * have got a parent since, and takes no appends then: a node sees it within a second; a process that only appends asks
     * now and then in the append's own transaction, since it has no other that it may use. Appends by entity type trigger a read
     * in the background instead, which finds streams whose numbers a restore has changed.
     */
    Routes routes(T tx, @Nullable LocalNode<T> node, List<Append> batch) {
        Routes last = routes;
        if (last == null) {
            return Routes.of(engineConfig.streams(), through(tx));
        }
        if (node != null && !last.isOf(node.layout())) {
            last = anew(node.layout());
            routes = last;
        } else if (node == null && isOld() && namesStreams(batch)) {
            routesAt = platform.nanoTime();
            last = again(tx, last);
            refreshedAt = routesAt;
            routes = last;
        } else if (node == null) {
            refreshIfDue();
        }
        return last;
    }

    private boolean isOld() {
        return platform.nanoTime() - routesAt > NAMED;
    }

    private static boolean namesStreams(List<Append> batch) {
        return batch.stream().anyMatch(append -> !append.streams().isEmpty());
    }

    /** Where they can't be read, the append itself says why, or goes where it would have gone. */
    private Routes again(T tx, Routes last) {
        try {
            return anew(through(tx));
        } catch (FanoutException unknown) {
            return last;
        }
    }

    /** Starts a read of the layout on another thread, at most once per interval. The append does not wait for it. */
    private void refreshIfDue() {
        long now = platform.nanoTime();
        if (now - refreshedAt > NAMED && refreshing.compareAndSet(false, true)) {
            refreshedAt = now;
            CompletableFuture<Boolean> unused =
                    AsyncCalls.begin(platform, this::refresh).whenComplete((done, failure) -> refreshing.set(false));
        }
    }

    /** Keeps the routes while a declared stream is missing: after a restore, a node is about to register it again. */
    private boolean refresh() {
        Layout layout = store.leases().survey().layout();
        boolean complete = engineConfig.streams().stream()
                .allMatch(stream -> layout.stream(stream.name()).isPresent());
        if (complete) {
            routes = anew(layout);
        }
        return complete;
    }

    private Routes anew(Layout layout) {
        Routes now = Routes.again(engineConfig.streams(), layout);
        tell(now.deleted());
        return now;
    }

    private synchronized void tell(Set<String> now) {
        if (!now.isEmpty() && !now.equals(deleted)) {
            LOG.warn(
                    "streams={} are declared here and were deleted: what is appended to them is kept as history and reaches no"
                            + " child; take them out of the declarations",
                    now);
        }
        deleted = now;
    }

    private Layout through(T tx) {
        return store.appends()
                .layout(tx)
                .orElseThrow(() -> new StoreUnavailableException(
                        "the database was not there when fanout was built, and its schema has not been opened since;"
                                + " it is being tried again in the background",
                        null));
    }
}
