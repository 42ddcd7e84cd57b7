// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

/** An order-sensitive fingerprint of a run. Runs with the same seed have the same fingerprint. */
final class Trace {

    private static final long PRIME = 0x100000001b3L;

    private long hash = 0xcbf29ce484222325L;

    void add(long value) {
        hash = (hash ^ value) * PRIME;
        hash ^= hash >>> 29;
    }

    long hash() {
        return hash;
    }
}
