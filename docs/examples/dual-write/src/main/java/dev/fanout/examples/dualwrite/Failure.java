// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

/** The cause to which the oracle attributes a divergence. */
enum Failure {
    /** Eight writes commit while no store is reachable, and the process gets SIGKILL. A standby takes over at once. */
    KILL("Process killed"),
    /** Bursts of four concurrent writes go to a hot item, and a proxy delays each store write by 0 to 20 ms. */
    INVERSION("Order inversion"),
    /** The proxy loses the reply to 40 % of the increments, independently per store. Redis has executed them. */
    DROPPED_REPLY("Reply dropped"),
    /** The proxy loses all requests to a store, for 4 s in the full run. The stores' cuts overlap. */
    CUT("Network cut"),
    /** No injected fault explains the divergence. An overloaded machine causes these. */
    NONE("No injected fault");

    final String label;

    Failure(String label) {
        this.label = label;
    }
}
