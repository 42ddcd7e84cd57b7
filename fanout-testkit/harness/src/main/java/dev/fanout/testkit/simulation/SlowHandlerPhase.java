// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.SlowHandlerSetup.CHILD;
import static dev.fanout.testkit.simulation.SlowHandlerSetup.WORKER;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Status;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.simulation.CallModel.Call;
import dev.fanout.testkit.simulation.CallModel.Incident;
import java.net.ConnectException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs one handler that takes from a microsecond to a minute per event, and injects a few {@link SlowHandlerFault}s
 * during its calls. {@link LateCallChecker} and {@link CallModel} check each call. In the end every event must be handled
 * and nothing may be parked, without an operator.
 *
 * <p>The phase has its own database and nodes. The bounds hold for the default settings, and they need calls that take
 * exactly their time, which only a {@link CoroutineScheduler} provides.
 */
final class SlowHandlerPhase {
    /** One seed in this many has the phase. */
    private static final int SEEDS_PER_PHASE = 2;

    private static final List<SlowHandlerFault> FAULTS = List.of(SlowHandlerFault.values());

    /** The faults after which a consumer may have to give up items that it has claimed. */
    private static final List<SlowHandlerFault> CONSUMER_FAULTS =
            List.of(SlowHandlerFault.CLOSE, SlowHandlerFault.STOP, SlowHandlerFault.DISCONNECT);

    private static final int MAX_FAULTS = 4;
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final Duration CLOSE_TIMEOUT = Duration.ofMinutes(5);

    /** How long work may wait after the last call and the end of the last fault. The longest backoff is a minute. */
    private static final Duration MAX_IDLE = Duration.ofSeconds(90);

    private final Random random;
    private final SlowHandlerSetup setup;
    private final ViolationReporter violations;
    private final @Nullable ListCalls lists;
    private final Trace trace;
    private final CoroutineScheduler scheduler;
    private final CoroutineProcess world;
    private final MemoryDatabase database;
    private final HandlerSpeed speed;
    private final CallModel model;
    private final LateCallChecker lateCalls;
    private final List<SlowHandlerNode> nodes = new ArrayList<>();
    private final List<String> faults = new ArrayList<>();
    private final Fanout<MemoryTransaction> api;

    /** Whether the handler answers at once, to create the parked events or the store that the slow calls need. */
    private boolean preparing;

    private boolean violated;
    private boolean failsNext;
    private int appended;
    private int interrupts;

    /** The number of fast calls that remain until a consumer's first fault; negative if none is planned. */
    private int callsUntilFault = -1;

    private long outageUntil;
    private long busyUntil;

    SlowHandlerPhase(long seed, ViolationReporter reporter, Trace trace) {
        this(seed, reporter, trace, null);
    }

    SlowHandlerPhase(long seed, ViolationReporter reporter, Trace trace, @Nullable ListCalls lists) {
        this.lists = lists;
        this.random = randomOf(seed);
        SlowHandlerSetup drawn = SlowHandlerSetup.drawn(random);
        this.setup = lists == null ? drawn : drawn.forLists();
        this.trace = trace;
        this.scheduler = new CoroutineScheduler(random);
        this.violations = (invariant, observation) -> {
            violated = true;
            reporter.violated(
                    invariant,
                    "at " + Duration.ofNanos(scheduler.now()) + " of " + setup + " with " + faults + ": "
                            + observation);
        };
        this.world = scheduler.newProcess();
        this.database = MemoryDatabase.create(SteppingClock.over(scheduler::now, Instant.EPOCH));
        this.speed = new HandlerSpeed(random, setup.settings().handlerTimeout());
        this.model = new CallModel(setup, scheduler::now, violations);
        this.lateCalls = new LateCallChecker(setup, scheduler::now, violations);
        this.api = newNode("api").fanout();
    }

    /** Mixes the seed, because Random produces similar first values for adjacent seeds. */
    static Random randomOf(long seed) {
        return new Random((seed + 1) * 0xbf58476d1ce4e5b9L);
    }

    static boolean isSelected(long seed) {
        return Math.floorMod(seed, SEEDS_PER_PHASE) == 1;
    }

    static void runIfSelected(long seed, ViolationReporter violations, Trace trace) {
        if (isSelected(seed)) {
            new SlowHandlerPhase(seed, violations, trace).run();
        }
    }

    void run() {
        try (scheduler) {
            for (int i = 0; i < setup.nodes(); i++) {
                startNode();
            }
            awaitDelivery(startWork());
            if (!violated) {
                model.checkEffects(database);
            }
        }
    }

    private SlowHandlerNode newNode(String name) {
        CoroutineProcess process = scheduler.newProcess();
        return new SlowHandlerNode(name, setup, process, database.connect(process), lateCalls, this::handlerOf);
    }

    private SlowHandler handlerOf(SlowHandlerNode node) {
        SlowHandler.Body body = (generation, events, tx) -> call(node, generation, events, tx);
        return lists == null ? SlowHandler.of(body, 0, setup.takesBatches()) : new ListHandler(body, lists, violations);
    }

    private void startNode() {
        SlowHandlerNode node = newNode("node-" + (nodes.size() + 1));
        nodes.add(node);
        node.start();
    }

    /** Gives the handler a backlog. Returns how many events it must handle. */
    private int startWork() {
        if (setup.inFlight() > 1 && random.nextInt(4) > 0) {
            // Only a fast consumer claims more items than it has threads, so that items wait when the fault starts.
            callsUntilFault = 3 + random.nextInt(12);
            speed.keepFast(callsUntilFault);
        }
        preparing = setup.source() != SlowHandlerSetup.Source.LOG;
        append(20 + random.nextInt(80));
        if (preparing) {
            pass(3 * SECOND);
            preparing = false;
        }
        switch (setup.source()) {
            case LOG -> appendSteadily();
            case REQUEUE -> requeue();
            case REBUILD -> api.rebuilds().start(CHILD);
            case REBUILD_BESIDE -> api.rebuilds().start(CHILD, Option.BESIDE);
        }
        return setup.isRebuild() ? 2 * appended : appended;
    }

    private void requeue() {
        if (setup.isQueue()) {
            api.queue(CHILD).requeue(WORKER);
        } else {
            api.children().requeue(CHILD);
        }
    }

    /** Sustained traffic makes a cursor defer its checkpoints. */
    private void appendSteadily() {
        pass(random.nextLong(10 * SECOND));
        for (int i = random.nextInt(30); i > 0; i--) {
            append(1);
            pass(random.nextLong(SECOND / 10));
        }
    }

    private void append(int events) {
        try (MemoryTransaction tx = database.begin()) {
            for (int i = 0; i < events; i++) {
                String type = ++appended % 2 == 0 ? Child.EVEN : Child.ODD;
                api.append(
                        tx,
                        Append.to("asset", "e" + random.nextInt(setup.entities()))
                                .event(type, appended));
            }
            tx.commit();
        }
    }

    private void pass(long nanos) {
        scheduler.await(world, nanos, () -> violated || scheduler.failure() != null);
        if (scheduler.failure() != null) {
            throw new IllegalStateException("a task failed in " + setup, scheduler.failure());
        }
    }

    private void awaitDelivery(int events) {
        while (!violated && (model.handled() < events || scheduler.now() < busyUntil || !isSettled())) {
            if (scheduler.now() - MAX_IDLE.toNanos() > busyUntil) {
                violations.violated(
                        Invariant.CONVERGENCE,
                        model.handled() + " of " + events + " events are handled after " + MAX_IDLE
                                + " without a call or a fault: " + api.status());
            }
            if (nodes.stream().anyMatch(node -> node.process().isSpinning())) {
                violations.violated(Invariant.PROGRESS, "a node reads the clock without time advancing");
            }
            pass(Math.max(2 * SECOND, busyUntil - scheduler.now()));
        }
    }

    private boolean isSettled() {
        Status status = api.status();
        return status.isDrained()
                && status.allChildren().stream().allMatch(child -> child.parked() == 0)
                && (!setup.isQueue()
                        || database.waiting(CHILD, InstanceSpec.of(WORKER).tenant(), WORKER)
                                .isEmpty())
                && api.rebuilds()
                        .latest(CHILD)
                        .filter(rebuild -> !rebuild.state().isOver() && rebuild.state() != Rebuild.State.DROPPING)
                        .isEmpty();
    }

    private List<Outcome> call(
            SlowHandlerNode node, int generation, List<Event> events, @Nullable MemoryTransaction tx) {
        if (node.process().isKilled()) {
            return List.of(Outcome.failed(new IllegalStateException("killed")));
        }
        if (preparing && !setup.isRebuild()) {
            return List.of(Outcome.park("simulated rejection"));
        }
        lateCalls.starting(node, generation, events.get(0));
        Call call = new Call(node, lateCalls.partition(node, events.get(0)), scheduler.now(), tx);
        List<Outcome> outcomes = new ArrayList<>();
        Exception failure = null;
        while (failure == null && outcomes.size() < events.size()) {
            failure = handle(call, events.get(outcomes.size()));
            outcomes.add(failure == null ? Outcome.applied() : Outcome.failed(failure));
        }
        if (failure != null) {
            model.failed(call);
            if (lists != null) {
                model.failedAsWhole(call);
            }
        }
        model.ended(call, failure instanceof InterruptedException);
        node.lastCallEnded = scheduler.now();
        // Every second interrupted call of one event gives up and returns normally.
        boolean swallows = failure instanceof InterruptedException && events.size() == 1 && ++interrupts % 2 == 1;
        return swallows ? List.of(Outcome.applied()) : outcomes;
    }

    /** Works on one event. Returns the failure, or null after a success. */
    private @Nullable Exception handle(Call call, Event event) {
        CoroutineProcess process = call.node().process();
        model.starting(call, event);
        trace.add(scheduler.now());
        if (failsNext || (scheduler.now() < outageUntil && event.type().equals(Child.EVEN))) {
            failsNext = false;
            return new ConnectException("simulated outage");
        }
        long nanos = preparing ? 0 : speed.next();
        busyFor(nanos);
        if (!preparing) {
            planFault(call.node(), nanos);
        }
        boolean completed = process.sleep(nanos);
        if (process.isKilled()) {
            return new IllegalStateException("killed");
        }
        if (!completed) {
            return new InterruptedException();
        }
        model.finished(call, event, nanos);
        return null;
    }

    /** Decides whether a fault starts during a call. Longer calls attract more faults, but even the shortest get some. */
    private void planFault(SlowHandlerNode node, long nanos) {
        if (callsUntilFault-- == 0) {
            later(random.nextLong(nanos), () -> inject(node, CONSUMER_FAULTS));
        } else if (random.nextDouble() < Math.min(0.4, 0.01 + 0.5 * nanos / SECOND)) {
            later(random.nextLong(nanos), () -> inject(node, FAULTS));
        }
    }

    private void busyFor(long nanos) {
        busyUntil = Math.max(busyUntil, scheduler.now() + nanos);
    }

    private void later(long nanos, Runnable action) {
        busyFor(nanos);
        world.schedule(Duration.ofNanos(nanos), action);
    }

    /** Injects a fault, unless the node has not yet recovered from another. */
    private void inject(SlowHandlerNode node, List<SlowHandlerFault> choices) {
        if (faults.size() == MAX_FAULTS
                || node.isClosing()
                || node.process().isKilled()
                || model.incidentSince(node, scheduler.now()) != null) {
            return;
        }
        SlowHandlerFault fault = choices.get(random.nextInt(choices.size()));
        long nanos = random.nextLong(3 * setup.lease().toNanos());
        faults.add(fault + " of " + node + " at " + Duration.ofNanos(scheduler.now()));
        switch (fault) {
            case CLOSE -> close(node);
            case KILL -> {
                model.add(new Incident(node, fault, scheduler.now(), scheduler.now()));
                node.kill();
                later(random.nextLong(3 * SECOND), this::startNode);
            }
            case STOP -> impair(node, fault, nanos, node.process()::setStopped);
            case DISCONNECT -> impair(node, fault, nanos, node::setDisconnected);
            case LOSE_HEARTBEATS -> impair(node, fault, nanos, node::setLosesHeartbeats);
            case PAUSE -> {
                api.children().pause(CHILD);
                later(random.nextLong(6 * SECOND), () -> api.children().resume(CHILD));
            }
            case FAIL_ONCE -> failsNext = true;
            case OUTAGE -> {
                outageUntil = Math.max(outageUntil, scheduler.now() + random.nextLong(60 * SECOND));
                busyFor(outageUntil - scheduler.now());
            }
        }
    }

    private void impair(SlowHandlerNode node, SlowHandlerFault fault, long nanos, Consumer<Boolean> impaired) {
        model.add(new Incident(node, fault, scheduler.now(), scheduler.now() + nanos));
        impaired.accept(true);
        later(nanos, () -> impaired.accept(false));
    }

    /** The replacement may start before the node has closed, as in a rolling deploy. */
    private void close(SlowHandlerNode node) {
        later(random.nextLong(3 * SECOND), this::startNode);
        long begun = scheduler.now();
        boolean inTime = node.close(CLOSE_TIMEOUT);
        long delay = scheduler.now() - Math.max(begun, node.lastCallEnded);
        if (!node.process().isKilled() && (!inTime || delay > SECOND)) {
            violations.violated(
                    Invariant.NOTHING_REMAINS,
                    node + " returned " + inTime + " from close(), " + Duration.ofNanos(delay)
                            + " after its last call");
        }
    }
}
