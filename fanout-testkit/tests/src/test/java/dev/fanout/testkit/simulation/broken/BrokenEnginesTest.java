// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation.broken;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A simulation that finds nothing proves nothing unless it finds what is there. */
@Tag("long")
class BrokenEnginesTest {

    private static final Logger LOG = LoggerFactory.getLogger(BrokenEnginesTest.class);
    private static final long SEEDS = 1_000;

    /** How many are tried where the seed of a fault no longer meets it. */
    private static final long OTHERS = Long.getLong("fanout.seeds", 3_000);

    @ParameterizedTest
    @EnumSource
    void each_broken_engine_is_caught_within_a_thousand_seeds(BrokenEngine engine) throws ReflectiveOperationException {
        assertThat(engine.seed()).as("the seed that is tried first").isBetween(0L, SEEDS - 1);
        assertCaught(engine.change(), engine.seed(), LongStream.range(0, SEEDS));
    }

    @ParameterizedTest
    @EnumSource
    void a_fault_that_was_found_is_found_again_without_its_mending(MendedFault fault)
            throws ReflectiveOperationException {
        LongStream others = LongStream.iterate(0, seed -> seed + 1)
                .filter(fault::mayBeMetBy)
                .limit(OTHERS);
        assertCaught(fault.change(), fault.seed(), others);
    }

    /** Else a seed that fails for any other reason would count as a find. */
    @ParameterizedTest
    @EnumSource
    void and_its_seed_passes_with_the_mending(MendedFault fault) {
        assertThat(new OneSeed().apply(fault.seed())).isEmpty();
    }

    private static void assertCaught(Change change, long first, LongStream others) throws ReflectiveOperationException {
        LongFunction<Optional<String>> simulation = load(Recompiled.with(change));
        assertThat(LongStream.concat(LongStream.of(first), others).anyMatch(seed -> isCaught(change, simulation, seed)))
                .as("%s: caught by seed %s or another", change.sentence(), first)
                .isTrue();
    }

    private static boolean isCaught(Change change, LongFunction<Optional<String>> simulation, long seed) {
        Optional<String> broken = simulation.apply(seed);
        broken.ifPresent(invariant -> LOG.info("{}: caught by seed {}: {}", change.sentence(), seed, invariant));
        return broken.isPresent();
    }

    @SuppressWarnings("unchecked")
    private static LongFunction<Optional<String>> load(ClassLoader library) throws ReflectiveOperationException {
        return (LongFunction<Optional<String>>) library.loadClass(OneSeed.class.getName())
                .getDeclaredConstructor()
                .newInstance();
    }
}
