// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.benchmarks.Ways.Address;

/** An implementation that the benchmark measures: fanout, hand-written JDBC, or another library. */
interface Contender {

    /** Returns the lower-case name that appears in the names of figures. */
    String key();

    /** Opens the implementation on a database, and creates its tables if they are missing. */
    Way on(Address address, int consumers);

    /** Opens the implementation with one consumer. */
    default Way on(Address address) {
        return on(address, 1);
    }

    /** Returns the size of a backlog. A contender reduces it if it would take minutes. */
    default int limit(int events, int consumers) {
        return events;
    }
}
