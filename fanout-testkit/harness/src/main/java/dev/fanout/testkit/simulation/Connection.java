// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.Cursors;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;

/** A node's simulated database connection. Each call can fail before or after taking effect, or stall the process. */
final class Connection {

    private final SimulationContext context;
    private final VirtualProcess process;
    private final Deque<MemoryTransaction> open = new ArrayDeque<>();
    private long downUntil;

    Connection(SimulationContext context, VirtualProcess process) {
        this.context = context;
        this.process = process;
    }

    SimulationContext context() {
        return context;
    }

    /** Makes the database unreachable for the given time. */
    void disconnectFor(Duration time) {
        downUntil = context.now() + time.toNanos();
    }

    boolean isDown() {
        return process.isKilled() || (context.isInjectingFaults() && context.now() < downUntil);
    }

    <R> R read(Supplier<R> call) {
        beforeCall();
        R result = call.get();
        requireUp();
        return result;
    }

    <R> R write(Supplier<R> call) {
        beforeCall();
        R result = call.get();
        afterCall();
        return result;
    }

    void write(Runnable call) {
        beforeCall();
        call.run();
        afterCall();
    }

    /** Runs a delivery in its transaction. */
    boolean deliver(Cursors<MemoryTransaction> cursors, String child, Cursors.Delivery<MemoryTransaction> delivery)
            throws Exception {
        beforeCall();
        boolean committed = cursors.advance(child, tx -> {
            open.push(tx);
            try {
                return delivery.in(tx);
            } finally {
                open.pop();
            }
        });
        afterCall();
        return committed;
    }

    /** Notifies the workloads of a call that has taken effect. */
    void returned(String method) {
        context.workloads().forEach(workload -> workload.afterCall(method));
    }

    private void beforeCall() {
        stall();
        if (isDown() || !context.isDatabaseUp()) {
            context.calledWhileDown(process);
        }
        requireUp();
        if (context.injects(Fault.OUTAGES, 0.003)) {
            throw connectionLost("before the call");
        }
    }

    private void afterCall() {
        if (context.injects(Fault.UNKNOWN_OUTCOMES, 0.005)) {
            throw connectionLost("before the response arrived");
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
        if (!locked && context.injects(Fault.STALLS, 0.0015)) {
            process.stall(context.randomDuration(context.options().lease().multipliedBy(2)));
        }
    }

    private void requireUp() {
        if (isDown()) {
            throw connectionLost("during an outage");
        }
    }

    private StoreUnavailableException connectionLost(String when) {
        context.model().disturbed();
        return new StoreUnavailableException("the simulated connection was lost " + when, null);
    }
}
