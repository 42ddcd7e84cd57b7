// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.internal.await.ProbeLimiter;
import dev.fanout.internal.await.RemoteWaitCoordinator;
import dev.fanout.internal.await.TimeoutDiagnosis;
import dev.fanout.internal.await.WaiterRegistry;
import dev.fanout.internal.store.Notifications;
import dev.fanout.internal.store.Notifications.Awaited;
import dev.fanout.internal.store.PendingChanges;
import dev.fanout.internal.store.Storage;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Routes database notifications to the local node and to threads in {@code awaitApplied}. Starts listening on first
 * use: when a node starts, when a caller waits for a child that runs in another process, or when a stream gets a
 * subscriber.
 */
public final class NotificationRouter implements Notifications.Listener, PendingChanges.Listener {

    private final Storage<?> store;
    private final WaiterRegistry waiterRegistry = new WaiterRegistry();
    private final RemoteWaitCoordinator remoteWaitCoordinator;
    private final TimeoutDiagnosis timeoutDiagnosis;
    private final Map<String, ProbeLimiter> probeLimiters = new ConcurrentHashMap<>();
    private volatile @Nullable LocalNode<?> node;
    private volatile boolean connected;
    private volatile boolean lost;
    private volatile Runnable onPublished = () -> {};
    private volatile Consumer<Set<Integer>> onStreamsPublished = streams -> {};
    private boolean listening;

    NotificationRouter(Storage<?> store) {
        this.store = store;
        this.remoteWaitCoordinator = new RemoteWaitCoordinator(waiterRegistry, store.notifications(), store.platform());
        this.timeoutDiagnosis = new TimeoutDiagnosis(store);
    }

    /**
     * Sets what to run when another node may have published records, whether or not this process runs a node.
     *
     * @param anyStream runs if the streams are unknown
     * @param namedStreams receives the streams' numbers otherwise
     */
    void onPublished(Runnable anyStream, Consumer<Set<Integer>> namedStreams) {
        onPublished = anyStream;
        onStreamsPublished = namedStreams;
    }

    public WaiterRegistry waiterRegistry() {
        return waiterRegistry;
    }

    /**
     * Returns a child's limiter. Each child has its own, so that a hanging filter does not block probes for other
     * children.
     */
    public ProbeLimiter probeLimiter(String child) {
        return probeLimiters.computeIfAbsent(child, any -> new ProbeLimiter(store.platform()));
    }

    public RemoteWaitCoordinator remoteWaitCoordinator() {
        return remoteWaitCoordinator;
    }

    public TimeoutDiagnosis timeoutDiagnosis() {
        return timeoutDiagnosis;
    }

    /** Starts listening if necessary, and returns whether the LISTEN connection is up. */
    public boolean listen() {
        if (!connected) {
            begin();
        }
        return connected;
    }

    private synchronized void begin() {
        if (!listening) {
            listening = true;
            store.notifications().listen(this);
        }
    }

    /** Returns whether the LISTEN connection was lost or refused, and has not been established since. */
    boolean isLost() {
        return lost;
    }

    /** Starts routing notifications to a node. */
    synchronized void attach(LocalNode<?> running) {
        node = running;
        if (connected) {
            running.connected();
        }
        begin();
    }

    /** Stops routing notifications to the node. Waiting threads still get theirs. */
    synchronized void detach() {
        node = null;
    }

    /** Returns whether this process owns a child's partition. */
    public boolean runs(String child, int partition) {
        LocalNode<?> running = node;
        return running != null && running.runs(child, partition);
    }

    /** Ends the linger of this process's relays on the path to a child. Returns whether the path has no others. */
    public boolean flushLocalRelays(String child) {
        LocalNode<?> running = node;
        return running != null && running.flushRelays(child);
    }

    /** Ends the linger of all relays on the path to a child. */
    public void flushRelays(String child) {
        if (!flushLocalRelays(child)) {
            remoteWaitCoordinator.requestFlush(child);
        }
    }

    private void forward(Consumer<LocalNode<?>> what) {
        LocalNode<?> running = node;
        if (running != null) {
            what.accept(running);
        }
    }

    @Override
    public synchronized void connected() {
        connected = true;
        lost = false;
        forward(Notifications.Listener::connected);
        onPublished.run();
    }

    @Override
    public synchronized void disconnected() {
        connected = false;
        lost = true;
        forward(Notifications.Listener::disconnected);
    }

    @Override
    public void appended(int lane) {
        forward(receiver -> receiver.appended(lane));
    }

    @Override
    public void appended(int lane, long transaction) {
        forward(receiver -> receiver.appended(lane, transaction));
    }

    @Override
    public void published() {
        forward(Notifications.Listener::published);
        onPublished.run();
    }

    @Override
    public void published(Set<Integer> streams) {
        forward(receiver -> receiver.published(streams));
        onStreamsPublished.accept(streams);
    }

    @Override
    public void changesCommitted(String topic) {
        forward(receiver -> receiver.changesCommitted(topic));
    }

    @Override
    public void released() {
        forward(Notifications.Listener::released);
    }

    @Override
    public void asked() {
        forward(Notifications.Listener::asked);
    }

    @Override
    public void called(Awaited awaited) {
        flushLocalRelays(awaited.child());
        if (runs(awaited.child(), awaited.partition())) {
            remoteWaitCoordinator.watch(awaited);
        }
    }

    @Override
    public void answered(Awaited awaited) {
        waiterRegistry.answered(awaited);
    }
}
