// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The shared state of a run: time, randomness, the database, the model and any invariant violation. */
final class SimulationContext implements ViolationReporter {

    private static final long MAX_CLOCK_READS = 1_000_000;
    private static final long MAX_CALLS_WHILE_DOWN = 10_000;
    private static final List<String> TENANTS = List.of(EntityRef.DEFAULT_TENANT, "acme");

    private final Options options;
    private final String variant;
    private final VirtualPlatform root;
    private final long startNanos;
    private final Random random;
    private final DatabaseClock clock;
    private final MemoryDatabase database;
    private final Trace trace = new Trace();
    private final Model model;
    private final QueueChecker queueChecker;
    private final List<FeatureWorkload> workloads;
    private final ExternalStores externalStores = new ExternalStores();
    private final Map<Fault, Integer> faultCounts = new EnumMap<>(Fault.class);
    private final Map<String, Long> downUntil = new HashMap<>();
    private boolean injectingFaults = true;
    private boolean databaseUp = true;
    private int depth;
    private long steps;
    private long clockReads;
    private long clockReadAt;
    private long callsWhileDown;
    private long calledWhileDownAt;

    @Nullable
    private BrokenInvariantError violation;

    SimulationContext(Options options) {
        this(options, null);
    }

    SimulationContext(Options options, @Nullable ListCalls lists) {
        this.variant = lists == null ? "" : ", in the run with " + lists;
        this.options = options;
        this.root = VirtualPlatform.seeded(options.seed());
        this.startNanos = root.nanoTime();
        this.random = new Random(options.seed());
        this.clock = new DatabaseClock(this::now);
        this.database = MemoryDatabase.create(clock);
        this.model = new Model(
                this,
                clock,
                this::now,
                trace,
                database,
                entry -> isPruned(entry.entity(), entry.version()),
                options::mayLose);
        this.queueChecker = new QueueChecker(this, model, clock);
        this.workloads = FeatureWorkload.selected(this);
        if (lists != null) {
            workloads.add(new ListWorkload(this, lists));
        }
    }

    List<FeatureWorkload> workloads() {
        return workloads;
    }

    Options options() {
        return options;
    }

    Random random() {
        return random;
    }

    DatabaseClock clock() {
        return clock;
    }

    MemoryDatabase database() {
        return database;
    }

    Model model() {
        return model;
    }

    QueueChecker queueChecker() {
        return queueChecker;
    }

    /** Returns the versions of an entity that the history holds. */
    NavigableSet<Long> storedVersions(EntityRef entity) {
        return database.history(entity).stream().map(Event::version).collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns whether a policy has removed a committed event. */
    boolean isPruned(EntityRef entity, long version) {
        return options.has(Use.HISTORY_POLICIES) && !storedVersions(entity).contains(version);
    }

    /** Returns the tenants of the run. */
    List<String> tenants() {
        return options.has(Use.TENANTS) ? TENANTS : TENANTS.subList(0, 1);
    }

    ExternalStores externalStores() {
        return externalStores;
    }

    Trace trace() {
        return trace;
    }

    /** Returns the nanoseconds of virtual time since the start. */
    long now() {
        return root.nanoTime() - startNanos;
    }

    /**
     * Detects a busy loop by counting clock reads at the same virtual time. Such a loop would block the only thread
     * forever.
     */
    void checkProgress(String process) {
        long now = now();
        clockReads = now == clockReadAt ? clockReads + 1 : 0;
        clockReadAt = now;
        if (clockReads > MAX_CLOCK_READS) {
            violated(Invariant.PROGRESS, process + " read the clock " + clockReads + " times without time advancing");
            throw new IllegalStateException(process + " is in a busy loop");
        }
    }

    /** Counts calls to an unavailable database. These do no work, so a much lower count indicates a busy loop. */
    void calledWhileDown(VirtualProcess process) {
        long now = now();
        callsWhileDown = now == calledWhileDownAt ? callsWhileDown + 1 : 0;
        calledWhileDownAt = now;
        if (callsWhileDown > MAX_CALLS_WHILE_DOWN) {
            violated(
                    Invariant.PROGRESS,
                    process + " called an unavailable database " + callsWhileDown + " times without time advancing");
        }
    }

    VirtualProcess newProcess(String name) {
        return new VirtualProcess(name, root.another(), this);
    }

    /** Schedules a task that is independent of any process. */
    void schedule(Duration delay, Runnable task) {
        root.schedule(delay, () -> {
            task.run();
            taskFinished("world");
        });
    }

    /** Advances time. May be called from inside a call. */
    void advance(Duration time) {
        advanceUntil(() -> false, time);
    }

    /** Runs an operator request, tolerating a rejection or a lost response. */
    void tryRequest(Runnable task) {
        try {
            task.run();
        } catch (FanoutException refused) {
            trace.add(-1);
        }
    }

    /** Advances time until a condition holds or the limit is reached. Returns whether the condition held. */
    boolean advanceUntil(BooleanSupplier condition, Duration atMost) {
        depth++;
        try {
            Duration took = root.passUntil(() -> violation != null || condition.getAsBoolean(), atMost);
            return took.compareTo(atMost) <= 0;
        } finally {
            depth--;
        }
    }

    /** Runs a call that advances time itself. */
    <R> R runNested(Supplier<R> call) {
        depth++;
        try {
            return call.get();
        } finally {
            depth--;
        }
    }

    int depth() {
        return depth;
    }

    /** Records the end of a process's task. */
    void taskFinished(String process) {
        steps++;
        trace.add(now());
        trace.add(process.hashCode());
        throwIfViolated();
    }

    long steps() {
        return steps;
    }

    void throwIfViolated() {
        if (violation != null) {
            throw violation;
        }
    }

    @Override
    public void violated(Invariant invariant, String observation) {
        if (violation == null) {
            String when = "%.3f s, step %d".formatted(now() / 1e9, steps) + variant;
            violation = new BrokenInvariantError(invariant, observation, options, when);
        }
    }

    /** Decides at random whether a fault occurs now, and counts it if so. */
    boolean injects(Fault fault, double probability) {
        boolean happens = injectingFaults && options.has(fault) && random.nextDouble() < probability;
        if (happens) {
            recordFault(fault);
        }
        return happens;
    }

    void recordFault(Fault fault) {
        faultCounts.merge(fault, 1, Integer::sum);
        if (permitsRedelivery(fault)) {
            model.disturbed();
        }
        trace.add(fault.name().hashCode());
    }

    private static boolean permitsRedelivery(Fault fault) {
        return switch (fault) {
            case OUTAGES, UNKNOWN_OUTCOMES, CRASHES, DISCONNECTIONS, STALLS, HOLES -> true;
            default -> false;
        };
    }

    /** Returns how often any of some faults has occurred. */
    int occurrences(Fault... faults) {
        return Arrays.stream(faults)
                .mapToInt(fault -> faultCounts.getOrDefault(fault, 0))
                .sum();
    }

    Map<Fault, Integer> faultCounts() {
        return faultCounts;
    }

    boolean isInjectingFaults() {
        return injectingFaults;
    }

    /** Stops injecting faults. */
    void stopFaults() {
        injectingFaults = false;
        clock.catchUp();
        database.loseNotifications(false);
    }

    /** Crashes the database, losing a random number of unflushed commits. */
    void crash() {
        databaseUp = false;
        database.crash(random.nextInt(database.unflushed() + 1));
    }

    /** Restarts the database. Returns false if it was already running. */
    boolean restart() {
        if (databaseUp) {
            return false;
        }
        databaseUp = true;
        database.restart();
        return true;
    }

    boolean isDatabaseUp() {
        return databaseUp;
    }

    Duration randomDuration(Duration longest) {
        return Duration.ofNanos((long) (random.nextDouble() * longest.toNanos()));
    }

    /** Makes a derived store unavailable for the given time. */
    void takeStoreDown(String child, Duration time) {
        downUntil.put(child, now() + time.toNanos());
    }

    boolean isStoreDown(Child child) {
        return injectingFaults && downUntil.getOrDefault(child.name(), 0L) > now();
    }

    /** Whether a child can never apply an event. A strict child is repaired when the faults stop, or it would never continue. */
    boolean isPoison(Child child, Event event) {
        long mixed = (event.id().getLeastSignificantBits() ^ child.name().hashCode()) * 0x9e3779b97f4a7c15L;
        return options.has(Fault.POISON)
                && (injectingFaults || !child.isStrict())
                && Math.floorMod(mixed >>> 20, 25) == 0;
    }
}
