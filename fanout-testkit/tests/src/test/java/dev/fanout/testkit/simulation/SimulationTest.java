// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.ReadingStore;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whole clusters under faults, seed by seed. {@code -Dfanout.seed=N} runs one seed alone, {@code -Dfanout.seeds=N} so many from
 * {@code -Dfanout.first=N} on.
 */
class SimulationTest {

    private static final Logger LOG = LoggerFactory.getLogger(SimulationTest.class);
    /** The features that {@code -Dfanout.uses=TIMERS,REBUILDS} adds to every seed. */
    private static final Set<Use> ADDED_USES = Arrays.stream(
                    System.getProperty("fanout.uses", "").split(","))
            .filter(name -> !name.isEmpty())
            .map(Use::valueOf)
            .collect(Collectors.toUnmodifiableSet());

    private static final long SEEDS = 8;

    /** One seed in this many runs again with list handlers. The period shares no factor with those that select options. */
    private static final int SEEDS_PER_LIST_RUN = 13;

    /** {@code .ci/run} runs so many seeds in the gate. */
    private static final long GATE_SEEDS = 100;

    /** The seeds after the gate's. They are enough to require that every kind of fault occurs regularly. */
    private static final long LONG_SEEDS = 400 - GATE_SEEDS;

    /** After so many it says how far it is. */
    private static final long STRETCH = 500;

    /** A long run goes on behind a seed that fails, since the next may show another fault; but not behind so many. */
    private static final int ENOUGH_FAILURES = 10;

    @Test
    void every_invariant_holds_for_every_seed() {
        Long one = Long.getLong("fanout.seed");
        long first = one != null ? one : Long.getLong("fanout.first", 0);
        long count = one != null ? 1 : Long.getLong("fanout.seeds", SEEDS);
        runSeeds(first, count);
    }

    @Test
    @Tag("long")
    @DisabledIfSystemProperty(named = "fanout.seed", matches = ".+")
    @DisabledIfSystemProperty(named = "fanout.seeds", matches = ".+")
    void every_invariant_holds_for_a_campaign_that_contains_every_fault() {
        runSeeds(Long.getLong("fanout.first", GATE_SEEDS), LONG_SEEDS);
    }

    private static void runSeeds(long first, long count) {
        AtomicLong done = new AtomicLong();
        LongAdder steps = new LongAdder();
        LongAdder records = new LongAdder();
        Map<Fault, Long> faults = new EnumMap<>(Fault.class);
        NavigableMap<Long, Throwable> failures = new ConcurrentSkipListMap<>();
        AtomicLong next = new AtomicLong(first);
        onEveryProcessor(() -> LongStream.generate(next::getAndIncrement)
                .takeWhile(seed -> seed < first + count && failures.size() < ENOUGH_FAILURES)
                .forEach(seed -> run(seed, failures).ifPresent(report -> {
                    steps.add(report.steps());
                    records.add(report.published());
                    synchronized (faults) {
                        report.faults().forEach((fault, times) -> faults.merge(fault, (long) times, Long::sum));
                    }
                    if (done.incrementAndGet() % STRETCH == 0) {
                        LOG.info("seeds done={} of={}", done, count);
                    }
                })));
        LOG.info("seeds from {} on: {} tasks={} records={} faults={}", first, count, steps, records, faults);
        if (!failures.isEmpty()) {
            fail(
                    "these seeds failed: " + failures.keySet(),
                    failures.firstEntry().getValue());
        }
        assertThat(done).hasValue(count);
        if (count >= LONG_SEEDS) {
            assertThat(faults.values())
                    .as("how often each fault happened: %s", faults)
                    .allMatch(times -> times > count / 10);
        }
    }

    /** Not on the test's thread: every simulated failure would write down JUnit's stack. */
    private static void onEveryProcessor(Runnable work) {
        CompletableFuture.allOf(IntStream.range(0, Runtime.getRuntime().availableProcessors())
                        .mapToObj(n -> CompletableFuture.runAsync(work, task -> new Thread(task, "seeds-" + n).start()))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
    }

    private static Optional<Report> run(long seed, Map<Long, Throwable> failures) {
        try {
            Simulation simulation = Simulation.of(Options.drawn(seed).with(ADDED_USES));
            Report report = simulation.run();
            if (Math.floorMod(seed, SEEDS_PER_LIST_RUN) == 1) {
                simulation.runWith(new ListCalls(seed));
            }
            assertThat(report.published()).as("seed %s", seed).isPositive();
            return Optional.of(report);
        } catch (AssertionError | IllegalStateException failure) {
            LOG.error("seed {} failed", seed, failure);
            failures.put(seed, failure);
            return Optional.empty();
        }
    }

    @Test
    @Tag("long")
    void a_seed_happens_again_exactly() {
        int seeds = 10;
        for (long seed = 0; seed < seeds; seed++) {
            assertThat(Simulation.seeded(seed).run())
                    .isEqualTo(Simulation.seeded(seed).run());
        }
    }

    @Test
    void every_fault_every_use_and_every_child_is_present_in_some_seeds_and_absent_from_others() {
        for (Fault fault : Fault.values()) {
            long seeds = LongStream.range(0, 200)
                    .filter(seed -> Options.drawn(seed).has(fault))
                    .count();
            assertThat(seeds).as(fault.name()).isBetween(10L, 150L);
        }
        for (Use use : Use.values()) {
            long seeds = LongStream.range(0, 200)
                    .filter(seed -> Options.drawn(seed).has(use))
                    .count();
            assertThat(seeds).as(use.name()).isBetween(10L, 150L);
        }
        for (Child child : Child.ALL) {
            long seeds = LongStream.range(0, 200)
                    .filter(seed -> Options.drawn(seed).children().contains(child.name()))
                    .count();
            assertThat(seeds).as(child.name()).isBetween(5L, 150L);
        }
    }

    @Test
    void a_broken_invariant_is_told_with_its_seed_its_options_and_the_command_that_shows_it_again() {
        assertThatThrownBy(() -> LongStream.range(0, 200)
                        .forEach(seed -> Simulation.seeded(seed)
                                .stores(SimulationTest::hasty)
                                .run()))
                .isInstanceOfSatisfying(
                        BrokenInvariantError.class,
                        broken -> assertThat(broken)
                                .hasMessageContaining("seed " + broken.seed() + " breaks DELAY")
                                .hasMessageContaining(
                                        Options.drawn(broken.seed()).toString())
                                .hasMessageContaining("mvn ")
                                .hasMessageContaining("-Dfanout.seed=" + broken.seed()));
    }

    /** Reads records before they are due. */
    private static Storage<MemoryTransaction> hasty(Storage<MemoryTransaction> store) {
        return ReadingStore.around(
                store, (log, at, from, limit, bytes, delay) -> log.read(at, from, limit, bytes, Duration.ZERO));
    }
}
