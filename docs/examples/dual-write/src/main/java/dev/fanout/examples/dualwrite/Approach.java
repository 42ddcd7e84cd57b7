// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

/**
 * A way to keep Redis equal to a table. All write an item's whole value, and the first four increment counters with
 * {@code INCRBY}.
 */
enum Approach {
    /** Writes to the stores after the commit. Its signal is the log line of a write that failed every attempt. */
    RETRIES("Dual writes, retries"),
    /** Also looks for missing keys, signals them and writes them. That finds only lost inserts. */
    SWEEP("Dual writes, sweep"),
    /** Adds an audit in shadow mode to the retries, without repair. Its findings are signals too. */
    SHADOW("Dual writes, shadow audit"),
    /** Sends the same commands from a projection. Its signal is a new failure or a lag in the status. */
    PLAIN("fanout, plain"),
    /** Uses {@code RedisSink} with {@code latestOnly}, and an audit without repair. Its findings are signals too. */
    GATED("fanout, self-gated, audit"),
    /** Shows what version checks achieve without an outbox. It writes absolute counts, and refuses older versions. */
    VERSIONED("Control: versioned dual writes");

    final String label;

    Approach(String label) {
        this.label = label;
    }

    boolean usesOutbox() {
        return this == PLAIN || this == GATED;
    }
}
