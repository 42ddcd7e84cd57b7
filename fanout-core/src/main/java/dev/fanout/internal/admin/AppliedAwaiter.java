// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.ChildSpec;
import dev.fanout.ClosedException;
import dev.fanout.FanoutException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.append.PartitionFunction;
import dev.fanout.internal.await.AppliedProbe;
import dev.fanout.internal.await.RemoteWaits;
import dev.fanout.internal.await.WaiterRegistry.Wait;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.engine.NotificationRouter;
import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.internal.topology.DeliveryPath;
import dev.fanout.spi.Attachments.Stored;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Platform;
import dev.fanout.spi.Upstream;
import dev.fanout.spi.Wakes.Awaited;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Waits for a child to apply an event: told at once when the child runs in this process, and by its owner when it runs elsewhere
 * ({@link RemoteWaits}). Between two looks at the store it does nothing, unless nobody can tell it: then it looks ever more slowly. It asks
 * on the platform's threads, one question at a time: a store that is silent, or a pool that the caller itself has emptied, does not
 * make anyone wait longer than it said.
 *
 * @param <T> the transaction handle of the store
 */
public final class AppliedAwaiter<T> {

    /** So that a wait of no length is a question, and gets its answer. */
    private static final long FIRST_LOOK = TimeUnit.MILLISECONDS.toNanos(100);

    private static final long FIRST_PAUSE = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long LONGEST_PAUSE = TimeUnit.MILLISECONDS.toNanos(200);

    private final Engine<T> engine;
    private final NotificationRouter notificationRouter;
    private final Platform platform;

    public AppliedAwaiter(Engine<T> engine) {
        this.engine = engine;
        this.notificationRouter = engine.notificationRouter();
        this.platform = engine.store().platform();
    }

    /**
     * Waits for one child.
     *
     * @param child a declared child
     * @param appended what was appended
     * @param timeout how long at the most; an interrupt ends it early, as a time-out with the thread's flag set
     * @return what became of it
     */
    public Applied applied(String child, Appended appended, Duration timeout) {
        engine.checkNotClosed();
        return new Look(declared(child), appended).until(end(timeout));
    }

    /**
     * Waits for all declared children: they work at the same time, so that one after another is asked.
     *
     * @param appended what was appended
     * @param timeout how long at the most, for all together
     * @return what became of it, by child
     */
    public Map<String, Applied> applied(Appended appended, Duration timeout) {
        engine.checkNotClosed();
        long end = end(timeout);
        Map<String, Applied> applied = new LinkedHashMap<>();
        engine.childRegistry().all().forEach(child -> applied.put(child.name(), new Look(child, appended).until(end)));
        return Collections.unmodifiableMap(applied);
    }

    /**
     * Looks up a child.
     *
     * @param child its name
     * @return its declaration
     * @throws IllegalArgumentException if it is not declared
     */
    public ChildSpec<T> declared(String child) {
        return engine.childRegistry()
                .find(child)
                .orElseThrow(() -> new IllegalArgumentException("child '" + FanoutException.oneLine(child)
                        + "' is not declared; declared children: "
                        + engine.childRegistry().all().stream()
                                .map(ChildSpec::name)
                                .toList()));
    }

    private long end(Duration timeout) {
        return platform.nanoTime() + AsyncCalls.nanos(timeout);
    }

    private long left(long end) {
        return Math.max(0, end - platform.nanoTime());
    }

    /** A store that can't be reached says neither yes nor no, and may be back in time. */
    private static Optional<Applied> found(CompletableFuture<Optional<Applied>> answer) {
        try {
            return answer.getNow(Optional.empty());
        } catch (CompletionException failed) {
            if (failed.getCause() instanceof StoreUnavailableException) {
                return Optional.empty();
            }
            if (failed.getCause() instanceof RejectedExecutionException) {
                throw new ClosedException(failed);
            }
            throw failed.getCause() instanceof RuntimeException failure ? failure : failed;
        }
    }

    /** One question to the store, asked whenever there is reason to. */
    private final class Look implements Supplier<Optional<Applied>> {
        private final ChildSpec<T> child;

        /** Narrowed down to the event that is waited for, once that is known. */
        private volatile Appended appended;

        private @Nullable AppliedProbe appliedProbe;
        private long ladder = FIRST_PAUSE;
        private volatile long nextCall = platform.nanoTime();
        private volatile boolean isTold;

        Look(ChildSpec<T> child, Appended appended) {
            this.child = child;
            this.appended = appended;
        }

        /** Each round begins to wait before it looks: what comes behind the look ends the wait. */
        Applied until(long end) {
            long patience = end + FIRST_LOOK;
            while (true) {
                Wait wait = notificationRouter.waiterRegistry().begin(child.name(), appended);
                try {
                    Optional<Applied> known = look(wait, patience);
                    if (known.isEmpty() && left(end) > 0 && wait.version() == appended.version()) {
                        platform.await(wait.done(), Math.min(pause(), left(end)));
                        known = wait.done().getNow(Optional.empty());
                    }
                    if (known.isPresent()
                            || left(end) <= 0
                            || Thread.currentThread().isInterrupted()) {
                        return known.orElse(Applied.TIMED_OUT);
                    }
                } finally {
                    notificationRouter.waiterRegistry().end(wait);
                }
                patience = end;
            }
        }

        private Optional<Applied> look(Wait wait, long patience) {
            CompletableFuture<Optional<Applied>> answer =
                    notificationRouter.probeLimiter(child.name()).ask(this);
            try {
                platform.await(CompletableFuture.anyOf(answer, wait.done()), left(patience));
                Optional<Applied> told = wait.done().getNow(Optional.empty());
                if (told.isEmpty()) {
                    platform.await(answer, left(patience));
                }
                return told.or(() -> found(answer));
            } finally {
                answer.cancel(false);
            }
        }

        private long pause() {
            if (isTold) {
                return left(nextCall);
            }
            long pause = ladder;
            ladder = Math.min(2 * pause, LONGEST_PAUSE);
            return pause;
        }

        @Override
        public Optional<Applied> get() {
            // MUST be before anything that can fail: who can't ask would go on at once, again and again, for as long as
            // that lasts
            isTold = false;
            return engine.layout().flatMap(this::ask);
        }

        private Optional<Applied> ask(Layout layout) {
            AppliedProbe known = appliedProbe;
            if (known == null) {
                DeliveryPath deliveryPath =
                        DeliveryPath.to(child, engine.engineConfig(), engine.childRegistry(), layout);
                if (!mayCome(deliveryPath, layout)) {
                    return Optional.of(Applied.FILTERED);
                }
                known = new AppliedProbe(
                        engine.store(),
                        deliveryPath,
                        appended,
                        engine.engineConfig().settings().handlerTimeout());
                appliedProbe = known;
            }
            Optional<Applied> answer = known.ask(layout);
            appended = new Appended(appended.entity(), List.of(known.awaited()), appended.streams(), false);
            if (answer.isEmpty()) {
                isTold = awaited(layout).filter(this::callsOwner).isPresent();
            }
            return answer;
        }

        /** Where the way ends early, it may go on by a child that only other processes know and that is detached just now. */
        private boolean mayCome(DeliveryPath deliveryPath, Layout layout) {
            return appended.streams().contains(deliveryPath.root())
                    || beyond(deliveryPath, layout).anyMatch(appended.streams()::contains);
        }

        private Stream<String> beyond(DeliveryPath deliveryPath, Layout layout) {
            int end = layout.stream(deliveryPath.root()).map(Layout.Stream::no).orElse(-1);
            List<Stored> all = engine.store().attachments().all();
            return all.stream()
                    .map(Stored::attachment)
                    .filter(one -> one.target().orElse(-1) == end)
                    .flatMap(one -> Upstream.roots(one, all).stream())
                    .flatMap(root -> layout.stream(root).stream())
                    .map(Layout.Stream::name);
        }

        private Optional<Awaited> awaited(Layout layout) {
            return layout.attachment(child.name())
                    .flatMap(attachment -> layout.stream(attachment.stream()))
                    .map(stream -> new Awaited(
                            child.name(),
                            PartitionFunction.partition(appended.entity(), stream),
                            PartitionFunction.hash(appended.entity()),
                            appended.version()));
        }

        /** Returns whether somebody will tell: this process itself, or an owner that has been called. */
        private boolean callsOwner(Awaited awaited) {
            boolean isHere = notificationRouter.runs(awaited.child(), awaited.partition());
            boolean hears = isHere || notificationRouter.listen();
            if (hears && left(nextCall) <= 0) {
                nextCall = platform.nanoTime() + RemoteWaits.REPEATED.toNanos();
                if (!isHere) {
                    notificationRouter.remoteWaits().call(awaited);
                }
            }
            return hears;
        }
    }
}
