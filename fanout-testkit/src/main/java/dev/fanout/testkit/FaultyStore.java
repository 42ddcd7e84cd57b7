// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.Store;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Lifecycle;
import dev.fanout.internal.store.Notifications;
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.internal.Parts;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CountDownLatch;

/**
 * Wraps a store to inject faults: it can drop notifications and pause the relay between two statements. Thread-safe.
 *
 * @param <T> the transaction handle of the store
 */
public final class FaultyStore<T> extends Store<T> {

    private final Storage<T> storage;
    private volatile boolean losing;
    private volatile PausePoint pausePoint = PausePoint.open();

    /** One pause of the relay. */
    private record PausePoint(CountDownLatch reached, CountDownLatch release) {

        static PausePoint open() {
            return new PausePoint(new CountDownLatch(0), new CountDownLatch(0));
        }
    }

    private FaultyStore(Storage<T> store) {
        Storage<T> faulty = Parts.intercept(store, Outbox.class, "publish", call -> {
            awaitRelease();
            return call.proceed();
        });
        // An idle relay reaches the pause only if it polls by itself.
        faulty = Parts.intercept(
                faulty,
                Leases.class,
                "share",
                call -> pausePoint.release().getCount() > 0 ? Duration.ZERO : call.proceed());
        faulty = Parts.intercept(faulty, Notifications.class, "listen", call -> {
            store.notifications().listen(new LossyListener(call.argument(0)));
            return null;
        });
        this.storage = Parts.intercept(faulty, Lifecycle.class, "close", call -> {
            releaseRelay();
            return call.proceed();
        });
    }

    /**
     * Wraps a store.
     *
     * @param <T> the transaction handle of the store
     * @param store the delegate, which is closed with this store
     * @return a store with no faults enabled
     */
    public static <T> FaultyStore<T> around(Store<T> store) {
        return new FaultyStore<>(Storage.of(store));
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

    /** @hidden */
    @Override
    @SuppressWarnings("InvalidBlockTag") // Javadoc knows @hidden
    protected Storage<T> storage() {
        return storage;
    }

    /** Blocks while the relay is paused. */
    private void awaitRelease() {
        PausePoint here = pausePoint;
        here.reached().countDown();
        try {
            here.release().await();
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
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
