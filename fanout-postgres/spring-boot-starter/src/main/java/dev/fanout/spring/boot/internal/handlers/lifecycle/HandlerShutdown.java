// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.lifecycle;

import dev.fanout.spring.boot.internal.FanoutLifecycle;
import dev.fanout.spring.boot.internal.PhasedLifecycle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Waits for the running calls of consumers and subscribers. They stop one phase before the engine, and this bean waits one
 * phase after it, so that all share one timeout. The engine keeps delivering during those calls for most of that time.
 *
 * <p>This bean interrupts no consumer, because the context may start again, or the engine may belong to a parent. Destroying the
 * engine's bean does that, and gets only the rest of the timeout from {@link FanoutLifecycle}.
 */
public final class HandlerShutdown extends PhasedLifecycle {

    private final Duration timeout;
    private final List<Consumer<Duration>> waits = new ArrayList<>();
    private long begun;

    /**
     * Creates the lifecycle.
     *
     * @param timeout how long running calls may take, counted from the first handler's stop
     */
    public HandlerShutdown(Duration timeout) {
        super(FanoutLifecycle.PHASE - 1);
        this.timeout = timeout;
    }

    /** Registers the wait for a stopped handler. It receives the time that is left. */
    synchronized void awaitLater(Consumer<Duration> wait) {
        if (waits.isEmpty()) {
            begun = System.nanoTime();
        }
        waits.add(wait);
    }

    synchronized void awaitCalls() {
        waits.forEach(wait -> wait.accept(timeout.minusNanos(System.nanoTime() - begun)));
        waits.clear();
    }

    @Override
    public void start() {
        running = true;
    }

    @Override
    public void stop() {
        running = false;
        awaitCalls();
    }
}
