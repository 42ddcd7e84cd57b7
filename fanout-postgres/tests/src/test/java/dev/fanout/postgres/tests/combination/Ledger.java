// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.combination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.fixture.SwitchFaults;
import dev.fanout.fixture.SwitchFaults.Fault;
import dev.fanout.fixture.SwitchFaults.Step;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** A read model that names its two tables. Both have each entity's amount, and a foreign key links them. */
final class Ledger {

    static final String CHILD = "ledger";

    private static final List<String> TABLES = List.of("ledger", "ledger_line");

    private static final String UPSERT = """
            with head as (insert into ledger values (?, ?) on conflict (entity) do update set amount = excluded.amount returning *)
            insert into ledger_line select * from head
                on conflict on constraint ledger_line_pkey do update set amount = excluded.amount""";

    /** Whether rebuilds fill copies. Otherwise a publication of all tables refuses that, and they empty the tables. */
    final boolean inCopies;

    /** The entities whose events the read model refuses. */
    final Set<EntityRef> poison = ConcurrentHashMap.newKeySet();

    /** The tables may lack entities whose last write is not after this one, because a history window removed their events. */
    volatile long completeAfter;

    private final TestDatabase database;
    private final AtomicInteger switches = new AtomicInteger();
    private final SplittableRandom random;
    private SwitchFaults faults;
    private Connection lockHolder;

    /** Every fourth seed rebuilds in place. */
    Ledger(TestDatabase database, long seed) {
        this.database = database;
        this.inCopies = seed % 4 != 0;
        this.random = new SplittableRandom(seed);
    }

    /** Also publishes all tables that exist, which makes updates and deletions fail on one without a replica identity. */
    void createTables() {
        database.execute("""
                create table ledger (entity text primary key, amount bigint not null);
                create table ledger_line (entity text primary key references ledger on delete cascade, amount bigint not null)""");
        if (inCopies) {
            faults = new SwitchFaults(database, "ledger");
        }
        // ALL TABLES is Debezium's default.
        database.execute("create publication everything for " + (inCopies ? "table " + tableNames() : "all tables"));
    }

    private String tableNames() {
        return database.text("""
                select string_agg(oid::regclass::text, ', ') from pg_class
                 where relkind = 'r' and relpersistence = 'p' and relnamespace::regnamespace::text in ('fanout', 'public')""");
    }

    /** Declares the child on a node, which the supplier returns once it is built. */
    void declare(FanoutBuilder<Connection> builder, Supplier<Fanout<Connection>> node) {
        TablesProjection projection = new TablesProjection(CHILD, TABLES, this::apply, node, switches::incrementAndGet);
        builder.child(
                CHILD, c -> c.of(Application.STREAM).transactional(projection).joins(false));
    }

    /** Draws a fault for the next attempts to switch: an error or a lost connection at one step, or a lock until {@link #unlock}. */
    String disturbSwitch() throws SQLException {
        unlock();
        if (random.nextInt(3) == 0) {
            String mode = random.nextBoolean() ? "share update exclusive" : "row share";
            lockHolder = database.connect();
            lockHolder.setAutoCommit(false);
            try (Statement statement = lockHolder.createStatement()) {
                statement.execute("lock table ledger_line in " + mode + " mode");
            }
            return "a lock in " + mode + " mode";
        }
        Step step = List.of(Step.values()).get(random.nextInt(Step.values().length));
        Fault fault = random.nextBoolean() ? Fault.ERROR : Fault.LOST_CONNECTION;
        faults.arm(step, fault, 1 + random.nextInt(2));
        return fault + " at " + step;
    }

    void unlock() throws SQLException {
        if (lockHolder != null) {
            lockHolder.close();
            lockHolder = null;
        }
    }

    private Outcome apply(Event event, Connection tx) throws SQLException {
        if (!event.deleted() && poison.contains(event.entity())) {
            return Outcome.park("poison");
        }
        try (PreparedStatement statement =
                tx.prepareStatement(event.deleted() ? "delete from ledger where entity = ?" : UPSERT)) {
            statement.setString(1, event.entity().toString());
            if (!event.deleted()) {
                statement.setLong(2, DerivedStore.amountOf(event));
            }
            statement.execute();
        }
        return Outcome.applied();
    }

    /** Returns the amount that readers see, or null. */
    Long amount(EntityRef entity) {
        return database.column("select amount from ledger where entity = ?", entity.toString()).stream()
                .map(Long::valueOf)
                .findFirst()
                .orElse(null);
    }

    /** Returns whether the seed has yet to cover a switch. */
    boolean awaitsSwitch() {
        return inCopies && switches.get() == 0;
    }

    void assertCopiesDropped() {
        assertThat(database.column("select nspname from pg_namespace where nspname like 'fanout_copy%'"))
                .isEmpty();
    }
}
