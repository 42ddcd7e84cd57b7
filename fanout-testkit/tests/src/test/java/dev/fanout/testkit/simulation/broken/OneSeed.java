// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation.broken;

import dev.fanout.testkit.simulation.BrokenInvariantError;
import dev.fanout.testkit.simulation.Simulation;
import java.util.Optional;
import java.util.function.LongFunction;

/** Runs one seed on whatever engine it was loaded with. */
public final class OneSeed implements LongFunction<Optional<String>> {

    /** Returns the invariant that was seen broken, if one was. */
    @Override
    public Optional<String> apply(long seed) {
        try {
            Simulation.seeded(seed).run();
            return Optional.empty();
        } catch (BrokenInvariantError found) {
            return Optional.of(found.invariant().sentence());
        }
    }
}
