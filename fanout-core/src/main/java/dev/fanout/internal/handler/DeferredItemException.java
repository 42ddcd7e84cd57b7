// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.handler;

import dev.fanout.Outcome;
import java.time.Duration;

/** Leaves an item to a process of another release. Unlike the handler's own deferral, it says nothing about the item's instance. */
public final class DeferredItemException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final Duration delay;

    public DeferredItemException(Duration delay) {
        super("the item is left to another release", null, false, false);
        this.delay = delay;
    }

    public Outcome outcome() {
        return Outcome.retry(delay);
    }
}
