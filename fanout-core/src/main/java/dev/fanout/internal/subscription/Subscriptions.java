// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.subscription;

import dev.fanout.ClosedException;
import dev.fanout.FanoutException;
import dev.fanout.Filter;
import dev.fanout.StartRefusedException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.Subscriber;
import dev.fanout.Subscription;
import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.internal.runtime.DatabaseOutageTracker;
import dev.fanout.internal.runtime.WorkerRunner;
import dev.fanout.internal.store.Log.Snapshot;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.subscription.LocalSubscription.Request;
import dev.fanout.internal.topology.EngineConfig;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Holds the subscriptions of one engine. A stream has a reader and a buffer from its first subscriber until its last
 * one ends. Thread-safe.
 *
 * <p>Lock order: this object, a {@link StreamFeed}, the {@link SubscriberDispatcher}.
 */
public final class Subscriptions {

    private final Storage<?> store;
    private final EngineConfig<?> config;
    private final Platform platform;
    private final DatabaseOutageTracker databaseOutageTracker;
    private final Runnable requireOpen;
    private final Runnable listen;
    private final SubscriberDispatcher dispatcher;
    private final Map<String, RunningFeed> feeds = new ConcurrentHashMap<>();
    private final Set<LocalSubscription> subscriptions = new HashSet<>();
    private final Set<Integer> publishedStreams = ConcurrentHashMap.newKeySet();
    private boolean closed;

    private record RunningFeed(
            StreamFeed feed,
            StreamReader reader,
            WorkerRunner reading,
            WorkerRunner reporting,
            SubscriptionProblemReporter reporter) {}

    /**
     * Creates the registry.
     *
     * @param requireOpen throws unless the store is open
     * @param listen starts listening for notifications, if the process does not yet
     */
    public Subscriptions(
            Storage<?> store,
            EngineConfig<?> config,
            DatabaseOutageTracker databaseOutageTracker,
            Runnable requireOpen,
            Runnable listen) {
        this.store = store;
        this.config = config;
        this.platform = store.platform();
        this.databaseOutageTracker = databaseOutageTracker;
        this.requireOpen = requireOpen;
        this.listen = listen;
        this.dispatcher = new SubscriberDispatcher(platform);
    }

    /** Starts a subscription. Queries the store only for a stream's first subscriber. */
    public Subscription subscribe(
            String stream, Filter filter, @Nullable String tenant, @Nullable String token, Subscriber subscriber) {
        checkFilter(stream, filter);
        String sanitized = token == null || token.isEmpty() ? null : ResumeTokens.sanitize(token);
        Request request = new Request(filter, tenant, sanitized, subscriber);
        synchronized (this) {
            RunningFeed running = feeds.get(stream);
            if (running != null) {
                return add(running.feed(), request);
            }
        }
        Snapshot initial = initialSnapshot(stream);
        synchronized (this) {
            if (closed) {
                throw new ClosedException(null);
            }
            RunningFeed running = feeds.computeIfAbsent(stream, name -> create(name, initial));
            Subscription subscription = add(running.feed(), request);
            running.reading().signal();
            running.reporting().signal();
            return subscription;
        }
    }

    private void checkFilter(String stream, Filter filter) {
        try {
            config.upcasters().checkFilter(stream, filter);
        } catch (StartRefusedException renamed) {
            throw new IllegalArgumentException(
                    String.valueOf(renamed.getMessage()).replaceFirst("^child", "a subscriber of stream"));
        }
    }

    /** Returns null if the database is unreachable. */
    private @Nullable Snapshot initialSnapshot(String stream) {
        Snapshot snapshot;
        try {
            snapshot = heads(stream);
        } catch (StoreUnavailableException down) {
            return null;
        }
        if (snapshot == null) {
            throw new IllegalArgumentException("there is no stream '" + FanoutException.oneLine(stream)
                    + "': declare it in this process, or first start one that does");
        }
        return snapshot;
    }

    private @Nullable Snapshot heads(String stream) {
        requireOpen.run();
        return store.log().heads(stream).orElse(null);
    }

    private RunningFeed create(String stream, @Nullable Snapshot initial) {
        StreamFeed feed = new StreamFeed(stream, config.settings(), platform);
        StreamReader reader = new StreamReader(feed, this::listenAndQuery, initial, store, config);
        SubscriptionProblemReporter reporter = new SubscriptionProblemReporter(feed, reader, store, config);
        WorkerRunner reading = new WorkerRunner(platform, reader, databaseOutageTracker);
        feed.onDemand(reading::signal);
        return new RunningFeed(
                feed, reader, reading, new WorkerRunner(platform, reporter, databaseOutageTracker), reporter);
    }

    private @Nullable Snapshot listenAndQuery(String stream) {
        Snapshot snapshot = heads(stream);
        listen.run();
        return snapshot;
    }

    private Subscription add(StreamFeed feed, Request request) {
        LocalSubscription subscription =
                new LocalSubscription(feed, request, config, platform, dispatcher, this::remove);
        subscriptions.add(subscription);
        feed.add(subscription.cursor());
        return subscription;
    }

    private synchronized void remove(LocalSubscription subscription) {
        if (subscriptions.remove(subscription) && !subscription.feed().remove(subscription.cursor())) {
            RunningFeed running = feeds.remove(subscription.feed().stream());
            if (running != null) {
                stop(running);
            }
        }
    }

    /** A report that cannot be removed expires. */
    private void stop(RunningFeed running) {
        CompletableFuture<Void> unusedReader = running.reading().stop();
        CompletableFuture<Void> unusedReporter = running.reporting().stop().thenRun(() -> {
            if (running.reporter().hasReported()) {
                CompletableFuture<Boolean> _ = AsyncCalls.run(platform, running.reporter()::finish);
            }
        });
    }

    /**
     * Wakes the readers of the streams that a publication wrote to. A number's first publication wakes all readers,
     * because a stream that was deleted and declared again since its reader's last query has a new number.
     */
    public void published(Set<Integer> streams) {
        boolean hasNewNumber = publishedStreams.addAll(streams);
        for (RunningFeed running : feeds.values()) {
            if (hasNewNumber || running.reader().mayBeAmong(streams)) {
                running.reading().signal();
            }
        }
    }

    /** Wakes all readers, as after an erasure, a restore, or a publication whose streams are unknown. */
    public void wake() {
        for (RunningFeed running : feeds.values()) {
            running.reading().signal();
        }
    }

    /** Ends every subscription without waiting. The future completes when the running calls have returned. */
    public synchronized CompletableFuture<Void> close() {
        closed = true;
        CompletableFuture<Void> calls = CompletableFuture.allOf(
                subscriptions.stream().map(LocalSubscription::end).toArray(CompletableFuture<?>[]::new));
        subscriptions.clear();
        feeds.values().forEach(this::stop);
        feeds.clear();
        return calls;
    }
}
