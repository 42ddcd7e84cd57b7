// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Notifications;
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.SharedPolls;
import dev.fanout.internal.store.Store;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.internal.ForwardingStore;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CountDownLatch;

/**
 * Wraps a store to inject faults: it can drop notifications and pause the relay between two statements. Thread-safe.
 *
 * @param <T> the transaction handle of the store
 */
public final class FaultyStore<T> extends ForwardingStore<T> {

    private final Store<T> store;
    private final Outbox outbox = new StoppableOutbox();
    private final Notifications wakes = new LossyNotifications();
    private volatile boolean losing;
    private volatile PausePoint pausePoint = PausePoint.open();

    /** One pause of the relay. */
    private record PausePoint(CountDownLatch reached, CountDownLatch release) {

        static PausePoint open() {
            return new PausePoint(new CountDownLatch(0), new CountDownLatch(0));
        }
    }

    private FaultyStore(Store<T> store) {
        super(store);
        this.store = store;
    }

    /**
     * Wraps a store.
     *
     * @param <T> the transaction handle of the store
     * @param store the delegate, which is closed with this store
     * @return a store with no faults enabled
     */
    public static <T> FaultyStore<T> around(Store<T> store) {
        return new FaultyStore<>(store);
    }

    /** Drops all subsequent append and publication notifications. */
    public void loseNotifications() {
        losing = true;
    }

    /** Resumes delivering notifications. Dropped notifications are not redelivered. */
    public void deliverNotifications() {
        losing = false;
    }

    /**
     * Pauses the relay before its next poll of the outbox. A publication in progress completes first.
     *
     * @return a latch that opens when the relay has paused
     */
    public CountDownLatch stopRelay() {
        PausePoint next = new PausePoint(new CountDownLatch(1), new CountDownLatch(1));
        pausePoint = next;
        return next.reached();
    }

    /** Resumes the relay. */
    public void releaseRelay() {
        pausePoint.release().countDown();
    }

    @Override
    public void resetProjection(Appends.Work<T, ?> reset) throws Exception {
        store.resetProjection(reset);
    }

    @Override
    public <E> Optional<E> extension(Class<E> type) {
        return type == SharedPolls.class
                ? store.extension(SharedPolls.class).map(polls -> type.cast(unlessPaused(polls)))
                : store.extension(type);
    }

    /** An idle relay reaches the pause only if it polls by itself. */
    private SharedPolls unlessPaused(SharedPolls polls) {
        return poll -> pausePoint.release().getCount() > 0 ? Duration.ZERO : polls.share(poll);
    }

    @Override
    public Appends<T> appends() {
        return store.appends();
    }

    @Override
    public Outbox outbox() {
        return outbox;
    }

    @Override
    public Cursors<T> cursors() {
        return store.cursors();
    }

    @Override
    public Notifications notifications() {
        return wakes;
    }

    @Override
    public void close() {
        releaseRelay();
        store.close();
    }

    /** Blocks before each poll while the relay is paused. */
    private final class StoppableOutbox implements Outbox {

        @Override
        public Publication publish(Request request) {
            PausePoint here = pausePoint;
            here.reached().countDown();
            try {
                here.release().await();
            } catch (InterruptedException closing) {
                Thread.currentThread().interrupt();
            }
            return store.outbox().publish(request);
        }

        @Override
        public void keep(Lease lease, int lane, Frontier frontier, Map<StreamPartition, Long> tails) {
            store.outbox().keep(lease, lane, frontier, tails);
        }

        @Override
        public Frontier frontier(int lane) {
            return store.outbox().frontier(lane);
        }

        @Override
        public long waiting(int lane) {
            return store.outbox().waiting(lane);
        }
    }

    /** Wraps each listener so that notifications can be dropped. */
    private final class LossyNotifications implements Notifications {

        @Override
        public void listen(Listener listener) {
            store.notifications().listen(new LossyListener(listener));
        }

        @Override
        public void stop() {
            store.notifications().stop();
        }

        @Override
        public void call(Awaited awaited) {
            store.notifications().call(awaited);
        }

        @Override
        public void answer(Awaited awaited) {
            store.notifications().answer(awaited);
        }

        @Override
        public boolean hold(int lane) {
            return store.notifications().hold(lane);
        }

        @Override
        public OptionalLong letGo(int lane) {
            return store.notifications().letGo(lane);
        }
    }

    /** Forwards notifications unless they are being dropped. */
    private final class LossyListener implements Notifications.Listener {

        private final Notifications.Listener listener;

        LossyListener(Notifications.Listener listener) {
            this.listener = listener;
        }

        @Override
        public void appended(int lane) {
            if (!losing) {
                listener.appended(lane);
            }
        }

        @Override
        public void appended(int lane, long transaction) {
            if (!losing) {
                listener.appended(lane, transaction);
            }
        }

        @Override
        public void published() {
            if (!losing) {
                listener.published();
            }
        }

        @Override
        public void published(Set<Integer> streams) {
            if (!losing) {
                listener.published(streams);
            }
        }

        @Override
        public void released() {
            listener.released();
        }

        @Override
        public void asked() {
            if (!losing) {
                listener.asked();
            }
        }

        @Override
        public void called(Notifications.Awaited awaited) {
            if (!losing) {
                listener.called(awaited);
            }
        }

        @Override
        public void answered(Notifications.Awaited awaited) {
            if (!losing) {
                listener.answered(awaited);
            }
        }

        @Override
        public void connected() {
            listener.connected();
        }

        @Override
        public void disconnected() {
            listener.disconnected();
        }
    }
}
