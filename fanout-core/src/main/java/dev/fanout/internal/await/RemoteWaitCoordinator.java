// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.await;

import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.await.WaiterRegistry.Wait;
import dev.fanout.internal.store.Notifications;
import dev.fanout.internal.store.Notifications.Awaited;
import dev.fanout.internal.store.Platform;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;

/**
 * Implements waiting across processes. A waiter sends a request for a child that runs elsewhere. The owner responds
 * immediately, and again when the child has applied the awaited event. A response only prompts the waiter to query the
 * store. Without waiters, checkpoints cause no messages.
 * <p><b>No wake-up is missed.</b> The owner registers a watch before it responds, and the waiter queries after each
 * response. The query after the first response sees any checkpoint committed before the watch began; a later checkpoint
 * finds the watch and triggers another response. {@code docs/models/await.py} checks all interleavings. It finds a
 * missed wake-up if the owner responds before it watches, omits the first response, or checks for watches before it
 * commits.
 * <p><b>Timeouts cover the rest.</b> Messages are lost with connections, and owners change. The waiter therefore
 * queries and repeats its request every {@link #REQUEST_INTERVAL}, and a watch without a new request expires after {@link
 * #WATCH_TTL}.
 */
public final class RemoteWaitCoordinator {

    /** How often a waiter repeats its request. */
    public static final Duration REQUEST_INTERVAL = Duration.ofSeconds(1);

    /** Longer than the gap between two requests, even on a loaded machine. */
    static final Duration WATCH_TTL = REQUEST_INTERVAL.multipliedBy(3);

    private final WaiterRegistry waiterRegistry;
    private final Notifications wakes;
    private final Platform platform;
    private final Map<Awaited, Watch> watches = new HashMap<>();

    private record Watch(Wait begun, Platform.Timer end) {}

    public RemoteWaitCoordinator(WaiterRegistry waiterRegistry, Notifications wakes, Platform platform) {
        this.waiterRegistry = waiterRegistry;
        this.wakes = wakes;
        this.platform = platform;
    }

    /** Asks only the relays to end their linger. No node owns the partition that the message names, so none responds. */
    public void requestFlush(String child) {
        request(new Awaited(child, -1, 0, 0));
    }

    /** Sends a request to the owner of the awaited partition. It also ends the linger of the relays. */
    public void request(Awaited awaited) {
        sendAsync(() -> wakes.call(awaited));
    }

    /** Registers a watch for a remote waiter. Called on the partition's owner. */
    public synchronized void watch(Awaited awaited) {
        end(awaited);
        Wait begun = waiterRegistry.begin(awaited);
        CompletableFuture<Void> _ = begun.done().thenRun(() -> respond(awaited));
        watches.put(awaited, new Watch(begun, platform.schedule(WATCH_TTL, () -> end(awaited))));
        // MUST follow registering the watch: the query that this triggers finds events applied earlier.
        respond(awaited);
    }

    private synchronized void end(Awaited awaited) {
        Watch over = watches.remove(awaited);
        if (over != null) {
            over.end().cancel();
            waiterRegistry.end(over.begun());
        }
    }

    private void respond(Awaited awaited) {
        sendAsync(() -> wakes.answer(awaited));
    }

    /** Sends on another thread, because neither the store's listener thread nor a delivering worker may block. */
    private void sendAsync(Runnable message) {
        try {
            platform.execute(() -> quietly(message));
        } catch (RejectedExecutionException closed) {
            // The waiter polls again on its own.
        }
    }

    private static void quietly(Runnable message) {
        try {
            message.run();
        } catch (StoreUnavailableException down) {
            // The waiter polls again on its own.
        }
    }
}
