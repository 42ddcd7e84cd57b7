// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Append;
import dev.fanout.Children;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.HistoryPolicy;
import dev.fanout.Outcome;
import dev.fanout.Rebuild;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/**
 * Deploys releases that add event types to a {@code fromHistory()} child's filter, and sources to its stream, at random moments.
 * Starts fail, processes that only append start first, releases are rolled back, and operators detach and rebuild.
 *
 * <p>Once the newest release has caught up, a child must have every event that it accepts, or {@code rebuild_incomplete}. It must
 * not have that warning if it lacks none. A rebuild must then deliver the rest and end the warning. A sibling with a fixed filter
 * is held to the same rules.
 *
 * <p>Half of the seeds also prune the history, by a window or by {@code pruneHistory}. A rebuild is then refused, so the operator resolves
 * the warning, as after an import. It may be needless for a new child, which cannot know what it lacks, and after a window, which
 * records the pruned types per entity type and not per stream.
 *
 * <p>A node can also pass events while a wider filter than its own is stored. The child may report those as {@code needs_rebuild},
 * even if a rebuild that began before the mark has delivered them.
 */
final class WideningPhase {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final Duration WINDOW = Duration.ofSeconds(1);
    private static final int STEPS = 40;
    private static final int TYPES = 4;
    private static final String MODEL = "model";
    private static final String SIBLING = "sibling";
    private static final List<String> CHILDREN = List.of(MODEL, SIBLING);
    private static final List<String> STREAMS = List.of("orders", "customers", "products");

    /** How many of the event types and streams a release uses. Without sources, it has no including stream and no children. */
    private record Release(int types, int sources) {}

    private record Stored(int type, int source) {}

    private record Running(Release release, Runnable kill) {}

    private final Random random;
    private final ViolationReporter violations;
    private final CoroutineScheduler scheduler;
    private final CoroutineProcess world;
    private final MemoryDatabase database;
    private final List<Release> releases = new ArrayList<>(List.of(new Release(1, 0)));
    private final List<Running> nodes = new ArrayList<>();
    private final List<Stored> events = new ArrayList<>();
    private final List<String> steps = new ArrayList<>();

    /** The types and streams that have events from the beginning. The others get theirs with the release that reads them. */
    private final Release usedEarly;

    /** Declares the children from the first check on, because a status covers only those of its own process. */
    private Fanout<MemoryTransaction> operator;

    private Fanout<MemoryTransaction> appender;
    private boolean isDetached;

    /** Whether a node has run since the last check while a wider filter than its own was stored. */
    private boolean ranOutdatedFilter;

    private boolean rebuiltSinceCheck;

    /** The children that were detached during a backfill, which may have delivered its last event without recording that. */
    private final Set<String> interrupted = new HashSet<>();

    private enum Pruning {
        NONE,
        WINDOW,
        BY_AGE
    }

    private final Pruning pruning;
    private boolean isPruned;

    /** The children whose first backfill has been checked. */
    private final Set<String> backfilled = new HashSet<>();

    /** The events that an import has replaced, by child. */
    private final Map<String, Set<Integer>> imported = Map.of(MODEL, new HashSet<>(), SIBLING, new HashSet<>());

    WideningPhase(long seed, ViolationReporter violations) {
        this.random = new Random((seed + 3) * 0xd6e8feb86659fd93L);
        this.violations = violations;
        this.scheduler = new CoroutineScheduler(random);
        this.world = scheduler.newProcess();
        this.database = MemoryDatabase.create(SteppingClock.over(scheduler::now, Instant.EPOCH));
        this.usedEarly = new Release(1 + random.nextInt(TYPES), 1 + random.nextInt(STREAMS.size()));
        this.pruning = List.of(Pruning.NONE, Pruning.WINDOW, Pruning.NONE, Pruning.BY_AGE)
                .get(Math.floorMod(seed, 4));
        this.operator = engine(database.connect(world), newest(), false, false);
        this.appender = operator;
    }

    static void runIfSelected(Options options, ViolationReporter violations) {
        if (options.has(Use.FILTER_ROLLOUTS)) {
            new WideningPhase(options.seed(), violations).run();
        }
    }

    void run() {
        try (scheduler) {
            start(newest(), false);
            for (int i = 0; i < STEPS; i++) {
                append();
                disturb();
                passSomeTime();
            }
            if (newest().sources() == 0) {
                release();
            }
            check();
        }
    }

    private void append() {
        Stored event = new Stored(
                random.nextInt(Math.max(usedEarly.types(), newest().types())),
                random.nextInt(Math.max(usedEarly.sources(), newest().sources())));
        try (MemoryTransaction tx = database.begin()) {
            Append append = Append.to("thing", "t" + random.nextInt(8)).event("type" + event.type(), events.size());
            appender.append(tx, append.publish(STREAMS.get(event.source())));
            tx.commit();
        }
        events.add(event);
    }

    private void disturb() {
        int choice = random.nextInt(40);
        if (choice < 4) {
            release();
        } else if (choice == 4) {
            replaceNodes(newest());
        } else if (choice == 5 && releases.size() > 1) {
            rollBack();
        } else if (choice == 6 && newest().sources() > 0) {
            check();
        } else if (choice == 7 && nodes.get(0).release().sources() > 0) {
            rebuildIfAccepted(nodes.get(0).release());
        } else if (choice > 35 && pruning != Pruning.NONE) {
            prune();
        }
    }

    /** The children catch up first, because retention would otherwise remove records that they have yet to read. */
    private void prune() {
        if (newest().sources() > 0) {
            check();
        }
        String stream = STREAMS.get(random.nextInt(STREAMS.size()));
        record("pruning " + (pruning == Pruning.WINDOW ? "of " + stream : "by age"));
        if (pruning == Pruning.WINDOW) {
            operator.rebuilds().setHistoryPolicy(stream, HistoryPolicy.window(WINDOW));
        }
        for (Layout.Stream stored :
                Storage.of(database.connect(world)).leases().survey().layout().streams()) {
            database.ageRecords(new StreamPartition(stored.no(), 0), Long.MAX_VALUE, Duration.ofDays(30));
        }
        pass(150 * SECOND);
        if (pruning == Pruning.WINDOW) {
            operator.rebuilds().setHistoryPolicy(stream, HistoryPolicy.all());
        } else {
            operator.rebuilds().pruneHistory(Duration.ZERO, true);
        }
        isPruned = operator.status().historyFrom().isPresent();
    }

    private void release() {
        Release last = newest();
        int kind = last.sources() == 0 ? 1 : random.nextInt(3);
        Release next = new Release(
                Math.min(TYPES, last.types() + (kind == 1 ? 0 : 1)),
                Math.min(STREAMS.size(), last.sources() + (kind == 0 ? 0 : 1)));
        releases.add(next);
        boolean appenderIsFirst = random.nextInt(3) == 0;
        if (appenderIsFirst) {
            boolean withChildren = random.nextBoolean();
            record("appender of " + next + (withChildren ? " with children" : ""));
            appender = engine(database.connect(world), next, withChildren, false);
            passSomeTime();
        }
        int failedStarts = random.nextInt(3) == 0 ? 1 + random.nextInt(2) : 0;
        for (int i = 0; i < failedStarts; i++) {
            failToStart(next);
        }
        ranOutdatedFilter |= isOutdatedFilterRunning() && (appenderIsFirst || failedStarts > 0);
        if (failedStarts > 0 && random.nextBoolean()) {
            rollBack();
        } else if (!appenderIsFirst || random.nextBoolean()) {
            replaceNodes(next);
        }
    }

    /** The process dies after it has stored its declarations, or runs briefly with a handler that cannot connect. */
    private void failToStart(Release release) {
        record("failed start of " + release);
        if (random.nextBoolean()) {
            MemoryStore store = database.connect(world);
            engine(store, release, true, false);
            store.cut();
            store.close();
        } else {
            start(release, true);
            passSomeTime();
            nodes.remove(nodes.size() - 1).kill().run();
        }
    }

    private void rollBack() {
        Release previous = releases.get(releases.size() - 2);
        replaceNodes(previous);
        if (previous.sources() == 0 && random.nextBoolean()) {
            record("detach");
            for (Children.Child child : operator.children().list()) {
                if (!hasFinishedBackfill(child.name()) && operator.children().detach(child.name())) {
                    isDetached = true;
                    interrupted.add(child.name());
                }
            }
        }
    }

    /** Such a child stays attached, because {@link Children#attach(String)} would skip the events in between without a warning. */
    private boolean hasFinishedBackfill(String child) {
        return backfilled.contains(child)
                || operator.rebuilds()
                        .latest(child)
                        .filter(rebuild -> rebuild.state() == Rebuild.State.DONE)
                        .isPresent();
    }

    /** The old nodes end before the new one starts, or a little later. */
    private void replaceNodes(Release release) {
        boolean isRolling = random.nextBoolean();
        record((isRolling ? "rolling start of " : "start of ") + release);
        if (isRolling) {
            start(release, false);
            ranOutdatedFilter |= isOutdatedFilterRunning();
            passSomeTime();
        }
        while (nodes.size() > (isRolling ? 1 : 0)) {
            nodes.remove(0).kill().run();
        }
        if (!isRolling) {
            start(release, false);
            ranOutdatedFilter |= isOutdatedFilterRunning();
        }
    }

    private boolean isOutdatedFilterRunning() {
        return nodes.stream()
                .map(Running::release)
                .anyMatch(release -> release.sources() > 0 && release.types() < newest().types());
    }

    private void start(Release release, boolean fails) {
        CoroutineProcess process = scheduler.newProcess();
        MemoryStore store = database.connect(process);
        nodes.add(new Running(release, () -> {
            process.kill();
            store.cut();
            store.close();
        }));
        engine(store, release, true, fails).start();
        if (isDetached && release.sources() > 0) {
            record("attach");
            CHILDREN.forEach(
                    engine(database.connect(world), release, true, false).children()::attach);
            isDetached = false;
        }
    }

    private void rebuildIfAccepted(Release release) {
        try {
            engine(database.connect(world), release, true, false).rebuilds().start(MODEL);
            record("rebuild by " + release);
            rebuiltSinceCheck = true;
        } catch (StartRefusedException inclusionIsPending) {
            record("refused rebuild");
        }
    }

    private Fanout<MemoryTransaction> engine(MemoryStore store, Release release, boolean withChildren, boolean fails) {
        FanoutBuilder<MemoryTransaction> builder = Fanout.builder(store)
                .settings(Settings.defaults().retentionFloor(WINDOW))
                .codec(new IntegerCodec());
        STREAMS.forEach(name -> builder.stream(name, stream -> stream));
        if (release.sources() > 0) {
            String[] sources = STREAMS.subList(0, release.sources()).toArray(String[]::new);
            builder.stream("sales", stream -> stream.including(sources));
            for (String name : withChildren ? CHILDREN : List.<String>of()) {
                String[] more = IntStream.range(1, types(name, release))
                        .mapToObj(type -> "type" + type)
                        .toArray(String[]::new);
                builder.child(
                        name,
                        child -> child.of("sales")
                                .filter(Filter.type("type0", more))
                                .fromHistory()
                                .transactional(new Receipts(name, fails)));
            }
        }
        return builder.build();
    }

    private static int types(String child, Release release) {
        return child.equals(MODEL) ? release.types() : 1;
    }

    /** Stores the numbers of the events that it receives, each between two spaces. */
    private record Receipts(String child, boolean fails) implements TransactionalProjection<MemoryTransaction> {

        @Override
        public Outcome apply(Event event, MemoryTransaction tx) throws SQLException {
            if (fails) {
                throw new SQLTransientConnectionException("no connection is available");
            }
            tx.put(child, tx.get(child).orElse(" ") + event.payload().json() + " ");
            return Outcome.applied();
        }

        @Override
        public void reset(MemoryTransaction tx) {
            tx.put(child, " ");
        }
    }

    private void check() {
        if (!nodes.get(0).release().equals(newest())) {
            replaceNodes(newest());
        }
        record("check");
        operator = engine(database.connect(world), newest(), true, false);
        awaitDelivery();
        for (String child : CHILDREN) {
            List<Integer> missed = missed(child);
            boolean warns = hasWarning(child);
            boolean isMarked = needsRebuild(child);
            boolean isReported = warns || (isMarked && ranOutdatedFilter && child.equals(MODEL));
            expect(missed.isEmpty() || isReported, child + " has a warning, because it lacks " + missed);
            boolean isNew = backfilled.add(child);
            boolean cannotTell = interrupted.contains(child) || (isPruned && (isNew || pruning == Pruning.WINDOW));
            expect(!missed.isEmpty() || !warns || cannotTell, child + " has no warning, because it lacks no event");
            boolean mayStayMarked = ranOutdatedFilter && rebuiltSinceCheck && child.equals(MODEL);
            expect(
                    !missed.isEmpty() || !isMarked || mayStayMarked,
                    child + " needs no rebuild, because it lacks no event");
            if (warns || isMarked || !missed.isEmpty()) {
                repair(child, missed);
                awaitDelivery();
                expect(missed(child).isEmpty(), "a rebuild gives " + child + " the events " + missed(child));
                expect(!hasWarning(child) && !needsRebuild(child), "a rebuild ends the warning of " + child);
            }
        }
        ranOutdatedFilter = false;
        rebuiltSinceCheck = false;
        interrupted.clear();
    }

    private void repair(String child, List<Integer> missed) {
        try {
            operator.rebuilds().start(child);
            record("rebuild of " + child);
        } catch (StartRefusedException refused) {
            expect(
                    isPruned && String.valueOf(refused.getMessage()).contains("Import"),
                    "only pruning refuses a rebuild: " + refused);
            record("import into " + child);
            Objects.requireNonNull(imported.get(child)).addAll(missed);
            operator.resolve(ProblemKind.REBUILD_INCOMPLETE.id(), child);
            operator.resolve(ProblemKind.NEEDS_REBUILD.id(), child);
        }
    }

    private List<Integer> missed(String child) {
        try (MemoryTransaction tx = database.begin()) {
            String received = tx.get(child).orElse("");
            return IntStream.range(0, events.size())
                    .filter(n -> events.get(n).type() < types(child, newest())
                            && events.get(n).source() < newest().sources()
                            && !received.contains(" " + n + " ")
                            && !Objects.requireNonNull(imported.get(child)).contains(n))
                    .boxed()
                    .toList();
        }
    }

    private boolean needsRebuild(String child) {
        return operator.status().children().stream().anyMatch(one -> one.child().equals(child) && one.needsRebuild());
    }

    private boolean hasWarning(String child) {
        return operator.status().problems().stream()
                .anyMatch(problem -> ProblemKind.REBUILD_INCOMPLETE.is(problem)
                        && problem.subject().equals(child));
    }

    /** Also gives the node time to look for missed events. */
    private void awaitDelivery() {
        BooleanSupplier delivered = () -> operator.status().isDrained()
                && CHILDREN.stream()
                        .flatMap(child -> operator.rebuilds().latest(child).stream())
                        .allMatch(rebuild -> rebuild.state().isOver());
        for (int i = 0, quiet = 0; i < 200 && quiet < 4; i++) {
            pass(3 * SECOND);
            quiet = delivered.getAsBoolean() ? quiet + 1 : 0;
        }
        expect(delivered.getAsBoolean() && scheduler.failure() == null, "the children catch up");
    }

    private Release newest() {
        return releases.get(releases.size() - 1);
    }

    /** Some pauses outlast a lease, so that a successor takes over from a killed node. */
    private void passSomeTime() {
        int choice = random.nextInt(10);
        pass(random.nextLong(choice == 0 ? 30 * SECOND : choice < 5 ? 2 * SECOND : SECOND / 100));
    }

    private void pass(long nanos) {
        scheduler.await(world, nanos, () -> false);
    }

    private void record(String step) {
        steps.add(events.size() + " events: " + step);
    }

    private void expect(boolean holds, String expectation) {
        if (!holds) {
            violations.violated(
                    Invariant.ROLLOUT,
                    "expected that " + expectation + ": steps=" + steps + " problems="
                            + operator.status().problems() + " failure=" + scheduler.failure());
        }
    }
}
