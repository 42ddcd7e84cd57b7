// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Status;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Runs several real engines on an in-memory database with a simulated application and injected faults, in virtual time
 * and one task at a time. The seed determines every choice, so each run is reproducible.
 *
 * <p>While faults are injected, each committed write is checked against a model that is independent of the engine and
 * based on the application's commits ({@link Invariant}). Then the faults stop, and every event must be delivered
 * within five virtual minutes. The model checks ordering, exactly-once effects, fencing, delays, the audit equation, and
 * that each repeat has a recorded cause.
 *
 * <p>The database models PostgreSQL's snapshots, row locks, sequences, notifications and loss of asynchronous commits.
 * Faults include killed and paused nodes, database outages and crashes, lost commit responses, lost notifications, clock
 * jumps and poison events. A seed selects about a quarter of the optional features ({@link Use}). A quarter of the seeds
 * combine those with handlers that take up to two seconds per event.
 *
 * <p>Some seeds then run further phases. One seed in eight blocks a piece of work and requires a problem in the status,
 * one in eight has an event that kills its process, and one in eight gives up a failing event. One in eight takes a
 * child with {@code maxAttempts} through crashes, takeovers and an operator's requests. One in eight kills
 * consumers that have claimed ahead. Every second seed checks the bounds on the repeats and transactions of a slow handler. Seeds with {@link Use#APPEND_ORDER} take a read
 * model that joins two entity types through outages of its database.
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
    private static final Duration TIME_LIMIT = Duration.ofMinutes(5);

    /** The number of final rounds that follow a few transactions from their start to the last child. */
    private static final int ROUNDS = 3;

    private final Options options;
    private UnaryOperator<Storage<MemoryTransaction>> storeDecorator = store -> store;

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
    public Simulation stores(UnaryOperator<Storage<MemoryTransaction>> between) {
        storeDecorator = Objects.requireNonNull(between, "between");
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
        return run(new SimulationContext(options), this::runPhases);
    }

    /** Runs the cluster and the phases with list handlers. It is a run of its own, so that {@link #run()} keeps its draws. */
    void runWith(ListCalls lists) {
        long seed = options.seed();
        run(new SimulationContext(options, lists), context -> {
            runCluster(context);
            switch (Math.floorMod(seed, 4)) {
                case 0 -> new CrashPhase(seed, context, lists).run();
                case 1 -> new SlowHandlerPhase(seed, context, context.trace(), lists).run();
                case 2 -> new DiscardPhase(seed, context, lists).run();
                default -> new JoinPhase(seed, context, lists).run();
            }
        });
    }

    private Report run(SimulationContext context, Consumer<SimulationContext> phases) {
        try {
            phases.accept(context);
        } catch (RuntimeException unexpected) {
            // a busy-looping worker is stopped by an exception
            context.throwIfViolated();
            throw new IllegalStateException(
                    "seed " + options.seed() + " ended early; reproduce with: " + commandFor(options.seed()),
                    unexpected);
        }
        context.throwIfViolated();
        return new Report(
                options,
                context.steps(),
                context.model().logModel.records(),
                context.faultCounts(),
                Duration.ofNanos(context.now()),
                context.trace().hash());
    }

    private void runCluster(SimulationContext context) {
        Cluster cluster = new Cluster(context, storeDecorator);
        Application application = new Application(context, cluster);
        FaultInjector faultInjector = new FaultInjector(context, cluster, application);
        RebuildWorkload rebuildWorkload = new RebuildWorkload(context, cluster);
        QueueWorkload queueWorkload =
                new QueueWorkload(context, cluster.appendOnlyNode().store());
        queueWorkload.start();
        cluster.start();
        application.start();
        faultInjector.start();
        rebuildWorkload.start();
        new RepartitionWorkload(context, cluster).start();
        new ConsumerWorkload(context, cluster).start();
        context.workloads().forEach(workload -> workload.start(cluster));
        context.advance(options.chaos());
        context.throwIfViolated();
        converge(context, cluster, application, faultInjector, rebuildWorkload, queueWorkload);
        rebuildWorkload.check();
        RollupModel.check(context);
        context.workloads().forEach(FeatureWorkload::check);
        queueWorkload.finish();
        cluster.close();
    }

    private void runPhases(SimulationContext context) {
        runCluster(context);
        QuietPhase.runIfSelected(options.seed(), context);
        CrashPhase.runIfSelected(options.seed(), context);
        DiscardPhase.runIfSelected(options.seed(), context);
        AttemptLimitPhase.runIfSelected(options.seed(), context);
        ClaimAheadPhase.runIfSelected(options.seed(), context);
        JobPhase.runIfSelected(options.seed(), context);
        SchedulePhase.runIfSelected(options.seed(), context);
        JoinPhase.runIfSelected(options, context);
        InclusionPhase.runIfSelected(options, context);
        MovePhase.runIfSelected(options, context);
        WideningPhase.runIfSelected(options, context);
        ReplayPhase.runIfSelected(options, context);
        SlowHandlerPhase.runIfSelected(options.seed(), context, context.trace());
    }

    private static void converge(
            SimulationContext context,
            Cluster cluster,
            Application application,
            FaultInjector faultInjector,
            RebuildWorkload rebuildWorkload,
            QueueWorkload queueWorkload) {
        context.stopFaults();
        faultInjector.restart();
        application.stop();
        cluster.heal();
        faultInjector.restoreChildren();
        context.workloads().forEach(FeatureWorkload::stop);
        if (context.options().has(Use.REPARTITIONS)) {
            // a queue waits at a barrier for its saturated instances
            queueWorkload.liftDepthLimits();
        }
        context.advanceUntil(application::isDone, TIME_LIMIT);
        for (int i = 0; i < ROUNDS; i++) {
            application.startBurst();
            awaitDelivery(context, application);
        }
        if (!context.advanceUntil(rebuildWorkload::isDone, TIME_LIMIT)) {
            context.violated(
                    Invariant.CONVERGENCE,
                    "rebuilds still running after " + TIME_LIMIT + ": " + rebuildWorkload.inProgress());
        }
        for (FeatureWorkload workload : context.workloads()) {
            context.advanceUntil(() -> workload.unfinished().isEmpty(), TIME_LIMIT);
            workload.unfinished()
                    .ifPresent(work -> context.violated(Invariant.CONVERGENCE, "after " + TIME_LIMIT + ": " + work));
        }
        awaitDelivery(context, application);
        awaitHealth(context, cluster);
    }

    /** Waits until every engine is healthy according to its own status rather than the model. */
    private static void awaitHealth(SimulationContext context, Cluster cluster) {
        if (!context.advanceUntil(() -> cluster.alive().stream().allMatch(Simulation::isHealthy), TIME_LIMIT)) {
            cluster.alive()
                    .forEach(node -> context.violated(
                            Invariant.HEALTH,
                            node + " after " + TIME_LIMIT + ": " + node.fanout().status()));
        }
        context.throwIfViolated();
    }

    /** The workloads cause some errors on purpose, which only an operator ends. An audit must be running again. */
    private static boolean mayRemain(Status.Problem problem) {
        return switch (problem.kind()) {
            case "late_start",
                    "data_lost",
                    "items_unhandled",
                    "filter_rollout",
                    "events_not_routed",
                    "timer_refused",
                    "name_conflict",
                    "handler_detached",
                    "foreign_store" -> true;
            case "audit_failing", "audit_stopped", "audit_overdue" -> false;
            default -> problem.severity() != Status.Severity.ERROR;
        };
    }

    private static boolean isHealthy(Node node) {
        try {
            Status status = EngineAccess.lag(node.fanout());
            return status.isDrained()
                    && !status.isStuck()
                    && !status.deaf()
                    && status.problems().stream().allMatch(Simulation::mayRemain);
        } catch (StoreUnavailableException notOpenYet) {
            return false;
        }
    }

    private static void awaitDelivery(SimulationContext context, Application application) {
        boolean arrived = context.advanceUntil(
                () -> application.isDone() && context.model().isSettled(), TIME_LIMIT);
        context.throwIfViolated();
        if (!arrived) {
            String missing = "after " + TIME_LIMIT + ": " + context.model().unsettled();
            context.violated(Invariant.CONVERGENCE, missing);
        }
        context.throwIfViolated();
    }

    static String commandFor(long seed) {
        return "mvn -pl fanout-testkit/tests -am test -Dtest=SimulationTest -Dsurefire.failIfNoSpecifiedTests=false -Dfanout.seed="
                + seed;
    }
}
