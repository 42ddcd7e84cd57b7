// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation.broken;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.util.Optional;
import java.util.Properties;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that the simulator detects an engine that breaks a central invariant. {@code -Dfanout.mutant=NAME} runs one.
 *
 * <p>{@value #STORED_SEEDS} has a seed that detects each mutant. A change of the engine can change what a seed draws. The
 * test then searches, which can take minutes, and logs the line to store.
 */
class BrokenEnginesTest {

    private static final Logger LOG = LoggerFactory.getLogger(BrokenEnginesTest.class);

    /** The search tries this many seeds that use the mutated feature, and stops at the first that detects the mutant. */
    private static final long SEEDS = 500;

    private static final String STORED_SEEDS = "detecting-seeds.properties";

    @Test
    void each_mutant_has_a_stored_seed() throws IOException {
        assertThat(storedSeeds().stringPropertyNames())
                .containsExactlyInAnyOrderElementsOf(
                        Stream.of(BrokenEngine.values()).map(Enum::name).toList());
    }

    @ParameterizedTest
    @EnumSource
    void the_mutated_text_occurs_exactly_once_in_its_class(BrokenEngine engine) throws IOException {
        Change change = engine.change();
        String source = Files.readString(Recompiled.sourceOf(change.source()));

        assertThat(source)
                .withFailMessage(
                        "%s must contain \"%s\" exactly once; update BrokenEngine.%s",
                        change.source(), change.line(), engine)
                .containsOnlyOnce(change.line());
    }

    @Tag("long")
    @ParameterizedTest
    @EnumSource
    void the_simulator_detects_the_mutant(BrokenEngine engine) throws ReflectiveOperationException, IOException {
        assumeTrue(engine.name().matches(System.getProperty("fanout.mutant", ".*")));
        Change change = engine.change();
        Class<?> run = engine.phase();
        LongFunction<Optional<String>> mutant = load(Recompiled.with(change), run);

        long stored = Long.parseLong(storedSeeds().getProperty(engine.name(), "0"));
        LongStream search = LongStream.range(0, 1_000 * SEEDS)
                .filter(candidate -> !engine.isUnusedBy(candidate))
                .limit(SEEDS);

        long seed = LongStream.concat(LongStream.of(stored), search)
                .filter(candidate ->
                        mutant.apply(candidate).filter(engine::isExposedBy).isPresent())
                .findFirst()
                .orElseThrow(() -> new AssertionError("none of " + SEEDS + " seeds detects that " + change.sentence()));

        if (seed != stored) {
            LOG.warn("The stored seed does not detect this mutant. Write {}={} into {}", engine, seed, STORED_SEEDS);
        }
        assertThat(load(run.getClassLoader(), run).apply(seed))
                .as("the invariant that seed %s breaks without the mutation", seed)
                .isEmpty();
    }

    private static Properties storedSeeds() throws IOException {
        Properties seeds = new Properties();
        try (InputStream file = BrokenEnginesTest.class.getResourceAsStream("/" + STORED_SEEDS)) {
            seeds.load(file);
        }
        return seeds;
    }

    @SuppressWarnings("unchecked")
    private static LongFunction<Optional<String>> load(ClassLoader library, Class<?> run)
            throws ReflectiveOperationException {
        return (LongFunction<Optional<String>>)
                library.loadClass(run.getName()).getDeclaredConstructor().newInstance();
    }
}
