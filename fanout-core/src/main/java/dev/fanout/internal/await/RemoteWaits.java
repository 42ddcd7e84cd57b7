// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.await;

import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.await.WaiterRegistry.Wait;
import dev.fanout.spi.Platform;
import dev.fanout.spi.Wakes;
import dev.fanout.spi.Wakes.Awaited;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;

/**
 * Waits across processes. Who waits for a child that runs elsewhere calls; its owner answers at once, and again when the child has
 * applied what is waited for. An answer carries no truth, only that a look at the store is worth while. So nothing is said while
 * nobody waits, however many steps a cursor makes.
 *
 * <p><b>Why no wake is missed.</b> The owner watches first and answers the call then; who waits looks again after each answer. A
 * step that was committed before the watch began is seen by the look that the first answer brings; one that is committed later
 * finds the watch, and brings another. {@code docs/models/await.py} walks all interleavings, and finds who waits in vain when the
 * owner answers before it watches, does not answer the call, or looks for watches before it commits.
 *
 * <p><b>What is left to time.</b> Calls and answers get lost with connections, and owners change. So a call is repeated every
 * {@link #REPEATED}, with a look before it, and a watch that is not called for any more ends after {@link #KEPT}.
 */
public final class RemoteWaits {

    /** How often who still waits calls again. */
    public static final Duration REPEATED = Duration.ofSeconds(1);

    /** Longer than two calls are apart, on a machine that has other things to do. */
    static final Duration KEPT = REPEATED.multipliedBy(3);

    private final WaiterRegistry waiterRegistry;
    private final Wakes wakes;
    private final Platform platform;
    private final Map<Awaited, Watch> watches = new HashMap<>();

    private record Watch(Wait begun, Platform.Timer end) {}

    /**
     * Makes the calls of a process.
     *
     * @param waiterRegistry who waits here, and for whom this process watches
     * @param wakes what carries calls and answers
     * @param platform runs what may block
     */
    public RemoteWaits(WaiterRegistry waiterRegistry, Wakes wakes, Platform platform) {
        this.waiterRegistry = waiterRegistry;
        this.wakes = wakes;
        this.platform = platform;
    }

    /**
     * Calls the owner of what is waited for here.
     *
     * @param awaited what is waited for
     */
    public void call(Awaited awaited) {
        aside(() -> wakes.call(awaited));
    }

    /**
     * Watches for somebody who called, as the owner of the child's partition.
     *
     * @param awaited what is waited for
     */
    public synchronized void watch(Awaited awaited) {
        end(awaited);
        Wait begun = waiterRegistry.begin(awaited);
        CompletableFuture<Void> unused = begun.done().thenRun(() -> answer(awaited));
        watches.put(awaited, new Watch(begun, platform.schedule(KEPT, () -> end(awaited))));
        // MUST come after the watch has begun: what was applied before is found by the look that this brings
        answer(awaited);
    }

    private synchronized void end(Awaited awaited) {
        Watch over = watches.remove(awaited);
        if (over != null) {
            over.end().cancel();
            waiterRegistry.end(over.begun());
        }
    }

    private void answer(Awaited awaited) {
        aside(() -> wakes.answer(awaited));
    }

    /** On a thread that may block: a call is heard on the store's, and a step that has something to answer has more to do. */
    private void aside(Runnable message) {
        try {
            platform.execute(() -> quietly(message));
        } catch (RejectedExecutionException closed) {
            // whoever waits looks again by itself
        }
    }

    private static void quietly(Runnable message) {
        try {
            message.run();
        } catch (StoreUnavailableException down) {
            // whoever waits looks again by itself
        }
    }
}
