// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.StoreUnavailableException;
import dev.fanout.spi.Cursors;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;

/** A node's simulated database connection. Each call can fail before or after taking effect, or stall the process. */
final class Connection {

    private final World world;
    private final VirtualProcess process;
    private final Deque<MemoryTransaction> open = new ArrayDeque<>();
    private long downUntil;

    Connection(World world, VirtualProcess process) {
        this.world = world;
        this.process = process;
    }

    /** Makes the database unreachable for the given time. */
    void breakFor(Duration time) {
        downUntil = world.now() + time.toNanos();
    }

    boolean isDown() {
        return process.isKilled() || (world.isFaulty() && world.now() < downUntil);
    }

    <R> R read(Supplier<R> call) {
        before();
        R result = call.get();
        requireUp();
        return result;
    }

    <R> R write(Supplier<R> call) {
        before();
        R result = call.get();
        after();
        return result;
    }

    void write(Runnable call) {
        before();
        call.run();
        after();
    }

    /** Runs a delivery in its transaction. */
    boolean deliver(Cursors<MemoryTransaction> cursors, String child, Cursors.Delivery<MemoryTransaction> delivery)
            throws Exception {
        before();
        boolean committed = cursors.advance(child, tx -> {
            open.push(tx);
            try {
                return delivery.in(tx);
            } finally {
                open.pop();
            }
        });
        after();
        return committed;
    }

    private void before() {
        stall();
        if (isDown() || !world.isUp()) {
            world.calledInVain(process);
        }
        requireUp();
        if (world.chance(Fault.OUTAGES, 0.003)) {
            throw lost("before the call");
        }
    }

    private void after() {
        if (world.chance(Fault.UNKNOWN_OUTCOMES, 0.005)) {
            throw lost("with the answer");
        }
        stall();
        requireUp();
    }

    /**
     * Occasionally stalls the process. MUST NOT stall while holding locks: a waiter would block the only thread
     * forever.
     */
    private void stall() {
        boolean locked = !open.isEmpty() && open.stream().anyMatch(tx -> tx.id().isPresent());
        if (!locked && world.chance(Fault.STALLS, 0.0015)) {
            process.standStill(world.upTo(world.options().lease().multipliedBy(2)));
        }
    }

    private void requireUp() {
        if (isDown()) {
            throw lost("in an outage");
        }
    }

    private StoreUnavailableException lost(String when) {
        world.model().disturbed();
        return new StoreUnavailableException("the simulated connection was lost " + when, null);
    }
}
