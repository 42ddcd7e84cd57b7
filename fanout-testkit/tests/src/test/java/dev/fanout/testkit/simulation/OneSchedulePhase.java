// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;

/** Runs only the {@link SchedulePhase} of a seed, on the engine that this class was loaded with. */
public final class OneSchedulePhase implements LongFunction<Optional<String>> {

    /** Returns the sentence of the first invariant that was violated. */
    @Override
    public Optional<String> apply(long seed) {
        List<String> violated = new ArrayList<>();
        var _ = new SchedulePhase(seed, (invariant, _) -> violated.add(invariant.sentence())).run();
        return violated.stream().findFirst();
    }
}
