// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

/** Receives invariant violations. */
interface Verdict {

    /**
     * Ends the run. Does not throw, because the caller may be inside an engine call, which would handle an exception as
     * an ordinary failure.
     */
    void broken(Invariant invariant, String seen);
}
