// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.ChildSpec.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;

/** Runs only the {@link SlowHandlerPhase} of a seed, if it has one, on the engine that this class was loaded with. */
public final class OneSlowHandlerPhase implements LongFunction<Optional<String>> {

    /** Returns whether the seed has a phase in which a second node can take over from transactions of one event. */
    public static boolean canTakeOverGateCommits(long seed) {
        SlowHandlerSetup setup = SlowHandlerSetup.drawn(SlowHandlerPhase.randomOf(seed));
        return SlowHandlerPhase.isSelected(seed)
                && setup.kind() == Kind.TRANSACTIONAL
                && setup.concurrency() > 1
                && setup.nodes() > 1;
    }

    /** Returns the sentence of the first invariant that was violated. */
    @Override
    public Optional<String> apply(long seed) {
        List<String> violated = new ArrayList<>();
        SlowHandlerPhase.runIfSelected(
                seed, (invariant, observation) -> violated.add(invariant.sentence()), new Trace());
        return violated.stream().findFirst();
    }
}
