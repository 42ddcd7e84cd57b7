// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Status;
import dev.fanout.StoreUnavailableException;
import dev.fanout.spi.Store;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.Objects;
import java.util.function.UnaryOperator;

/**
 * Runs several real engines on an in-memory database with a simulated application and injected faults, in virtual time
 * on the calling thread. The seed determines every choice, so each run is reproducible.
 *
 * <p>While faults are injected, each committed write is checked against a model that is independent of the engine and
 * based on the application's commits ({@link Invariant}). Then the faults stop, and every event must be delivered
 * within a bounded time.
 *
 * <pre>{@code
 * Simulation.seeded(42).run();
 * }</pre>
 *
 * <p>The approach follows the simulators of FoundationDB (Zhou et al., SIGMOD 2021) and TigerBeetle. This class is not
 * thread-safe.
 */
public final class Simulation {

    /** The time limit for delivering all events. */
    private static final Duration BOUND = Duration.ofMinutes(5);

    /** The number of final rounds that follow a few transactions from their start to the last child. */
    private static final int ROUNDS = 3;

    private final Options options;
    private UnaryOperator<Store<MemoryTransaction>> change = store -> store;

    private Simulation(Options options) {
        this.options = options;
    }

    /**
     * Creates a simulation with options derived from a seed.
     *
     * @param seed any number
     * @return the simulation
     */
    public static Simulation seeded(long seed) {
        return of(Options.drawn(seed));
    }

    /**
     * Creates a simulation with the given options.
     *
     * @param options the configuration, including the seed for all remaining choices
     * @return the simulation
     */
    public static Simulation of(Options options) {
        return new Simulation(Objects.requireNonNull(options, "options"));
    }

    /**
     * Decorates each engine's store, for example to verify that the simulation detects an injected bug.
     *
     * @param between receives a node's store and returns the store to use instead
     * @return this simulation
     */
    public Simulation stores(UnaryOperator<Store<MemoryTransaction>> between) {
        change = Objects.requireNonNull(between, "between");
        return this;
    }

    /**
     * Runs the simulation.
     *
     * @return the report
     * @throws BrokenInvariantError if an invariant is violated; the message explains how to reproduce it
     * @throws IllegalStateException if the run fails for another reason; the message explains how to reproduce it
     */
    public Report run() {
        World world = new World(options);
        try {
            return live(world);
        } catch (RuntimeException unexpected) {
            // a busy-looping worker is stopped by an exception
            world.throwIfBroken();
            throw new IllegalStateException(
                    "seed " + options.seed() + " ended early; again: " + commandFor(options.seed()), unexpected);
        }
    }

    private Report live(World world) {
        Cluster cluster = new Cluster(world, change);
        Application application = new Application(world, cluster);
        Adversary adversary = new Adversary(world, cluster, application);
        Rebuilders rebuilders = new Rebuilders(world, cluster);
        Lines lines = new Lines(world, cluster.api().store());
        lines.begin();
        cluster.start();
        application.start();
        adversary.start();
        rebuilders.start();
        new Workers(world, cluster).start();
        world.pass(options.chaos());
        world.throwIfBroken();
        converge(world, cluster, application, adversary, rebuilders);
        rebuilders.check();
        Totals.check(world);
        lines.end();
        cluster.close();
        world.throwIfBroken();
        return new Report(
                options,
                world.steps(),
                world.model().published.records(),
                world.tally(),
                Duration.ofNanos(world.now()),
                world.trace().hash());
    }

    private static void converge(
            World world, Cluster cluster, Application application, Adversary adversary, Rebuilders rebuilders) {
        world.calm();
        adversary.restart();
        application.stop();
        cluster.heal();
        adversary.relent();
        world.passUntil(application::isDone, BOUND);
        for (int i = 0; i < ROUNDS; i++) {
            application.meet();
            awaitArrival(world, application);
        }
        if (!world.passUntil(rebuilders::isDone, BOUND)) {
            world.broken(Invariant.CONVERGENCE, "after " + BOUND + " still " + rebuilders.underWay());
        }
        awaitArrival(world, application);
        awaitHealth(world, cluster);
    }

    /** Waits until every engine is healthy according to its own status rather than the model. */
    private static void awaitHealth(World world, Cluster cluster) {
        if (!world.passUntil(() -> cluster.alive().stream().allMatch(Simulation::isWell), BOUND)) {
            cluster.alive()
                    .forEach(node -> world.broken(
                            Invariant.HEALTH,
                            node + " after " + BOUND + ": " + node.fanout().status()));
        }
        world.throwIfBroken();
    }

    private static boolean isWell(Node node) {
        try {
            Status status = node.fanout().status();
            return status.isDrained() && status.isHealthy();
        } catch (StoreUnavailableException notOpenYet) {
            return false;
        }
    }

    private static void awaitArrival(World world, Application application) {
        boolean arrived =
                world.passUntil(() -> application.isDone() && world.model().isSettled(), BOUND);
        world.throwIfBroken();
        if (!arrived) {
            String missing = "after " + BOUND + ": " + world.model().missing();
            world.broken(Invariant.CONVERGENCE, missing);
        }
        world.throwIfBroken();
    }

    static String commandFor(long seed) {
        return "mvn -pl fanout-testkit/tests -am test -Dtest=SimulationTest -Dsurefire.failIfNoSpecifiedTests=false -Dfanout.seed="
                + seed;
    }
}
