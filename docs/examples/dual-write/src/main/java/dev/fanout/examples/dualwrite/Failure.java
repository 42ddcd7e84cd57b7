// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

/** The cause to which the oracle attributes a divergence. */
enum Failure {
    KILL("Process killed"),
    INVERSION("Order inversion"),
    DROPPED_REPLY("Reply dropped"),
    CUT("Network cut"),
    /** No injected fault explains the divergence. An overloaded machine causes these. */
    NONE("No injected fault");

    final String label;

    Failure(String label) {
        this.label = label;
    }
}
