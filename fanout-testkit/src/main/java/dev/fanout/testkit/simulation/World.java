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

/** What all parts of a run share: time, chance, the database, the model, and what was found broken. */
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

    /** Whose entities there are. */
    List<String> tenants() {
        return options.has(Use.TENANTS) ? TENANTS : TENANTS.subList(0, 1);
    }

    Derived derived() {
        return derived;
    }

    Trace trace() {
        return trace;
    }

    /** Nanoseconds of virtual time since the beginning. */
    long now() {
        return root.nanoTime() - beginning;
    }

    /** Asks for the time that never moves: a worker that turns in circles does so for ever on this one thread. */
    void checkProgress(String process) {
        long now = now();
        asked = now == askedAt ? asked + 1 : 0;
        askedAt = now;
        if (asked > ENDLESS) {
            broken(Invariant.PROGRESS, process + " asked for the time " + asked + " times in one moment");
            throw new IllegalStateException(process + " turns in circles");
        }
    }

    /** Calls a database that is away. No work gets done by that, so far fewer calls tell of a circle. */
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

    /** Does something later, whatever happens to any process. */
    void later(Duration delay, Runnable what) {
        root.schedule(delay, () -> {
            what.run();
            stepped("world");
        });
    }

    /** Lets time pass, from within a call too. */
    void pass(Duration time) {
        passUntil(() -> false, time);
    }

    /** What people ask for may be refused, and its answer lost. */
    void ask(Runnable what) {
        try {
            what.run();
        } catch (FanoutException refused) {
            trace.add(-1);
        }
    }

    /** Lets time pass until something holds; returns whether it did. */
    boolean passUntil(BooleanSupplier condition, Duration atMost) {
        depth++;
        try {
            Duration took = root.passUntil(() -> broken != null || condition.getAsBoolean(), atMost);
            return took.compareTo(atMost) <= 0;
        } finally {
            depth--;
        }
    }

    /** Makes a call that lets time pass by itself. */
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

    /** A task of a process has ended. */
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

    /** Whether a fault happens now; it is counted. */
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

    /** From now on nothing goes wrong any more. */
    void calm() {
        faulty = false;
        clock.mend();
        database.loseNotifications(false);
    }

    /** The database loses up to all that had not waited for the disk. */
    void crash() {
        up = false;
        database.crash(random.nextInt(database.unflushed() + 1));
    }

    /** It is there again; returns false if it was never gone. */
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

    /** A derived store goes down. */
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
