// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import org.springframework.context.SmartLifecycle;

/** A lifecycle with a fixed phase. A subclass sets {@link #running} when it starts and stops. */
public abstract class PhasedLifecycle implements SmartLifecycle {

    protected volatile boolean running;

    private final int phase;

    protected PhasedLifecycle(int phase) {
        this.phase = phase;
    }

    @Override
    public final boolean isRunning() {
        return running;
    }

    @Override
    public final int getPhase() {
        return phase;
    }
}
