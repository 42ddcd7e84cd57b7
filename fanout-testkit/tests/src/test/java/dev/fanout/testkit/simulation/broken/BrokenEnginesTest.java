// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation.broken;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A simulation that finds nothing proves nothing unless it finds what is there. */
@Tag("long")
class BrokenEnginesTest {

    private static final Logger LOG = LoggerFactory.getLogger(BrokenEnginesTest.class);
    private static final long SEEDS = 1_000;

    static Stream<BrokenEngine> withoutASafeguard() {
        return Stream.of(BrokenEngine.values()).filter(engine -> !engine.isRegression());
    }

    static Stream<BrokenEngine> regressions() {
        return Stream.of(BrokenEngine.values()).filter(BrokenEngine::isRegression);
    }

    @ParameterizedTest
    @MethodSource("withoutASafeguard")
    void each_broken_engine_is_caught_within_a_thousand_seeds(BrokenEngine engine) throws ReflectiveOperationException {
        assertThat(engine.seed()).as("the seed that is tried first").isBetween(0L, SEEDS - 1);
        assertCaught(engine);
    }

    @ParameterizedTest
    @MethodSource("regressions")
    void a_fault_that_was_found_is_found_again_without_its_mending(BrokenEngine engine)
            throws ReflectiveOperationException {
        assertCaught(engine);
    }

    private static void assertCaught(BrokenEngine engine) throws ReflectiveOperationException {
        LongFunction<Optional<String>> simulation = load(Recompiled.with(engine));
        assertThat(LongStream.concat(LongStream.of(engine.seed()), LongStream.range(0, SEEDS))
                        .anyMatch(seed -> isCaught(engine, simulation, seed)))
                .as("caught by seed %s or one of the first %s", engine.seed(), SEEDS)
                .isTrue();
    }

    private static boolean isCaught(BrokenEngine engine, LongFunction<Optional<String>> simulation, long seed) {
        Optional<String> broken = simulation.apply(seed);
        broken.ifPresent(invariant -> LOG.info("{}: caught by seed {}: {}", engine, seed, invariant));
        return broken.isPresent();
    }

    @SuppressWarnings("unchecked")
    private static LongFunction<Optional<String>> load(ClassLoader library) throws ReflectiveOperationException {
        return (LongFunction<Optional<String>>) library.loadClass(OneSeed.class.getName())
                .getDeclaredConstructor()
                .newInstance();
    }
}
