// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.FlowWorkload.HANG;
import static dev.fanout.testkit.simulation.FlowWorkload.MINUTE;
import static dev.fanout.testkit.simulation.FlowWorkload.NEVER;
import static dev.fanout.testkit.simulation.FlowWorkload.SECOND;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;
import static java.util.stream.Collectors.toSet;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntity;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.simulation.FlowHistory.Call;
import dev.fanout.testkit.simulation.FlowSetup.Kind;
import dev.fanout.testkit.simulation.FlowSetup.Style;
import dev.fanout.testkit.simulation.FlowWorkload.Job;
import dev.fanout.testkit.simulation.FlowWorkload.Role;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Runs a {@link FlowWorkload} on a real engine in virtual time, and checks that work flows. The single node has default
 * settings and suffers no fault, so every delay and every repeat is the engine's decision.
 */
final class FlowPhase {

    static final String CHILD = "handler";
    private static final String WORKER = "worker";

    /** The time in which the node takes its leases. */
    private static final long START = 2 * SECOND;

    /** The run ends this long after the last arrival and the time of all calls, even if events still wait. */
    private static final long PATIENCE = 5 * MINUTE;

    private static final long STATUS_INTERVAL = 13 * SECOND;

    private final FlowSetup setup;
    private final FlowWorkload workload;
    private final FlowHistory history;
    private final CoroutineScheduler scheduler;
    private final CoroutineProcess world;
    private final CoroutineProcess process;
    private final MemoryDatabase database;
    private final SlowHandler handler;
    private final Fanout<MemoryTransaction> fanout;
    private final RuntimeException failure;
    private final BitSet undelivered = new BitSet();
    private final BitSet hung = new BitSet();
    private final Map<FlowProperty, String> violations = new EnumMap<>(FlowProperty.class);

    FlowPhase(long seed) {
        // Random produces similar first values for adjacent seeds.
        Random random = new Random((seed + 1) * 0x94d049bb133111ebL);
        this.setup = FlowSetup.drawn(seed, random);
        this.workload = new FlowWorkload(setup, random);
        this.history = new FlowHistory(setup, workload);
        this.scheduler = new CoroutineScheduler(random);
        this.world = scheduler.newProcess();
        this.process = scheduler.newProcess();
        this.database = MemoryDatabase.create(SteppingClock.over(scheduler::now, Instant.EPOCH));
        this.handler = SlowHandler.of((generation, events, tx) -> call(events), 0, setup.style() != Style.ONE_EVENT);
        this.failure = withoutFrames(
                workload.isTransient()
                        ? new UncheckedIOException(withoutFrames(new ConnectException("simulated outage")))
                        : new NullPointerException("simulated bug"));
        this.fanout = Fanout.builder(database.connect(process)).nodeName("node").codec(new IntegerCodec()).stream(
                        Child.ASSETS, stream -> stream.entities("asset").partitions(setup.partitions()))
                .child(CHILD, child -> declare(child.of(Child.ASSETS)))
                .build();
    }

    private static <E extends Exception> E withoutFrames(E exception) {
        exception.setStackTrace(new StackTraceElement[0]);
        return exception;
    }

    private ChildSpec<MemoryTransaction> declare(ChildSpec<MemoryTransaction> child) {
        return switch (setup.kind()) {
            case CONSUMER -> child.queue();
            case TRANSACTIONAL -> child.transactional(handler).concurrency(setup.concurrency());
            case PER_EVENT, BATCHES -> child.projection(handler).concurrency(setup.concurrency());
        };
    }

    /** Returns the first violation of each property, with the setup and a timeline. */
    Map<FlowProperty, String> run() {
        try (scheduler) {
            start();
            List<Job> jobs = workload.jobs();
            jobs.stream().filter(workload::isDeliverable).forEach(job -> undelivered.set(job.number()));
            jobs.stream()
                    .collect(groupingBy(Job::arrival, TreeMap::new, toList()))
                    .forEach((arrival, group) -> at(arrival, () -> append(group)));
            at(STATUS_INTERVAL, () -> checkStatus(new FlowStatusChecker(setup, workload, history)));
            long deadline = jobs.get(jobs.size() - 1).arrival()
                    + jobs.stream().mapToLong(Job::nanos).sum()
                    + PATIENCE;
            do {
                pass(deadline - now(), undelivered::isEmpty);
                // A transaction can still roll back, and the last checkpoint is yet to be written.
                pass(Math.max(SECOND, workload.observeUntil() - now()), () -> false);
            } while (now() < deadline && (hasUndelivered() || isCommitPending()));
            new FlowChecker(setup, workload, history, now(), violations::putIfAbsent).check(givenUp());
            violations.replaceAll((property, observation) -> String.format(
                    "seed %d violates %s: %s%n%s%n%s%n%s",
                    setup.seed(), property, observation, setup, workload, history.timeline(now())));
            return violations;
        }
    }

    private void start() {
        fanout.start();
        if (setup.kind() == Kind.CONSUMER) {
            fanout.queue(CHILD).register(InstanceSpec.of(WORKER).inFlight(100));
            ConsumerSpec consumer =
                    ConsumerSpec.of(item -> handler.apply(item.event())).concurrency(setup.concurrency());
            fanout.queue(CHILD).consume(setup.seed() % 2 == 0 ? consumer : consumer.instance(WORKER));
        }
        pass(START, () -> false);
    }

    private void checkStatus(FlowStatusChecker checker) {
        checker.check(fanout.inspect().problems(fanout.status()), now())
                .ifPresent(observation -> violations.putIfAbsent(FlowProperty.TRUE_STATUS, observation));
        at(now() + STATUS_INTERVAL, () -> checkStatus(checker));
    }

    private long now() {
        return scheduler.now() - START;
    }

    private void at(long time, Runnable action) {
        world.schedule(Duration.ofNanos(time - now()), action);
    }

    private void pass(long nanos, BooleanSupplier done) {
        scheduler.await(world, nanos, () -> done.getAsBoolean() || scheduler.failure() != null);
        if (scheduler.failure() != null || process.isSpinning()) {
            throw new IllegalStateException("a task failed or spins in " + setup, scheduler.failure());
        }
    }

    private boolean hasUndelivered() {
        return !undelivered.isEmpty();
    }

    /** Returns whether a transaction may be open, or may have rolled back events that the handler has acknowledged. */
    private boolean isCommitPending() {
        return setup.kind() == Kind.TRANSACTIONAL
                && fanout.status().children().stream()
                                .mapToLong(child -> child.applied() + child.skipped())
                                .sum()
                        < workload.jobs().stream()
                                .filter(workload::isDeliverable)
                                .count()
                && history.calls().stream().anyMatch(call -> call.end > now() - 10 * SECOND && call.failed == null);
    }

    private void append(List<Job> jobs) {
        try (MemoryTransaction tx = database.begin()) {
            for (Job job : jobs) {
                EntityRef entity = FlowWorkload.ref(job.entity());
                fanout.append(tx, Append.to(entity.type(), entity.id()).event(Child.EVEN, job.number()));
            }
            tx.commit();
        }
    }

    private Set<Integer> givenUp() {
        Stream<EntityRef> entities = setup.kind() == Kind.CONSUMER
                ? fanout.queue(CHILD).dead(WORKER, 1_000).stream()
                        .map(dead -> dead.item().event().entity())
                : fanout.children().parked(CHILD, 1_000).stream().map(ParkedEntity::entity);
        return entities.map(entity -> Integer.valueOf(entity.id().substring(1))).collect(toSet());
    }

    private List<Outcome> call(List<Event> events) {
        if (process.isKilled()) {
            throw failure;
        }
        List<Job> jobs = events.stream()
                .map(event ->
                        workload.jobs().get(Integer.parseInt(event.payload().json())))
                .toList();
        Call call = history.start(jobs, now());
        call.blames = jobs.size() == 1 || setup.style() != Style.BATCH_THAT_THROWS;
        List<Outcome> outcomes = new ArrayList<>();
        long nanos = 0;
        for (Job job : jobs) {
            if (workload.fails(job, call.start + nanos)) {
                call.failsAgain = !history.blamesOf(job).isEmpty();
                call.failed = job;
                nanos += workload.failureNanos();
                break;
            }
            nanos += job.role() == Role.HANGING && !hung.get(job.number()) ? HANG : job.nanos();
            hung.set(job.number());
            outcomes.add(workload.isSkipped(job) ? Outcome.skip("needs no call") : Outcome.applied());
        }
        // A call that takes no time needs no switch to another thread.
        boolean interrupted = nanos > 0 && !process.sleep(nanos);
        call.end = process.isKilled() ? NEVER : now();
        if (interrupted) {
            call.failed = jobs.get(0);
            call.blames = jobs.size() == 1;
            throw new IllegalStateException(new InterruptedException());
        }
        if (call.failed != null && !call.blames) {
            throw failure;
        }
        call.acknowledged = outcomes.size();
        for (int i = 0; i < jobs.size(); i++) {
            Job job = jobs.get(i);
            undelivered.set(job.number(), i >= call.acknowledged && workload.isDeliverable(job));
        }
        if (call.failed != null) {
            outcomes.add(Outcome.failed(failure));
        }
        return outcomes;
    }
}
