// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.spi.VirtualPlatform;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The shared state of a run: time, randomness, the database, the model and any invariant violation. */
final class World implements Verdict {

    private static final long ENDLESS = 1_000_000;
    private static final long IN_VAIN = 10_000;
    private static final List<String> TENANTS = List.of(EntityRef.DEFAULT_TENANT, "acme");

    private final Options options;
    private final VirtualPlatform root;
    private final long beginning;
    private final Random random;
    private final Clock clock;
    private final MemoryDatabase database;
    private final Trace trace = new Trace();
    private final Model model;
    private final LineRules lines;
    private final Derived derived = new Derived();
    private final Map<Fault, Integer> tally = new EnumMap<>(Fault.class);
    private final Map<String, Long> downUntil = new HashMap<>();
    private boolean faulty = true;
    private boolean up = true;
    private int depth;
    private long steps;
    private long asked;
    private long askedAt;
    private long called;
    private long calledAt;

    @Nullable
    private BrokenInvariantError broken;

    World(Options options) {
        this.options = options;
        this.root = VirtualPlatform.seeded(options.seed());
        this.beginning = root.nanoTime();
        this.random = new Random(options.seed());
        this.clock = new Clock(this::now);
        this.database = MemoryDatabase.create(clock);
        this.model = new Model(this, clock, trace, database);
        this.lines = new LineRules(this, model, clock);
    }

    Options options() {
        return options;
    }

    Random random() {
        return random;
    }

    Clock clock() {
        return clock;
    }

    MemoryDatabase database() {
        return database;
    }

    Model model() {
        return model;
    }

    LineRules lines() {
        return lines;
    }

    /** Returns the tenants of the run. */
    List<String> tenants() {
        return options.has(Use.TENANTS) ? TENANTS : TENANTS.subList(0, 1);
    }

    Derived derived() {
        return derived;
    }

    Trace trace() {
        return trace;
    }

    /** Returns the nanoseconds of virtual time since the start. */
    long now() {
        return root.nanoTime() - beginning;
    }

    /**
     * Detects a busy loop by counting clock reads at the same virtual time. Such a loop would block the only thread
     * forever.
     */
    void checkProgress(String process) {
        long now = now();
        asked = now == askedAt ? asked + 1 : 0;
        askedAt = now;
        if (asked > ENDLESS) {
            broken(Invariant.PROGRESS, process + " asked for the time " + asked + " times in one moment");
            throw new IllegalStateException(process + " turns in circles");
        }
    }

    /** Counts calls to an unavailable database. These do no work, so a much lower count indicates a busy loop. */
    void calledInVain(VirtualProcess process) {
        long now = now();
        called = now == calledAt ? called + 1 : 0;
        calledAt = now;
        if (called > IN_VAIN) {
            broken(Invariant.PROGRESS, process + " called a database that is away " + called + " times in one moment");
        }
    }

    VirtualProcess newProcess(String name) {
        return new VirtualProcess(name, root.another(), this);
    }

    /** Schedules a task that is independent of any process. */
    void later(Duration delay, Runnable what) {
        root.schedule(delay, () -> {
            what.run();
            stepped("world");
        });
    }

    /** Advances time. May be called from inside a call. */
    void pass(Duration time) {
        passUntil(() -> false, time);
    }

    /** Runs an operator request, tolerating a rejection or a lost response. */
    void ask(Runnable what) {
        try {
            what.run();
        } catch (FanoutException refused) {
            trace.add(-1);
        }
    }

    /** Advances time until a condition holds or the limit is reached. Returns whether the condition held. */
    boolean passUntil(BooleanSupplier condition, Duration atMost) {
        depth++;
        try {
            Duration took = root.passUntil(() -> broken != null || condition.getAsBoolean(), atMost);
            return took.compareTo(atMost) <= 0;
        } finally {
            depth--;
        }
    }

    /** Runs a call that advances time itself. */
    <R> R within(Supplier<R> call) {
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
    void stepped(String process) {
        steps++;
        trace.add(now());
        trace.add(process.hashCode());
        throwIfBroken();
    }

    long steps() {
        return steps;
    }

    void throwIfBroken() {
        if (broken != null) {
            throw broken;
        }
    }

    @Override
    public void broken(Invariant invariant, String seen) {
        if (broken == null) {
            String when = "%.3f s, step %d".formatted(now() / 1e9, steps);
            broken = new BrokenInvariantError(invariant, seen, options, when);
        }
    }

    /** Decides at random whether a fault occurs now, and counts it if so. */
    boolean chance(Fault fault, double probability) {
        boolean happens = faulty && options.has(fault) && random.nextDouble() < probability;
        if (happens) {
            happened(fault);
        }
        return happens;
    }

    void happened(Fault fault) {
        tally.merge(fault, 1, Integer::sum);
        if (isForgetful(fault)) {
            model.disturbed();
        }
        trace.add(fault.name().hashCode());
    }

    private static boolean isForgetful(Fault fault) {
        return switch (fault) {
            case OUTAGES, UNKNOWN_OUTCOMES, CRASHES, DISCONNECTIONS, STALLS, HOLES -> true;
            default -> false;
        };
    }

    Map<Fault, Integer> tally() {
        return tally;
    }

    boolean isFaulty() {
        return faulty;
    }

    /** Stops injecting faults. */
    void calm() {
        faulty = false;
        clock.mend();
        database.loseNotifications(false);
    }

    /** Crashes the database, losing a random number of unflushed commits. */
    void crash() {
        up = false;
        database.crash(random.nextInt(database.unflushed() + 1));
    }

    /** Restarts the database. Returns false if it was already running. */
    boolean restart() {
        if (up) {
            return false;
        }
        up = true;
        database.restart();
        return true;
    }

    boolean isUp() {
        return up;
    }

    Duration upTo(Duration longest) {
        return Duration.ofNanos((long) (random.nextDouble() * longest.toNanos()));
    }

    /** Makes a derived store unavailable for the given time. */
    void breakStore(String child, Duration time) {
        downUntil.put(child, now() + time.toNanos());
    }

    boolean isDown(Child child) {
        return faulty && downUntil.getOrDefault(child.name(), 0L) > now();
    }

    /** Whether a child can never apply an event. */
    boolean isPoison(Child child, Event event) {
        long mixed = (event.id().getLeastSignificantBits() ^ child.name().hashCode()) * 0x9e3779b97f4a7c15L;
        return options.has(Fault.POISON) && Math.floorMod(mixed >>> 20, 25) == 0;
    }
}
