// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

/**
 * Thrown when a simulation violates an invariant. The message gives the invariant, the observation, the options and the
 * command that reproduces the failure.
 */
public final class BrokenInvariantError extends AssertionError {

    private static final long serialVersionUID = 1;

    private final Invariant invariant;
    private final long seed;

    BrokenInvariantError(Invariant invariant, String observation, Options options, String when) {
        super(String.format(
                "seed %d breaks %s: %s%n  observed: %s%n  at: %s%n  options: %s%n  reproduce with: %s",
                options.seed(),
                invariant,
                invariant.sentence(),
                observation,
                when,
                options,
                Simulation.commandFor(options.seed())));
        this.invariant = invariant;
        this.seed = options.seed();
    }

    /**
     * Returns the violated invariant.
     *
     * @return the invariant
     */
    public Invariant invariant() {
        return invariant;
    }

    /**
     * Returns the seed that reproduces the failure.
     *
     * @return the seed
     */
    public long seed() {
        return seed;
    }
}
