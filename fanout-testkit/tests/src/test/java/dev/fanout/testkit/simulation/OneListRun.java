// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import java.util.Optional;
import java.util.function.LongFunction;

/** Runs a seed with list handlers, on the engine that this class was loaded with. */
public final class OneListRun implements LongFunction<Optional<String>> {

    /** Returns the sentence of the first invariant that was violated. */
    @Override
    public Optional<String> apply(long seed) {
        try {
            Simulation.seeded(seed).runWith(new ListCalls(seed));
            return Optional.empty();
        } catch (BrokenInvariantError found) {
            return Optional.of(found.invariant().sentence());
        }
    }
}
