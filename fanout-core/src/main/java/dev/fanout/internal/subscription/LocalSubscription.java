// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.subscription;

import dev.fanout.CodecException;
import dev.fanout.Event;
import dev.fanout.Filter;
import dev.fanout.Subscriber;
import dev.fanout.Subscriber.Gap;
import dev.fanout.Subscription;
import dev.fanout.internal.call.HandlerCall;
import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.topology.EngineConfig;
import dev.fanout.internal.upcast.Upcasters;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Calls one subscriber, in the turns that the {@link SubscriberDispatcher} gives it. */
final class LocalSubscription implements Subscription {

    private static final SanitizingLogger LOG = SanitizingLogger.of(LocalSubscription.class);

    /** After this time, a subscriber with a backlog lets the others run. */
    private static final long TURN_NANOS = Duration.ofMillis(1).toNanos();

    private final StreamFeed feed;
    private final Filter filter;
    private final Subscriber subscriber;
    private final EngineConfig<?> config;
    private final Platform platform;
    private final SubscriberDispatcher.Task task;
    private final SubscriberCursor cursor;
    private final Consumer<LocalSubscription> onStop;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private int failedGaps;

    // Guarded by the feed's monitor.
    private boolean stopped;
    private @Nullable Thread caller;

    private interface Call {
        void run() throws Exception;
    }

    /** What an application subscribes to. */
    record Request(
            Filter filter,
            @Nullable String tenant,
            @Nullable String token,
            Subscriber subscriber) {}

    LocalSubscription(
            StreamFeed feed,
            Request request,
            EngineConfig<?> config,
            Platform platform,
            SubscriberDispatcher dispatcher,
            Consumer<LocalSubscription> onStop) {
        this.feed = feed;
        this.filter = request.filter();
        this.subscriber = request.subscriber();
        this.config = config;
        this.platform = platform;
        this.onStop = onStop;
        this.task = dispatcher.register(this::runTurn);
        this.cursor = new SubscriberCursor(feed, platform, request.tenant(), request.token(), task::dispatch);
    }

    StreamFeed feed() {
        return feed;
    }

    SubscriberCursor cursor() {
        return cursor;
    }

    /** Returns whether the subscriber needs another turn at once. */
    private boolean runTurn() {
        long begun = platform.nanoTime();
        boolean more = deliverNext();
        while (more && platform.nanoTime() - begun < TURN_NANOS) {
            more = deliverNext();
        }
        return more;
    }

    private boolean deliverNext() {
        Gap gap;
        BufferedEvent event;
        Supplier<String> token;
        synchronized (feed) {
            if (stopped) {
                return false;
            }
            gap = cursor.takeGap();
            event = gap == null ? cursor.takeEvent() : null;
            if (gap == null && event == null) {
                return false;
            }
            token = cursor.inFlightToken();
            caller = Thread.currentThread();
        }
        try {
            if (gap != null) {
                return announce(gap, token.get()) || retryLater();
            }
            deliver(Objects.requireNonNull(event), token);
            return true;
        } finally {
            endCall();
        }
    }

    private void endCall() {
        synchronized (feed) {
            // A retry may have begun on another thread.
            if (Thread.currentThread().equals(caller)) {
                caller = null;
            }
            // Clears the flag, because the thread goes on to call other subscribers.
            Thread.interrupted();
            if (stopped && caller == null) {
                ended.complete(null);
            }
        }
    }

    private void deliver(BufferedEvent buffered, Supplier<String> token) {
        Event event = buffered.upcast();
        boolean accepted;
        try {
            accepted = accepts(buffered);
        } catch (CodecException notJson) {
            accepted = true;
            event = null;
        }
        if (!accepted) {
            acknowledge(null);
        } else if (event == null) {
            record("an event cannot be read, upcast or filtered");
            acknowledge(Gap.UNREADABLE_EVENT);
        } else {
            Event readable = event;
            String after = token.get();
            boolean succeeded = HandlerCall.run(
                    List.of(readable), () -> call("onEvent", () -> subscriber.onEvent(readable, after)));
            acknowledge(succeeded ? null : Gap.SUBSCRIBER_FAILED);
        }
    }

    /** Returns whether the subscriber wants an event, or might if it could be read. */
    private boolean accepts(BufferedEvent buffered) {
        Event stored = buffered.stored();
        Event upcast = buffered.upcast();
        if (stored == null || stored.erased()) {
            return true;
        }
        if (upcast == null) {
            return filter.passesType(config.upcasters().finalType(stored));
        }
        return filter.passes(upcast) || (Upcasters.isUnstampedTombstone(stored) && filter.passes(stored));
    }

    private boolean announce(Gap gap, String token) {
        if (!call("onGap", () -> subscriber.onGap(gap, token))) {
            return false;
        }
        failedGaps = 0;
        acknowledge(null);
        return true;
    }

    /** Returns whether the call succeeded. */
    private boolean call(String method, Call call) {
        task.callBegins();
        try {
            call.run();
            return true;
        } catch (Throwable failure) {
            failed(method, failure);
            return false;
        } finally {
            task.callEnded();
        }
    }

    private boolean retryLater() {
        Backoff backoff = new Backoff(platform, Duration.ofMillis(100), Duration.ofSeconds(5));
        try {
            platform.schedule(backoff.delay(++failedGaps), task::dispatch);
        } catch (RejectedExecutionException closed) {
            // The engine is closed.
        }
        return false;
    }

    private void acknowledge(@Nullable Gap follows) {
        synchronized (feed) {
            cursor.acknowledge(follows);
        }
    }

    private void failed(String method, Throwable failure) {
        if (record("a subscriber's " + method + " threw " + failure.getClass().getName())) {
            config.warnings()
                    .warn(
                            LOG,
                            "subscriber failures",
                            "stream={} a subscriber's {} failed",
                            feed.stream(),
                            method,
                            failure);
        }
    }

    /** Returns false if the subscription has ended, as it does when a subscriber finds its client gone. */
    private boolean record(String failure) {
        synchronized (feed) {
            cursor.failed(failure);
            return !stopped;
        }
    }

    @Override
    public String token() {
        synchronized (feed) {
            return cursor.token();
        }
    }

    @Override
    public Duration staleness() {
        synchronized (feed) {
            Duration reader = feed.staleness();
            Duration own = cursor.staleness();
            return own.compareTo(reader) > 0 ? own : reader;
        }
    }

    /** Prevents further calls. The future completes when the running call has returned. */
    CompletableFuture<Void> end() {
        synchronized (feed) {
            stopped = true;
            if (caller == null) {
                ended.complete(null);
            }
        }
        return ended;
    }

    @Override
    public boolean stop(Duration timeout) {
        long nanos = AsyncCalls.nanos(Objects.requireNonNull(timeout, "timeout"));
        config.beforeWait().run();
        var _ = end();
        onStop.accept(this);
        if (ended.isDone() || platform.isInside() || platform.await(ended, nanos)) {
            return ended.isDone();
        }
        synchronized (feed) {
            if (caller != null) {
                caller.interrupt();
            }
            return caller == null;
        }
    }
}
