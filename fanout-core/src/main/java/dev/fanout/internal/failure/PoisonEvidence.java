// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.failure;

import dev.fanout.Outcome;
import dev.fanout.spi.LogRecord;

/** Tells poison events from an outage where no later success can, as at the end of a rebuild's history. */
@FunctionalInterface
public interface PoisonEvidence {

    /** Records a failure that is not transient and that no success has followed. Returns whether it points to the event. */
    boolean blames(LogRecord record, Outcome failure, int attempts);
}
