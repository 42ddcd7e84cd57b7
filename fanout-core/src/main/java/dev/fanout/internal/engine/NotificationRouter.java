// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.internal.await.ProbeLimiter;
import dev.fanout.internal.await.RemoteWaits;
import dev.fanout.internal.await.WaiterRegistry;
import dev.fanout.spi.Platform;
import dev.fanout.spi.Store;
import dev.fanout.spi.Wakes;
import dev.fanout.spi.Wakes.Awaited;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What a process hears, from the first reason to listen to its end. A node is one, and is handed everything; another is somebody who
 * waits for a child that runs elsewhere: a process that only appends listens from then on, for answers alone.
 */
public final class NotificationRouter implements Wakes.Hearer {

    private final Wakes wakes;
    private final WaiterRegistry waiterRegistry = new WaiterRegistry();
    private final RemoteWaits remoteWaits;
    private final Platform platform;
    private final Map<String, ProbeLimiter> questions = new ConcurrentHashMap<>();
    private volatile @Nullable LocalNode<?> node;
    private volatile boolean connected;
    private volatile boolean lost;
    private boolean listening;

    NotificationRouter(Store<?> store) {
        this.wakes = store.wakes();
        this.platform = store.platform();
        this.remoteWaits = new RemoteWaits(waiterRegistry, wakes, platform);
    }

    /** Who waits here. */
    public WaiterRegistry waiterRegistry() {
        return waiterRegistry;
    }

    /** What is asked about a child: each has its own, for one whose filter hangs must not keep the others from being asked about. */
    public ProbeLimiter probeLimiter(String child) {
        return questions.computeIfAbsent(child, any -> new ProbeLimiter(platform));
    }

    /** The way to owners elsewhere. */
    public RemoteWaits remoteWaits() {
        return remoteWaits;
    }

    /** Begins to listen where that has not begun, and says whether anything is heard by now. */
    public boolean listen() {
        if (!connected) {
            begin();
        }
        return connected;
    }

    private synchronized void begin() {
        if (!listening) {
            listening = true;
            wakes.listen(this);
        }
    }

    /** Whether the connection was lost or refused, and has not been made since. */
    boolean isLost() {
        return lost;
    }

    /** Hands everything to a node from now on. */
    synchronized void handTo(LocalNode<?> running) {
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

    /** Whether a child's partition is this process's. */
    public boolean runs(String child, int partition) {
        LocalNode<?> running = node;
        return running != null && running.runs(child, partition);
    }

    private void tell(Consumer<Wakes.Hearer> what) {
        LocalNode<?> running = node;
        if (running != null) {
            what.accept(running);
        }
    }

    @Override
    public synchronized void connected() {
        connected = true;
        lost = false;
        tell(Wakes.Hearer::connected);
    }

    @Override
    public synchronized void disconnected() {
        connected = false;
        lost = true;
        tell(Wakes.Hearer::disconnected);
    }

    @Override
    public void appended(int lane) {
        tell(hearer -> hearer.appended(lane));
    }

    @Override
    public void published() {
        tell(Wakes.Hearer::published);
    }

    @Override
    public void released() {
        tell(Wakes.Hearer::released);
    }

    @Override
    public void asked() {
        tell(Wakes.Hearer::asked);
    }

    @Override
    public void called(Awaited awaited) {
        if (runs(awaited.child(), awaited.partition())) {
            remoteWaits.watch(awaited);
        }
    }

    @Override
    public void answered(Awaited awaited) {
        waiterRegistry.answered(awaited);
    }
}
