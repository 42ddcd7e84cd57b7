// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.spi.Cursors.Advance;

/** The steps in which what a delivery settles is written. */
public interface Checkpointer {

    /** Looks up what the next step needs: it is made while a delivery holds a connection, and there may be no other. */
    void prepare();

    /** Makes the step that writes what is settled by now. */
    Advance next();

    /** Tells that this step is written. */
    void written(Advance step);
}
