// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.spi.Wakes;
import dev.fanout.testkit.memory.MemoryStore;
import java.time.Duration;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** A node's listener with injected faults: notifications can be duplicated, delayed, or lost while reconnecting. */
final class UnreliableWakes implements Wakes {

    private final World world;
    private final VirtualProcess process;
    private final MemoryStore store;

    @Nullable
    private Hearer hearer;

    private boolean broken;
    private boolean unnoticed;

    UnreliableWakes(World world, VirtualProcess process, MemoryStore store) {
        this.world = world;
        this.process = process;
        this.store = store;
    }

    @Override
    public void listen(Hearer newHearer) {
        hearer = newHearer;
        store.wakes().listen(new Distorted(newHearer));
    }

    @Override
    public void stop() {
        hearer = null;
        store.wakes().stop();
    }

    @Override
    public void call(Awaited awaited) {
        store.wakes().call(awaited);
    }

    @Override
    public void answer(Awaited awaited) {
        store.wakes().answer(awaited);
    }

    @Override
    public boolean hold(int lane) {
        return !broken && store.wakes().hold(lane);
    }

    @Override
    public OptionalLong letGo(int lane) {
        return broken ? OptionalLong.empty() : store.wakes().letGo(lane);
    }

    /** Drops the connection, reports the loss and reconnects after the given time. */
    void breakFor(Duration time) {
        Hearer to = hearer;
        if (to != null && !broken) {
            broken = true;
            // a paused process may run this after the reconnect; a real listener reports both in order
            process.execute(() -> {
                if (broken) {
                    to.disconnected();
                }
            });
            process.schedule(time, this::mend);
        }
    }

    private void mend() {
        broken = false;
        store.reconnect();
    }

    private final class Distorted implements Hearer {
        private final Hearer to;

        Distorted(Hearer to) {
            this.to = to;
        }

        private void tell(Runnable what) {
            if (broken) {
                return;
            }
            if (world.chance(Fault.REPEATED_WAKES, 0.2)) {
                process.schedule(world.upTo(Duration.ofMillis(500)), what);
            }
            if (!world.chance(Fault.LOST_WAKES, 0.1)) {
                what.run();
            }
        }

        @Override
        public void appended(int lane) {
            tell(() -> to.appended(lane));
        }

        @Override
        public void published() {
            tell(to::published);
        }

        @Override
        public void released() {
            tell(to::released);
        }

        @Override
        public void asked() {
            tell(to::asked);
        }

        @Override
        public void called(Awaited awaited) {
            tell(() -> to.called(awaited));
        }

        @Override
        public void answered(Awaited awaited) {
            tell(() -> to.answered(awaited));
        }

        /**
         * Sometimes hides the disconnection. After a crash, a LISTEN connection can appear alive long after other
         * connections have been re-established.
         */
        @Override
        public void disconnected() {
            unnoticed = world.chance(Fault.CRASHES, 0.5);
            if (!unnoticed) {
                to.disconnected();
            }
        }

        @Override
        public void connected() {
            if (unnoticed) {
                unnoticed = false;
                process.schedule(world.upTo(Duration.ofSeconds(5)), to::connected);
            } else {
                to.connected();
            }
        }
    }
}
