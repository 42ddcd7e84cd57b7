// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

/** A way to keep Redis equal to a table. */
enum Approach {
    RETRIES("Dual writes, retries"),
    SWEEP("Dual writes, sweep"),
    SHADOW("Dual writes, shadow audit"),
    PLAIN("fanout, plain"),
    GATED("fanout, self-gated, audit"),
    /** Shows what version checks achieve without an outbox. */
    VERSIONED("Control: versioned dual writes");

    final String label;

    Approach(String label) {
        this.label = label;
    }

    boolean usesOutbox() {
        return this == PLAIN || this == GATED;
    }
}
