// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.CodecException;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.handler.CallGrouping;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Values orders at their product's price of the moment, in a transactional child. The orders belong to one or several tenants, and
 * the products to the default tenant or to the order's. The database fails, a pool times out or a table is locked beyond the handler's timeout, while
 * owners die and the child is rebuilt. The child must end equal to the model.
 *
 * <p>Poison events, which later heal, fail in the handler, its decoder or its filter, and must change nothing either. They belong to
 * one tenant or to all. At the end, one tenant's price fails: its orders must wait, and in an inferred join the others must not.
 *
 * <p>For half of the seeds, events also fail in the ways that let others pass. The child must then equal the model or have a warning,
 * and a rebuild must end both. The same holds if its filter suggests one entity type and it declares no join, because a new owner then
 * holds the partition only after it has received both types.
 */
final class JoinPhase {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final int EVENTS = 60;
    private static final String CHILD = "values";
    private static final List<String> STATES = List.of("42P01", "42703", "25006", "57014", "40P01", "08006");

    private static final List<List<String>> TENANTS = List.of(
            List.of(EntityRef.DEFAULT_TENANT),
            List.of("a", "b", "c"),
            List.of("a", "a", "a", "b", EntityRef.DEFAULT_TENANT));

    /** The owner of each product, by its number. */
    private static final List<String> OWNERS =
            List.of(EntityRef.DEFAULT_TENANT, EntityRef.DEFAULT_TENANT, "a", "b", "c");

    /** The batch size of a slow child, so that a few dozen events fill its window and the reader reads ahead. */
    private static final int SMALL_BATCH = 16;

    /** What the handler meets until {@link #downUntil}. */
    private enum Outage {
        REFUSED_STATEMENT,
        EXHAUSTED_POOL,
        FULL_POOL,
        LOCKED_TABLE
    }

    /** Where a poison event fails until {@link #poisonUntil}. */
    private enum Poison {
        HANDLER,
        CONSTRAINT,
        DECODER,
        FILTER
    }

    private final Random random;
    private final ViolationReporter violations;
    private final @Nullable ListCalls lists;
    private final CoroutineScheduler scheduler;
    private final CoroutineProcess world;
    private final MemoryDatabase database;
    private final boolean hasOtherFailures;
    private final boolean isPerEvent;
    private final boolean filterSuggestsOneType;
    private final boolean declaresJoin;
    private final List<String> tenants;

    /** How many of four events concern a product of the default tenant, instead of their own tenant's. */
    private final int sharedOfFour;

    /** The duration of the handler's statement in nanoseconds, or 0 if the child is fast. */
    private final long statementNanos;

    /** The rows that the child must end with. */
    private final Map<String, String> model = new HashMap<>();

    private Runnable kill = () -> {};
    private long downUntil;
    private Outage outage = Outage.REFUSED_STATEMENT;
    private String state = "";
    private int appended;
    private long poisonUntil;
    private Poison poison = Poison.HANDLER;
    private String poisonType = "";
    private String poisonTenant = "";
    private long failingUntil;
    private String failingType = "";
    private Outcome failure = Outcome.applied();

    JoinPhase(long seed, ViolationReporter violations) {
        this(seed, violations, null);
    }

    JoinPhase(long seed, ViolationReporter violations, @Nullable ListCalls lists) {
        this.lists = lists;
        this.random = new Random((seed + 1) * 0xbf58476d1ce4e5b9L);
        this.violations = violations;
        this.scheduler = new CoroutineScheduler(random);
        this.world = scheduler.newProcess();
        this.database = MemoryDatabase.create(SteppingClock.over(scheduler::now, Instant.EPOCH));
        this.hasOtherFailures = random.nextBoolean();
        this.isPerEvent = random.nextInt(3) == 0 && lists == null;
        this.filterSuggestsOneType = random.nextInt(3) == 0;
        this.declaresJoin = random.nextInt(3) == 0;
        this.tenants = TENANTS.get(random.nextInt(TENANTS.size()));
        this.statementNanos = random.nextInt(4) == 0 ? random.nextLong(SECOND / 20, SECOND / 2) : 0;
        this.sharedOfFour = List.of(0, 1, 4).get(random.nextInt(3));
        this.downUntil = scheduler.now();
        this.failingUntil = scheduler.now();
        this.poisonUntil = scheduler.now();
    }

    static void runIfSelected(Options options, ViolationReporter violations) {
        if (options.has(Use.APPEND_ORDER)) {
            new JoinPhase(options.seed(), violations).run();
        }
    }

    void run() {
        try (scheduler) {
            restart();
            Fanout<MemoryTransaction> api = engine(database.connect(world), world);
            int backlogAt = statementNanos > 0 ? random.nextInt(EVENTS / 2) : Integer.MAX_VALUE;
            while (appended < EVENTS) {
                if (appended >= backlogAt) {
                    backlogAt = Integer.MAX_VALUE;
                    appendBacklog(api);
                }
                append(api, random.nextInt(3) == 0);
                disturb(api);
                pass(random.nextLong(random.nextBoolean() ? SECOND / 10 : 4 * SECOND));
            }
            pass(Math.max(0, Math.max(Math.max(downUntil, poisonUntil), failingUntil) - scheduler.now()));
            awaitDelivery(api);
            failOneTenant(api);
            awaitDelivery(api);
            boolean mayWarn = hasOtherFailures || (filterSuggestsOneType && !declaresJoin);
            expect(mayWarn || !hasWarning(api), "outages and poison events break no order");
            if (hasWarning(api)) {
                api.rebuilds().start(CHILD);
                awaitDelivery(api);
                expect(!hasWarning(api), "a rebuild ends the warning");
            }
            try (MemoryTransaction tx = database.begin()) {
                model.forEach((key, value) -> expect(
                        tx.get(key).orElse("").equals(value), key + " has the price " + value + ", or a warning"));
            }
        }
    }

    private void failOneTenant(Fanout<MemoryTransaction> api) {
        poisonUntil = Long.MAX_VALUE;
        poison = Poison.values()[random.nextInt(Poison.values().length)];
        poisonType = "product";
        poisonTenant = "a";
        append(api, true, "a", OWNERS.indexOf("a"));
        String waiting = append(api, false, "a", OWNERS.indexOf("a"));
        pass(random.nextLong(20 * SECOND));
        if (random.nextBoolean()) {
            restart();
        }
        append(api, true, "b", OWNERS.indexOf("b"));
        String passing = append(api, false, "b", OWNERS.indexOf("b"));
        for (int i = 0; i < 40 && !declaresJoin && !isValued(passing); i++) {
            pass(3 * SECOND);
        }
        expect(declaresJoin || isValued(passing), "other tenants pass a held one");
        expect(filterSuggestsOneType || !isValued(waiting), "a held tenant's order waits for its price");
        poisonUntil = scheduler.now();
    }

    private boolean isValued(String order) {
        try (MemoryTransaction tx = database.begin()) {
            return tx.get(order).isPresent();
        }
    }

    /** Prices are rare in some backlogs, so that tenants take turns before the reader finds the first one. */
    private void appendBacklog(Fanout<MemoryTransaction> api) {
        int ordersPerPrice = random.nextBoolean() ? 2 : 2 * SMALL_BATCH;
        for (int i = 0; i < 3 * SMALL_BATCH; i++) {
            append(api, random.nextInt(ordersPerPrice + 1) == 0);
        }
    }

    private void append(Fanout<MemoryTransaction> api, boolean isPrice) {
        String tenant = tenants.get(random.nextInt(tenants.size()));
        append(api, isPrice, tenant, random.nextInt(4) < sharedOfFour ? random.nextInt(2) : OWNERS.indexOf(tenant));
    }

    /** Returns the id of the product or the order. */
    private String append(Fanout<MemoryTransaction> api, boolean isPrice, String tenant, int product) {
        int n = appended++;
        String id = isPrice ? "p" + product : "o" + n;
        Append append = isPrice
                ? Append.to(new EntityRef(OWNERS.get(product), "product", id)).event("order.priced", n)
                : Append.to(new EntityRef(tenant, "order", id)).event("order.placed", product);
        try (MemoryTransaction tx = database.begin()) {
            api.append(tx, append);
            tx.commit();
        }
        model.put(id, isPrice ? String.valueOf(n) : model.getOrDefault("p" + product, ""));
        return id;
    }

    private void disturb(Fanout<MemoryTransaction> api) {
        int choice = random.nextInt(40);
        long until = scheduler.now() + random.nextLong(random.nextBoolean() ? 5 * SECOND : 60 * SECOND);
        if (choice < 3) {
            outage = Outage.values()[random.nextInt(Outage.values().length)];
            downUntil = outage == Outage.LOCKED_TABLE || outage == Outage.FULL_POOL
                    ? until + random.nextLong(90 * SECOND)
                    : until;
            state = STATES.get(random.nextInt(STATES.size()));
        } else if (choice < 5 && hasOtherFailures) {
            failingUntil = until;
            failingType = List.of("product", "order", "").get(random.nextInt(3));
            failure = random.nextBoolean()
                    ? Outcome.park("rejected")
                    : Outcome.failed(new SQLException("no parent", "23503"));
        } else if (choice == 5) {
            restart();
        } else if (choice == 6 && !isRebuilding(api)) {
            api.rebuilds().start(CHILD);
        } else if (choice == 7 && hasOtherFailures) {
            parkPriceAndDeployFix(api);
        } else if (choice == 8 || choice == 9) {
            poisonUntil = until;
            poison = Poison.values()[random.nextInt(Poison.values().length)];
            poisonType = List.of("product", "order", "").get(random.nextInt(3));
            poisonTenant = random.nextBoolean() ? "" : tenants.get(random.nextInt(tenants.size()));
        }
    }

    private boolean isPoison(Event event) {
        return scheduler.now() < poisonUntil
                && event.entity().type().startsWith(poisonType)
                && event.entity().tenant().startsWith(poisonTenant);
    }

    private boolean accepts(Event event) {
        if (poison == Poison.FILTER && isPoison(event)) {
            throw new IllegalStateException("a bug in the filter");
        }
        return true;
    }

    /** Only the store then tells the new owner that a price is parked. */
    private void parkPriceAndDeployFix(Fanout<MemoryTransaction> api) {
        failingUntil = scheduler.now() + 3 * SECOND;
        failingType = "product";
        failure = Outcome.park("rejected");
        append(api, true);
        pass(3 * SECOND);
        restart();
    }

    private void restart() {
        kill.run();
        CoroutineProcess process = scheduler.newProcess();
        MemoryStore store = database.connect(process);
        kill = () -> {
            process.kill();
            store.cut();
            store.close();
        };
        engine(store, process).start();
    }

    private Fanout<MemoryTransaction> engine(MemoryStore store, CoroutineProcess process) {
        Settings settings = statementNanos > 0 ? Settings.defaults().slabRecords(SMALL_BATCH) : Settings.defaults();
        Values values = lists == null ? new Values(process) : new ValuesFromLists(process, lists);
        return Fanout.builder(store)
                .codec(new IntegerCodec())
                .settings(settings)
                .filter("accepts", this::accepts)
                .stream("sales", stream -> stream.entities("product", "order"))
                .child(CHILD, child -> withOptions(child.of("sales").transactional(values)))
                .build();
    }

    private ChildSpec<MemoryTransaction> withOptions(ChildSpec<MemoryTransaction> plain) {
        ChildSpec<MemoryTransaction> child = isPerEvent ? plain.transactionPerEvent() : plain;
        child = filterSuggestsOneType ? child.filter(Filter.type("order.*")) : child.filter("accepts");
        return declaresJoin ? child.joins(true) : child;
    }

    private class Values implements TransactionalProjection<MemoryTransaction> {
        private final CoroutineProcess process;

        Values(CoroutineProcess process) {
            this.process = process;
        }

        @Override
        public Outcome apply(Event event, MemoryTransaction tx) throws SQLException {
            awaitAnswer(statementNanos);
            if (scheduler.now() < downUntil) {
                switch (outage) {
                    case REFUSED_STATEMENT -> throw new SQLException("the database fails", state);
                    case EXHAUSTED_POOL -> throw new SQLTransientConnectionException("no connection is available");
                    case FULL_POOL -> {
                        if (!process.sleep(downUntil - scheduler.now())) {
                            throw new SQLException("the wait for a connection has ended", new InterruptedException());
                        }
                    }
                    case LOCKED_TABLE -> awaitAnswer(downUntil - scheduler.now());
                }
            }
            if (isPoison(event)) {
                switch (poison) {
                    case HANDLER -> throw new IllegalStateException("a bug");
                    case CONSTRAINT -> throw new SQLException("invalid", declaresJoin ? "23503" : "22001");
                    case DECODER -> throw new CodecException("unknown constant", new IllegalArgumentException());
                    case FILTER -> {}
                }
            }
            if (scheduler.now() < failingUntil && event.entity().type().startsWith(failingType)) {
                return failure;
            }
            String value = event.payload().json();
            tx.put(
                    event.entity().id(),
                    event.type().equals("order.priced")
                            ? value
                            : tx.get("p" + value).orElse(""));
            return Outcome.applied();
        }

        /** Fails as pgJDBC does if the handler's timeout comes first. */
        private void awaitAnswer(long nanos) throws SQLException {
            if (nanos > 0 && !process.sleep(nanos)) {
                throw new SQLException("the server has not answered", "08006", new SocketTimeoutException());
            }
        }

        @Override
        public void reset(MemoryTransaction tx) {
            model.keySet().forEach(key -> tx.put(key, ""));
        }
    }

    private final class ValuesFromLists extends Values implements CallGrouping {
        private final ListCalls calls;

        ValuesFromLists(CoroutineProcess process, ListCalls calls) {
            super(process);
            this.calls = calls;
        }

        @Override
        public boolean mayJoin(Event first, int size, Event next) {
            return calls.mayJoin(first, size, next);
        }

        @Override
        public int eventsPerTransaction() {
            return calls.eventsPerTransaction();
        }

        @Override
        public List<Outcome> apply(List<Event> list, MemoryTransaction tx) throws Exception {
            return calls.call(list, violations, () -> super.apply(list, tx));
        }
    }

    private static boolean isRebuilding(Fanout<MemoryTransaction> api) {
        return api.rebuilds()
                .latest(CHILD)
                .filter(rebuild -> !rebuild.state().isOver())
                .isPresent();
    }

    private static boolean hasWarning(Fanout<MemoryTransaction> api) {
        return api.status().problems().stream().anyMatch(ProblemKind.ORDER_BROKEN::is);
    }

    private void awaitDelivery(Fanout<MemoryTransaction> api) {
        BooleanSupplier delivered = () -> {
            var parked = api.children().parked(CHILD);
            parked.forEach(one -> api.children().requeue(CHILD, one.entity()));
            return parked.isEmpty() && api.status().isDrained() && !isRebuilding(api);
        };
        for (int i = 0; i < 200 && !delivered.getAsBoolean(); i++) {
            pass(3 * SECOND);
        }
        expect(delivered.getAsBoolean() && scheduler.failure() == null, "the child catches up");
    }

    private void pass(long nanos) {
        scheduler.await(world, nanos, () -> false);
    }

    private void expect(boolean holds, String expectation) {
        if (!holds) {
            violations.violated(
                    Invariant.APPEND_ORDER,
                    "expected that " + expectation + ": otherFailures=" + hasOtherFailures + " filterSuggestsOneType="
                            + filterSuggestsOneType + " declaresJoin=" + declaresJoin + " tenants=" + tenants
                            + " sharedOfFour=" + sharedOfFour + " statementNanos=" + statementNanos + " failure="
                            + scheduler.failure());
        }
    }
}
