// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.internal.store.Notifications;
import dev.fanout.internal.store.PendingChanges;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryStore;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A node's listener with injected faults: notifications can be duplicated, delayed, or lost while reconnecting. */
final class UnreliableNotifications implements Notifications {

    private final SimulationContext context;
    private final VirtualProcess process;
    private final MemoryStore store;

    @Nullable
    private Listener listener;

    private boolean disconnected;
    private boolean disconnectHidden;

    UnreliableNotifications(SimulationContext context, VirtualProcess process, MemoryStore store) {
        this.context = context;
        this.process = process;
        this.store = store;
    }

    @Override
    public void listen(Listener newListener) {
        listener = newListener;
        Storage.of(store).notifications().listen(new UnreliableListener(newListener));
    }

    @Override
    public void stop() {
        listener = null;
        Storage.of(store).notifications().stop();
    }

    @Override
    public void call(Awaited awaited) {
        Storage.of(store).notifications().call(awaited);
    }

    @Override
    public void answer(Awaited awaited) {
        Storage.of(store).notifications().answer(awaited);
    }

    @Override
    public boolean hold(int lane) {
        return !disconnected && Storage.of(store).notifications().hold(lane);
    }

    @Override
    public OptionalLong letGo(int lane) {
        return disconnected
                ? OptionalLong.empty()
                : Storage.of(store).notifications().letGo(lane);
    }

    /** Drops the connection, reports the loss and reconnects after the given time. */
    void disconnectFor(Duration time) {
        Listener delegate = listener;
        if (delegate != null && !disconnected) {
            disconnected = true;
            // a paused process may run this after the reconnect; a real listener reports both in order
            process.execute(() -> {
                if (disconnected) {
                    delegate.disconnected();
                }
            });
            process.schedule(time, this::reconnect);
        }
    }

    private void reconnect() {
        disconnected = false;
        store.reconnect();
    }

    private final class UnreliableListener implements Listener, PendingChanges.Listener {
        private final Listener delegate;

        UnreliableListener(Listener delegate) {
            this.delegate = delegate;
        }

        private void deliver(Runnable notification) {
            if (disconnected) {
                return;
            }
            if (context.injects(Fault.REPEATED_WAKES, 0.2)) {
                process.schedule(context.randomDuration(Duration.ofMillis(500)), notification);
            }
            if (!context.injects(Fault.LOST_WAKES, 0.1)) {
                notification.run();
            }
        }

        @Override
        public void appended(int lane) {
            deliver(() -> delegate.appended(lane));
        }

        @Override
        public void appended(int lane, long transaction) {
            deliver(() -> delegate.appended(lane, transaction));
        }

        @Override
        public void published() {
            deliver(delegate::published);
        }

        @Override
        public void published(Set<Integer> streams) {
            deliver(() -> delegate.published(streams));
        }

        /** Arrives late during rebuilds, so that an owner still delivers after its attachment was replaced. */
        @Override
        public void released() {
            if (context.isInjectingFaults()
                    && context.model().current().stream().anyMatch(AttachmentModel::isBackfilled)
                    && context.random().nextInt(4) > 0) {
                process.schedule(context.randomDuration(Duration.ofSeconds(2)), () -> deliver(delegate::released));
            } else {
                deliver(delegate::released);
            }
        }

        @Override
        public void changesCommitted(String definition) {
            if (delegate instanceof PendingChanges.Listener documents) {
                deliver(() -> documents.changesCommitted(definition));
            }
        }

        @Override
        public void asked() {
            deliver(delegate::asked);
        }

        @Override
        public void called(Awaited awaited) {
            deliver(() -> delegate.called(awaited));
        }

        @Override
        public void answered(Awaited awaited) {
            deliver(() -> delegate.answered(awaited));
        }

        /**
         * Sometimes hides the disconnection. After a crash, a LISTEN connection can appear alive long after other
         * connections have been re-established.
         */
        @Override
        public void disconnected() {
            disconnectHidden = context.injects(Fault.CRASHES, 0.5);
            if (!disconnectHidden) {
                delegate.disconnected();
            }
        }

        @Override
        public void connected() {
            if (disconnectHidden) {
                disconnectHidden = false;
                process.schedule(context.randomDuration(Duration.ofSeconds(5)), delegate::connected);
            } else {
                delegate.connected();
            }
        }
    }
}
