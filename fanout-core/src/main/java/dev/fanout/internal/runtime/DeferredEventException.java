// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import dev.fanout.FanoutException;
import dev.fanout.Outcome;
import java.time.Duration;

/** Thrown for an event that this process leaves to a process of another release. The partition waits, and asks again. */
public class DeferredEventException extends FanoutException {

    private static final long serialVersionUID = 1L;

    public DeferredEventException(String message) {
        super(message);
    }

    /** Returns the outcome that pauses the partition. */
    public Outcome outcome() {
        return Outcome.retry(Duration.ofMillis(500));
    }
}
