// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.spi.Cursors.Advance;

/** Builds the checkpoints that store the results of a delivery. */
public interface CheckpointBuilder {

    /**
     * Loads what {@link #next} needs. That runs while the delivery holds a connection, and the pool may have no other.
     */
    void prepare();

    /** Builds a checkpoint of everything settled so far. */
    Advance next();

    /** Records that a checkpoint is committed. */
    void written(Advance checkpoint);
}
