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
 * Runs several real engines on one database in memory, with an application that appends and with faults, under virtual time, on
 * the calling thread. One number decides everything, so what a seed showed it shows again.
 *
 * <p>While faults happen, each write that is committed is held against a model that knows nothing of the engine but what the
 * application committed ({@link Invariant}). Then the faults stop, and everything must arrive within a bounded time.
 *
 * <pre>{@code
 * Simulation.seeded(42).run();
 * }</pre>
 *
 * <p>In the manner of the simulations of FoundationDB (Zhou et al., SIGMOD 2021) and TigerBeetle. For use by one thread.
 */
public final class Simulation {

    /** How long it may take until everything has arrived. */
    private static final Duration BOUND = Duration.ofMinutes(5);

    /** How many times a few transactions are looked after from their beginnings to the last child, in the end. */
    private static final int ROUNDS = 3;

    private final Options options;
    private UnaryOperator<Store<MemoryTransaction>> change = store -> store;

    private Simulation(Options options) {
        this.options = options;
    }

    /**
     * Makes a simulation whose options are drawn from its seed.
     *
     * @param seed any number
     * @return the simulation
     */
    public static Simulation seeded(long seed) {
        return of(Options.drawn(seed));
    }

    /**
     * Makes a simulation.
     *
     * @param options what happens, and the seed for everything that they leave open
     * @return the simulation
     */
    public static Simulation of(Options options) {
        return new Simulation(Objects.requireNonNull(options, "options"));
    }

    /**
     * Puts something between each engine and its store: to see whether the simulation finds what that breaks.
     *
     * @param between takes the store of a node and returns what is used in its place
     * @return this simulation
     */
    public Simulation stores(UnaryOperator<Store<MemoryTransaction>> between) {
        change = Objects.requireNonNull(between, "between");
        return this;
    }

    /**
     * Runs.
     *
     * @return what it came to
     * @throws BrokenInvariantError if something did not hold; it says what, and how to see it again
     * @throws IllegalStateException if it ended in another way; it says how to see that again, too
     */
    public Report run() {
        World world = new World(options);
        try {
            return live(world);
        } catch (RuntimeException unexpected) {
            // that is how a worker is stopped that turns in circles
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

    /** By the numbers that people see, and not by the model's. */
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
