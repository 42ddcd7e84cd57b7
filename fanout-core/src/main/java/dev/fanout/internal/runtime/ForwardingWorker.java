// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import java.time.Duration;

/** A worker that adds work to the steps of another, and otherwise acts as that one. */
public abstract class ForwardingWorker implements Worker {

    protected final Worker delivery;

    protected ForwardingWorker(Worker delivery) {
        this.delivery = delivery;
    }

    @Override
    public Duration pause(Duration backoff) {
        return delivery.pause(backoff);
    }

    @Override
    public void finish() {
        delivery.finish();
    }

    @Override
    public String name() {
        return delivery.name();
    }
}
