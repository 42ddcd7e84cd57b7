// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

/** Receives invariant violations. */
interface ViolationReporter {

    /**
     * Ends the run. Does not throw, because the caller may be inside an engine call, which would handle an exception as
     * an ordinary failure.
     */
    void violated(Invariant invariant, String observation);
}
