// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.combination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Audits;
import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.HistoryPolicy;
import dev.fanout.ParkedEntity;
import dev.fanout.Queue;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.StartRefusedException;
import dev.fanout.Status;
import dev.fanout.UnknownChildException;
import dev.fanout.internal.problem.RebuildProblems;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.RevenueTable;
import dev.fanout.postgres.tests.kit.Sales;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/**
 * One seed: every operation at least once in random order, with writes in between, and then the oracle. The seed fixes
 * the operations, but not the timing of the engine's threads.
 */
final class Scenario implements AutoCloseable {

    private enum Operation {
        ERASE,
        ERASE_TENANT,
        START_RELEASE,
        FINISH_ROLLOUT,
        REPARTITION,
        REBUILD_IN_PLACE,
        REBUILD_BESIDE,
        PAUSE,
        RESUME,
        POISON,
        OUTAGE,
        REQUEUE,
        DISCARD_EVENT,
        EXPIRE_LOG,
        PRUNE_HISTORY,
        ATTACH,
        CATCH_UP
    }

    private static final int EXTRA_OPERATIONS = 10;

    /** Consecutive seeds take these in turn. */
    private static final List<HistoryPolicy> POLICIES =
            List.of(HistoryPolicy.all(), HistoryPolicy.latest(), HistoryPolicy.window(Duration.ofDays(7)));

    private static final List<String> FILTERED = List.of(Catalog.FEATURED, Accounts.BY_TYPE, Accounts.PREMIUM);

    /** The operations so far, for a failure's message. */
    final List<String> trace = new ArrayList<>();

    private final TestDatabase database;
    private final boolean rateLimited;
    private final Random random;
    private final Random joinsRandom;
    private final Primary primary = new Primary();
    private final Application application;
    private final Oracle oracle;
    private final LedgerReader reader;

    /** The last write whose log record may have expired. */
    private long lastExpiredWrite;

    /** The last write that a history window may have removed before each store's last rebuild. */
    private final Map<DerivedStore, Long> prunedBeforeRebuild = new HashMap<>();

    /** The keys of the entities of which the audited child has discarded an event. */
    private final Set<String> discardedByAudited = new HashSet<>();

    Scenario(TestDatabase database, long seed) {
        this.database = database;
        this.rateLimited = seed % 2 == 0;
        this.random = new Random(new SplittableRandom(seed).nextLong());
        this.joinsRandom = new Random(new SplittableRandom(~seed).nextLong());
        this.application = new Application(
                database.pool(8),
                1 + random.nextInt(3),
                pick(List.of(3, 16, 4_096)),
                Duration.ofMillis(seed % 2 == 0 ? 0 : 50),
                random.nextInt(4) == 0,
                POLICIES.get(Math.floorMod(seed, POLICIES.size())),
                LimitedAttempts.drawn(seed),
                ListHandlers.drawn(seed),
                new DropBehind(seed),
                new Ledger(database, seed));
        this.reader = new LedgerReader(application.ledger, primary);
        this.oracle = new Oracle(application, primary);
    }

    void run() throws Exception {
        trace.add("history " + application.history);
        trace.add(
                "maxAttempts " + application.limited.maxAttempts() + ", fallback " + application.limited.hasFallback());
        trace.add("maxBatch " + application.lists.maxBatch);
        trace.add("ledger " + (application.ledger.inCopies ? "in copies" : "in place"));
        Catalog.createTables(database);
        RevenueTable.create(database);
        application.ledger.createTables();
        if (application.ledger.inCopies) {
            reader.start(database.pool(1));
        }
        application.startRelease();
        if (rateLimited) {
            Rates.limit(fanout(), application.renamedChild());
        }
        List<Operation> operations = new ArrayList<>(List.of(Operation.values()));
        for (int i = 0; i < EXTRA_OPERATIONS; i++) {
            operations.add(pick(List.of(Operation.values())));
        }
        Collections.shuffle(operations, random);
        for (Operation operation : operations) {
            write();
            trace.add(operation + " " + perform(operation));
            performOnJoins(operation);
            performOnLists(operation);
            performOnDefaults(operation);
            performOnLedger(operation);
            if (operation == Operation.REBUILD_IN_PLACE) {
                trace.add(operation + " " + rebuild(Receipts.CHILD, Rebuilds.Option.INCOMPLETE));
            }
            assertNoFalseAlarm();
            reader.assertNoticedNothing();
            application.dropBehind.assertOthersLostNothing(fanout());
        }
        application.ledger.unlock();
        // Every seed rolls the refunds back, and deploys them again.
        while (application.release() <= Refunds.ROLLBACK) {
            trace.add("ending release " + application.release());
            application.finishRollout();
            application.refunds.write(fanout(), application.release());
            if (application.release() == Refunds.ROLLBACK) {
                awaitParkedRefund();
            }
            application.startRelease();
        }
        trace.add("comparing");
        primary.deadlines.cancelAll(fanout());
        catchUp();
        awaitOracle();
        application.dropBehind.assertOthersLostNothing(fanout());
        trace.add("repairing");
        repair();
        awaitOracle();
        if (rateLimited) {
            Rates.assertKept(fanout(), application.renamedChild());
        }
        application.catalog.assertCopied(database);
        application.lists.assertWellFormed();
        application.receipts.assertIssuedOnce(database);
        application.refunds.assertNoneLost();
        await("default retries").untilAsserted(application.shipments::assertDeliveredInOrder);
        application.accounts.assertErased();
        trace.add("auditing");
        long pass = fanout().audits().run(Application.AUDITED);
        await("audit")
                .until(() -> fanout().audits()
                        .find(Application.AUDITED)
                        .flatMap(Audits.Summary::lastPass)
                        .filter(last -> last.number() >= pass)
                        .isPresent());
        assertThat(fanout().audits().findings(Application.AUDITED, 10)).isEmpty();
        if (application.ledger.inCopies) {
            await("copies dropped").untilAsserted(application.ledger::assertCopiesDropped);
            reader.assertSawRows();
            reader.assertNoticedNothing();
        }
    }

    /**
     * The audited store can be wrong only for an entity with a discarded event, or after its child has lost records. A further
     * write or a rebuild may since have corrected it.
     */
    private void assertNoFalseAlarm() {
        List<Audits.Finding> findings =
                fanout().audits().findings(Application.AUDITED, Primary.ENTITIES.size()).stream()
                        .filter(finding -> !discardedByAudited.contains(finding.key()))
                        .toList();
        if (!findings.isEmpty()) {
            boolean mayHaveLostRecords = lastExpiredWrite > 0
                    && (Oracle.needsRebuild(fanout().status(), Application.AUDITED)
                            || fanout().rebuilds().latest(Application.AUDITED).isPresent());
            assertThat(mayHaveLostRecords).as("the audit reports %s", findings).isTrue();
        }
    }

    private Fanout<Connection> fanout() {
        return application.fanout();
    }

    private <E> E pick(List<E> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Leaves out the plain list handler, which {@link #performOnLists} covers. */
    private String pickChild(Collection<String> names) {
        return pick(
                names.stream().filter(name -> !name.equals(ListHandlers.PLAIN)).toList());
    }

    private static ConditionFactory await(String alias) {
        return Awaitility.await(alias)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(200))
                .atMost(Engines.PATIENCE);
    }

    private void write() throws Exception {
        application.catalog.write(fanout());
        application.refunds.write(fanout(), application.release());
        application.joins.write(fanout(), joinsRandom);
        application.shipments.write(fanout());
        application.accounts.write(fanout());
        for (int i = random.nextInt(12); i > 0; i--) {
            EntityRef entity = pick(Primary.ENTITIES);
            if (random.nextInt(4) == 0) {
                primary.delete(fanout(), application.revision(), entity);
            } else {
                primary.save(fanout(), application.revision(), entity);
            }
        }
    }

    /** Performs an operation, and returns its arguments or the reason for which fanout refused it. */
    private Object perform(Operation operation) throws Exception {
        return switch (operation) {
            case ERASE -> erase(pick(Primary.ENTITIES));
            case ERASE_TENANT -> eraseTenant(pick(Primary.TENANTS));
            case START_RELEASE -> run(application::startRelease);
            case FINISH_ROLLOUT -> run(application::finishRollout);
            case REPARTITION ->
                repartition(
                        pick(List.of(Application.STREAM, Application.STREAM, Application.CHILD_STREAM, Catalog.STREAM)),
                        1 + random.nextInt(4));
            case REBUILD_IN_PLACE -> rebuild(pickChild(projections()), Rebuilds.Option.INCOMPLETE);
            case REBUILD_BESIDE ->
                rebuild(pickChild(application.stores.keySet()), Rebuilds.Option.BESIDE, Rebuilds.Option.INCOMPLETE);
            case PAUSE -> pause(pickChild(children()));
            case RESUME -> run(this::resumeAll);
            case POISON -> poison();
            case OUTAGE -> startOutage(Duration.ofMillis(500 + random.nextInt(1_500)));
            case REQUEUE -> run(this::requeueAll);
            case DISCARD_EVENT -> discardEvent(pickChild(application.stores.keySet()), pick(Primary.ENTITIES));
            case EXPIRE_LOG -> run(this::expireLog);
            case PRUNE_HISTORY -> fanout().rebuilds().pruneHistory(Duration.ofDays(1), true);
            case ATTACH -> attach(random.nextInt(4) != 0);
            case CATCH_UP -> run(this::catchUp);
        };
    }

    /** Repeats an operation that has one target on the joined children, so that every seed covers them. */
    private void performOnJoins(Operation operation) {
        String child = Joins.WITH_GENERATIONS.get(joinsRandom.nextInt(Joins.WITH_GENERATIONS.size()));
        String result = switch (operation) {
            case REPARTITION -> repartition(Sales.STREAM, 1 + joinsRandom.nextInt(3));
            case REBUILD_IN_PLACE ->
                rebuild(child, Rebuilds.Option.INCOMPLETE) + ", " + rebuild(Joins.TYPED, Rebuilds.Option.INCOMPLETE);
            case REBUILD_BESIDE -> rebuild(child, Rebuilds.Option.BESIDE, Rebuilds.Option.INCOMPLETE);
            case PAUSE -> pause(child) + ", " + pauseInstance();
            default -> "";
        };
        if (!result.isEmpty()) {
            trace.add(operation + " " + result);
        }
    }

    /** Repeats an operation on both list handlers. A pause leaves them a backlog, so that their lists fill. */
    private void performOnLists(Operation operation) {
        for (String child : List.of(ListHandlers.PLAIN, ListHandlers.TRANSACTIONAL)) {
            if (operation == Operation.REBUILD_IN_PLACE) {
                trace.add(operation + " " + rebuild(child, Rebuilds.Option.INCOMPLETE));
            } else if (operation == Operation.PAUSE) {
                trace.add(operation + " " + pause(child));
            }
        }
    }

    /** Repeats an operation on the children that test a default: the retries, and the deletions that pass a filter. */
    private void performOnDefaults(Operation operation) throws Exception {
        switch (operation) {
            case POISON, OUTAGE -> application.shipments.damage(fanout());
            case ERASE, ERASE_TENANT -> trace.add(operation + " accounts " + application.accounts.erase(fanout()));
            case PAUSE -> FILTERED.forEach(child -> trace.add(operation + " " + pause(child)));
            case REBUILD_IN_PLACE -> trace.add(operation + " " + rebuild(Catalog.FEATURED, Rebuilds.Option.INCOMPLETE));
            default -> {}
        }
    }

    /** Rebuilds the ledger often, so that the other operations meet each phase of a rebuild. */
    private void performOnLedger(Operation operation) throws SQLException {
        application.ledger.unlock();
        if (application.ledger.inCopies && (operation == Operation.REBUILD_BESIDE || operation == Operation.REQUEUE)) {
            trace.add(operation + " the ledger's switch meets " + application.ledger.disturbSwitch());
        }
        String result = switch (operation) {
            case REBUILD_IN_PLACE, REBUILD_BESIDE, CATCH_UP, REQUEUE -> rebuildLedger();
            case PAUSE -> pause(Ledger.CHILD);
            case OUTAGE ->
                "cancelled the ledger's rebuild: "
                        + (application.ledger.inCopies && fanout().rebuilds().cancel(Ledger.CHILD));
            default -> "";
        };
        if (!result.isEmpty()) {
            trace.add(operation + " " + result);
        }
    }

    private String rebuildLedger() {
        String result = rebuild(Ledger.CHILD, Rebuilds.Option.INCOMPLETE);
        if (application.ledger.inCopies) {
            return result;
        }
        assertThat(result).contains("refused", "FOR ALL TABLES");
        return rebuild(Ledger.CHILD, Rebuilds.Option.IN_PLACE, Rebuilds.Option.INCOMPLETE);
    }

    private static String run(Runnable action) {
        action.run();
        return "";
    }

    private List<String> projections() {
        List<String> names = new ArrayList<>(application.stores.keySet());
        names.addAll(List.of(Application.TOTALS, Catalog.CHILD));
        return names;
    }

    private List<String> children() {
        List<String> names = projections();
        names.addAll(List.of(Application.FORWARDER, Application.QUEUE));
        return names;
    }

    private EntityRef erase(EntityRef entity) {
        primary.removing(entity);
        fanout().erase(entity);
        primary.erased(entity);
        return entity;
    }

    private String eraseTenant(String tenant) {
        List<EntityRef> entities = Primary.ENTITIES.stream()
                .filter(entity -> entity.tenant().equals(tenant))
                .toList();
        entities.forEach(primary::removing);
        fanout().eraseTenant(tenant);
        entities.forEach(primary::erased);
        return tenant;
    }

    private String repartition(String stream, int partitions) {
        try {
            fanout().repartition(stream, partitions);
            return stream + " to " + partitions;
        } catch (IllegalStateException refused) {
            return "refused: " + refused.getMessage();
        }
    }

    /** Finishes a rollout first, as the manual says: an old node would rebuild with old code. */
    private String rebuild(String child, Rebuilds.Option... options) {
        application.finishRollout();
        try {
            fanout().rebuilds().start(child, options);
            allowExpiredWrites(child);
            return child;
        } catch (StartRefusedException refused) {
            return "refused: " + refused.getMessage();
        }
    }

    /** A rebuild under a window lacks the entities whose events have all expired. */
    private void allowExpiredWrites(String child) {
        if (application.history.window().isEmpty()
                || lastExpiredWrite == 0
                || child.equals(Catalog.CHILD)
                || child.equals(Catalog.FEATURED)
                || child.equals(Ledger.CHILD)
                || Joins.CHILDREN.contains(child)) {
            return;
        }
        DerivedStore store = application.stores.get(child);
        if (store == null) {
            application.totalsAreIncomplete = true;
        } else {
            prunedBeforeRebuild.put(store, lastExpiredWrite);
            store.completeAfter = Math.max(store.completeAfter, lastExpiredWrite);
        }
    }

    private String pause(String child) {
        fanout().children().pause(child);
        return child;
    }

    private List<String> pauseInstance() {
        List<List<String>> instances = List.copyOf(application.instances.keySet());
        List<String> key = instances.get(trace.size() % instances.size());
        fanout().queue(Application.QUEUE).pause(key.get(0), key.get(1));
        return key;
    }

    private void resumeAll() {
        Queue queue = fanout().queue(Application.QUEUE);
        application.instances.keySet().forEach(key -> {
            queue.resume(key.get(0), key.get(1));
            queue.retryNow(key.get(0), key.get(1));
        });
        children().forEach(fanout().children()::resume);
        Joins.CHILDREN.forEach(fanout().children()::resume);
        FILTERED.forEach(fanout().children()::resume);
        fanout().children().resume(Ledger.CHILD);
    }

    private EntityRef poison() {
        EntityRef entity = pick(Primary.ENTITIES);
        application.stores.values().forEach(store -> store.poison.add(entity));
        application.instances.values().forEach(store -> store.poison.add(entity));
        application.ledger.poison.add(entity);
        return entity;
    }

    /** Poisons a write, and gives up the first event of the entity that fails. A further write makes the store right again. */
    private String discardEvent(String child, EntityRef entity) throws Exception {
        Children<Connection> children = fanout().children();
        DerivedStore store = application.stores.get(child);
        store.poison.add(entity);
        primary.save(fanout(), application.revision(), entity);
        // The child may be paused, rebuilt or behind, or its filter may exclude the entity.
        for (int i = 0; i < 20 && children.parked(child, entity).isEmpty(); i++) {
            LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
        }
        long newest = fanout().inTransaction(tx -> fanout().find(tx, entity))
                .orElseThrow()
                .version();
        long version = children.parked(child, entity).map(ParkedEntity::version).orElse(newest);
        Children.DiscardResult result = children.discardEvent(child, entity, version, Duration.ofSeconds(2));
        if (result == Children.DiscardResult.DISCARDED && child.equals(Application.AUDITED)) {
            discardedByAudited.add(entity.toString());
        }
        primary.save(fanout(), application.revision(), entity);
        return child + " " + entity + "/" + version + " " + result;
    }

    private Duration startOutage(Duration length) {
        application.stores.values().forEach(store -> store.startOutage(length));
        application.instances.values().forEach(store -> store.startOutage(length));
        return length;
    }

    private void requeueAll() {
        application.stores.values().forEach(store -> store.poison.clear());
        application.ledger.poison.clear();
        application.instances.forEach((key, store) -> {
            store.poison.clear();
            fanout().queue(Application.QUEUE).requeue(key.get(0), key.get(1));
        });
        for (Children.Child child : fanout().children().list()) {
            try {
                if (!child.name().startsWith(Application.RETRIED)
                        && !child.name().equals(Shipments.CHILD)) {
                    fanout().children().requeue(child.name());
                }
            } catch (UnknownChildException switched) {
                trace.add(child.name() + " ended before its requeue");
            }
        }
    }

    /** Makes all events and records 30 days old. Usually waits until retention and pruning have run. */
    private void expireLog() {
        EntityRef marker = appendMarker();
        if (random.nextInt(4) != 0) {
            catchUp();
        }
        lastExpiredWrite = primary.writes();
        if (application.history.window().isPresent()) {
            application.ledger.completeAfter = lastExpiredWrite;
        }
        database.execute("update fanout.event set occurred_at = occurred_at - interval '30 days'");
        database.execute("update fanout.log set committed_at = committed_at - interval '30 days'");
        if (random.nextInt(4) != 0) {
            await("retention").until(() -> DropBehind.hasRetentionRun(database));
            if (!application.history.equals(HistoryPolicy.all())) {
                await("pruning").until(() -> fanout().history(marker).isPruned());
            }
        }
    }

    /** Publishes an entity whose first event is removed under 'latest' and under a window. */
    private EntityRef appendMarker() {
        EntityRef marker = new EntityRef("markers", "marker", Integer.toString(trace.size()));
        Append append = Append.to(marker).eventJson("marker.set", "{}").eventJson("marker.set", "{}");
        try {
            fanout().inTransaction(tx -> fanout().append(tx, append));
        } catch (Exception failure) {
            throw new AssertionError(failure);
        }
        await("published").until(() -> database.number("select count(*) from fanout.outbox") == 0);
        return marker;
    }

    private String attach(boolean fromBeginning) {
        return application.attachLate(fromBeginning, fromBeginning ? lastExpiredWrite : primary.writes())
                + (fromBeginning ? " from the beginning" : " at the tail");
    }

    private void catchUp() {
        resumeAll();
        await("drained").until(fanout()::status, Status::isDrained);
    }

    private void awaitOracle() {
        await("oracle").untilAsserted(() -> assertThat(oracle.findings()).isEmpty());
        assertThat(oracle.strayEvents()).isEmpty();
        assertThat(RevenueTable.lateEvents(database)).isEmpty();
        await("joins").untilAsserted(() -> application.joins.assertEqualToModel(fanout(), database));
    }

    /** Does what the status asks of an operator. Afterwards only a queue that lost records may differ. */
    private void repair() {
        await("repaired").untilAsserted(() -> assertThat(repairOnce()).isEmpty());
    }

    /** Returns what is still to be repaired. */
    private List<Object> repairOnce() {
        requeueAll();
        List<String> idle = new ArrayList<>();
        List<Object> open = new ArrayList<>();
        List<String> projections = projections();
        projections.addAll(Joins.CHILDREN);
        projections.add(Catalog.FEATURED);
        for (String child : projections) {
            Optional<Rebuild> rebuild = fanout().rebuilds().latest(child);
            if (rebuild.isPresent() && !isSwitched(rebuild.get())) {
                open.add(rebuild.get());
            } else {
                idle.add(child);
            }
        }
        Status status = fanout().status();
        status.allChildren().stream().filter(child -> child.parked() > 0).forEach(open::add);
        for (Status.Child child : status.otherChildren()) {
            String name = child.child().replaceAll("@.*", "");
            boolean lostUpstream =
                    name.equals(Application.FORWARDED) && Oracle.needsRebuild(status, Application.FORWARDER);
            if ((child.lost() > 0 || lostUpstream) && reports(status, "switch_blocked", name)) {
                fanout().rebuilds().forceSwitch(name);
            }
        }
        repairLedger(status).ifPresent(open::add);
        for (String child : idle) {
            if (Oracle.needsRebuild(status, child)) {
                open.add(rebuild(child, Rebuilds.Option.INCOMPLETE));
            } else if (application.stores.containsKey(child)
                    && fanout().rebuilds().latest(child).isPresent()) {
                DerivedStore store = application.stores.get(child);
                store.completeAfter = prunedBeforeRebuild.getOrDefault(store, 0L);
            }
        }
        return open;
    }

    /** Returns what the ledger still waits for. Only events that a window or retention has removed justify fewer rows. */
    private Optional<Object> repairLedger(Status status) {
        Optional<Rebuild> running = fanout().rebuilds().latest(Ledger.CHILD).filter(rebuild -> !isSwitched(rebuild));
        if (running.isPresent()) {
            if (status.problems().stream().anyMatch(RebuildProblems::lacksRows)
                    && (application.ledger.completeAfter > 0 || Oracle.needsRebuild(status, Ledger.CHILD))) {
                fanout().rebuilds().acceptFewerRows(Ledger.CHILD);
            }
            return Optional.of(running.get());
        }
        if (Oracle.needsRebuild(status, Ledger.CHILD) || application.ledger.awaitsSwitch()) {
            return Optional.of(rebuildLedger());
        }
        return Optional.empty();
    }

    /** A failure shows whether the relay, the child's cursor or the list of problems has stopped short of the refund. */
    private void awaitParkedRefund() {
        await("parked refund").untilAsserted(() -> {
            Status status = fanout().status();
            List<Status.Child> partitions = status.allChildren().stream()
                    .filter(partition -> partition.child().equals(Refunds.CHILD))
                    .toList();
            assertThat(fanout().inspect().problems(status))
                    .as("problems beside %s and %s", status.lanes(), partitions)
                    .anyMatch(problem -> problem.kind().equals("filter_rollout"));
        });
    }

    private static boolean reports(Status status, String kind, String child) {
        return status.problems().stream()
                .anyMatch(problem ->
                        problem.kind().equals(kind) && problem.subject().equals(child));
    }

    private static boolean isSwitched(Rebuild rebuild) {
        return rebuild.state().isOver() || rebuild.state() == Rebuild.State.DROPPING;
    }

    @Override
    public void close() {
        reader.close();
        application.close();
    }
}
