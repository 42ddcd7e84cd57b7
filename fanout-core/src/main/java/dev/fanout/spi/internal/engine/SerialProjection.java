// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi.internal.engine;

import dev.fanout.ChildSpec;

/** A transactional projection that can ask for one call at a time across all partitions and processes. */
public interface SerialProjection {

    boolean isSerial();

    /** Returns whether the child's projection asks for that. */
    static boolean isDeclaredBy(ChildSpec<?> child) {
        return child.transactional() instanceof SerialProjection projection && projection.isSerial();
    }
}
