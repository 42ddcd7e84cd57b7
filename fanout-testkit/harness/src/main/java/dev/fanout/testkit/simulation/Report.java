// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import java.time.Duration;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;

/**
 * The result of a run that violated no invariant.
 *
 * @param options the options of the run
 * @param steps the number of tasks run; invariants are checked after each
 * @param published the number of records published
 * @param faults how often each fault occurred
 * @param time the elapsed virtual time
 * @param trace a fingerprint of the run, which is identical for identical seeds
 */
public record Report(
        Options options, long steps, long published, Map<Fault, Integer> faults, Duration time, long trace) {

    /** Copies the map. */
    public Report {
        Map<Fault, Integer> copy = new EnumMap<>(Fault.class);
        copy.putAll(faults);
        faults = Collections.unmodifiableMap(copy);
    }
}
