// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.outage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.AppendRefusedException;
import dev.fanout.Children.Child;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.StartRefusedException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.tests.kit.Accounts;
import dev.fanout.postgres.tests.kit.Books;
import dev.fanout.postgres.tests.kit.Diary;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.ToldTable;
import dev.fanout.testkit.DatabaseTemplate;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

/** A real standby, which streams from its primary until it is cut off, and is promoted. */
@Tag("long")
class StandbyTest {

    private static EmbeddedPostgres primary;
    private static DatabaseTemplate schema;

    private final List<Throwable> outages = new CopyOnWriteArrayList<>();
    private final List<Integer> restored = new CopyOnWriteArrayList<>();
    private final FanoutListener ears = new FanoutListener() {
        @Override
        public void storeUnavailable(Throwable cause) {
            outages.add(cause);
        }

        @Override
        public void restored(int incarnation) {
            restored.add(incarnation);
        }
    };
    private final Diary diary = new Diary();

    private TestDatabase old;
    private TcpProxy replication;
    private EmbeddedPostgres standby;
    private TestDatabase copy;
    /** Where the application looks for its primary. */
    private TcpProxy address;

    @BeforeAll
    static void start() {
        primary = EmbeddedPostgres.builder().set("wal_keep_size", "1GB").start();
        schema = primary.template(empty -> Engines.on(empty).build().close());
    }

    @AfterAll
    static void stop() {
        primary.close();
    }

    @BeforeEach
    void follow() {
        old = schema.newDatabase();
        replication = TcpProxy.inFrontOf(old.jdbcUrl());
        standby = EmbeddedPostgres.builder().standbyOf(replication.port()).start();
        copy = standby.database(old.name());
        address = TcpProxy.inFrontOf(old.jdbcUrl());
    }

    @AfterEach
    void close() {
        address.close();
        standby.close();
        replication.close();
        old.close();
    }

    @Test
    void nothing_is_appended_to_a_standby_and_no_engine_is_built_on_one() throws SQLException {
        awaitCaughtUp();
        try (Fanout<Connection> fanout = Engines.on(old.dataSource()).build();
                Connection tx = copy.connect()) {
            tx.setAutoCommit(false);
            assertThatThrownBy(() -> Engines.append(fanout, tx, "x"))
                    .isInstanceOf(AppendRefusedException.class)
                    .hasMessageContaining("the server is a standby: append on the primary");
        }
        assertThatThrownBy(() -> Engines.on(copy.dataSource()).build())
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("standby")
                .hasMessageContaining("targetServerType=primary");
    }

    @Test
    void an_engine_that_comes_upon_a_standby_in_a_failover_waits_says_why_and_starts_when_it_is_promoted() {
        PGSimpleDataSource application = application();
        Diary other = new Diary();
        try (Fanout<Connection> built = engine(application, "built", diary)) {
            Engines.append(built, "x");
            awaitCaughtUp();
            address.refuse();
            try (Fanout<Connection> unbuilt = engine(application, "unbuilt", other)) {
                unbuilt.start();
                address.moveTo(copy.jdbcUrl());
                address.resume();
                outages.clear();
                built.start();

                assertThat(outages)
                        .singleElement()
                        .satisfies(why -> assertThat(why).hasMessageContaining("the server is a standby"));
                assertThatThrownBy(built::status)
                        .isInstanceOf(StoreUnavailableException.class)
                        .hasMessageContaining("the server is a standby");

                promote();
                diary.awaitLine("x", 1);
                other.awaitLine("x", 1);
            }
        }
    }

    /** A standby may be behind: what it takes for an orphan, or for the tail, need not be one. */
    @Test
    void no_cursor_is_deleted_or_put_at_the_tail_on_a_standby_and_the_sweep_follows_its_promotion() {
        String cursors = "select c::text from fanout.cursor c order by 1";
        PostgresStore store = PostgresStore.of(application());
        try (Fanout<Connection> fanout = Engines.on(Storage.of(store), 1)
                .listener(ears)
                .child("gone", child -> child.of(Engines.STREAM).projection(diary))
                .build()) {
            Engines.append(fanout, "x");
            fanout.children().detach("gone");
            awaitCaughtUp();
            List<String> orphans = copy.column(cursors);
            assertThat(orphans).isNotEmpty();
            String find = new Statements(new SchemaName("fanout")).get("topology/find-orphans");
            assertThat(old.column(find)).hasSize(1);
            assertThat(copy.column(find)).as("orphans, as a standby tells").isEmpty();

            address.moveTo(copy.jdbcUrl());
            fanout.start();
            assertDeferred(() -> Storage.of(store).attachments().sweep(100));
            assertDeferred(() -> fanout.children().attach("gone"));
            assertThat(copy.column(cursors)).isEqualTo(orphans);

            promote();
            Awaitility.await()
                    .atMost(Engines.PATIENCE)
                    .until(() -> copy.column(cursors).isEmpty() && copy.number("select count(*) from fanout.log") == 1);
            fanout.children().attach("gone");
            assertThat(copy.column("select position from fanout.cursor")).containsExactly("1");
        }
    }

    private static void assertDeferred(ThrowingCallable move) {
        assertThatThrownBy(move)
                .isInstanceOf(StoreUnavailableException.class)
                .hasMessageContaining("the server is a standby");
    }

    /** What the old primary alone had is lost, and was delivered: the new one's word counts, and foreign stores are told so. */
    @Test
    void a_running_engine_goes_on_with_a_promoted_standby_that_lacks_the_last_commits() throws Exception {
        ToldTable table = new ToldTable("told");
        table.create(old);
        Index index = new Index();
        try (HikariDataSource pool = pool(application());
                Fanout<Connection> fanout = Engines.on(pool)
                        .listener(ears)
                        .child("diary", child -> child.of(Engines.STREAM).projection(diary))
                        .child("index", child -> child.of(Engines.STREAM).selfGated(index))
                        .child("table", child -> child.of(Engines.STREAM).transactional(table))
                        .build()) {
            fanout.start();
            append(fanout, "x", "x", "y");
            new Books(old).awaitDrained();
            try (Connection holder = old.connect()) {
                holder.setAutoCommit(false);
                holder.createStatement().execute("lock table fanout.log in share mode");
                append(fanout, "x", "y");
                awaitCaughtUp();
                // what the standby has is committed, and not published
                replication.refuse();
                holder.commit();
            }
            append(fanout, "x", "x", "z");
            new Books(old).awaitDrained();
            int before = diary.size();

            address.moveTo(copy.jdbcUrl());
            promote();
            append(fanout, "x", "z", "y");
            new Books(copy).awaitDrained();

            assertThat(table.contents(copy)).containsExactly("x 1 2 3 4", "y 1 2 3", "z 1");
            assertThat(new LinkedHashSet<>(diary.lines().subList(before, diary.size())))
                    .extracting(Diary.Line::toString)
                    .containsExactly("x v3", "y v2", "x v4", "z v1", "y v3");
            assertThat(index.events.values()).containsExactlyInAnyOrderElementsOf(newest(copy));
            assertThat(restored).containsExactly(1);
            assertThat(fanout.children().list())
                    .filteredOn(Child::needsRebuild)
                    .extracting(Child::name)
                    .containsExactlyInAnyOrder("diary", "index");
        }
        new Books(copy).assertBalanced();
        Accounts.assertConserved(copy);
    }

    /** A store outside the database that compares versions itself, and holds the event that won of each asset. */
    private static final class Index implements Projection {

        private final Map<String, Long> versions = new ConcurrentHashMap<>();
        private final Map<String, String> events = new ConcurrentHashMap<>();

        @Override
        public Outcome apply(Event event) {
            String asset = event.entity().id();
            if (versions.merge(asset, event.gateVersion(), Math::max) == event.gateVersion()) {
                events.put(asset, event.id().toString());
            }
            return Outcome.applied();
        }
    }

    private static List<String> newest(TestDatabase database) {
        return database.column(
                "select e.id from fanout.event e join fanout.entity n on n.no = e.entity_no and n.version = e.version");
    }

    private static void append(Fanout<Connection> fanout, String... assets) {
        for (String asset : assets) {
            Engines.again(fanout, tx -> Engines.append(fanout, tx, asset));
        }
    }

    private Fanout<Connection> engine(DataSource application, String child, Projection projection) {
        return Engines.on(application)
                .listener(ears)
                .child(child, c -> c.of(Engines.STREAM).projection(projection).fromBeginning())
                .build();
    }

    private PGSimpleDataSource application() {
        PGSimpleDataSource application = new PGSimpleDataSource();
        application.setUrl(address.jdbcUrl());
        application.setUser(old.user());
        return application;
    }

    private static HikariDataSource pool(DataSource application) {
        HikariDataSource pool = new HikariDataSource();
        pool.setDataSource(application);
        pool.setMaximumPoolSize(4);
        pool.setConnectionTimeout(1_000);
        return pool;
    }

    private void awaitCaughtUp() {
        String end = old.text("select pg_current_wal_insert_lsn()");
        TestDatabase readable = standby.database(standby.maintenanceDatabase());
        Awaitility.await()
                .atMost(Engines.PATIENCE)
                .until(() -> readable.text("select pg_last_wal_replay_lsn() >= ?::pg_lsn", end)
                        .equals("t"));
    }

    private void promote() {
        copy.text("select pg_promote()");
    }
}
