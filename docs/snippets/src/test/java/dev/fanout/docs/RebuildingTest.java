// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Baseline;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Inspectable;
import dev.fanout.Outcome;
import dev.fanout.Progress;
import dev.fanout.ProgressBar;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.Settings;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The snippets on rebuilds, on the history that they take, and on what may go of it. */
@FanoutTest
class RebuildingTest {

    private static final Duration SOON = Duration.ofSeconds(30);

    private final TestDatabase database;

    RebuildingTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void empty() {
        database.reset();
    }

    private static final AtomicInteger MAILS = new AtomicInteger();

    private static void sendMail(Event unused) {
        MAILS.incrementAndGet();
    }

    static final class Names implements Projection, Inspectable<Projection> {

        // One map per generation. A search engine would use one index per generation.
        private final Map<Integer, Map<String, String>> copies = new ConcurrentHashMap<>();
        private volatile int serving;

        @Override
        public Outcome apply(Event event) {
            return write(0, event);
        }

        @Override
        public void reset() {
            copy(0).clear();
        }

        @Override
        public Projection open(int generation) {
            return event -> write(generation, event);
        }

        @Override
        public void activate(int generation) {
            serving = generation; // a search engine would move its alias here
        }

        @Override
        public void drop(int generation) {
            copies.remove(generation);
        }

        @Override
        public Optional<String> read(int generation, EntityRef entity) {
            return Optional.ofNullable(copy(generation).get(entity.id()));
        }

        private Outcome write(int generation, Event event) {
            copy(generation).put(event.entity().id(), event.payload().json());
            if (!event.replayed()) {
                sendMail(event); // run side effects for new events only
            }
            return Outcome.applied();
        }

        private Map<String, String> copy(int generation) {
            return copies.computeIfAbsent(generation, n -> new ConcurrentHashMap<>());
        }

        Optional<String> find(String id) {
            return read(serving, EntityRef.of("asset", id));
        }
    }

    private static Fanout<Connection> started(HikariDataSource dataSource, Names names) {
        Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(dataSource)).stream(
                        "assets", s -> s.entities("asset").partitions(2))
                .child("names", c -> c.of("assets").projection(names))
                .settings(Settings.defaults()
                        .reconcileInterval(Duration.ofMillis(100))
                        .heartbeatInterval(Duration.ofMillis(300))
                        .leaseLength(Duration.ofSeconds(3)))
                .build();
        fanout.start();
        return fanout;
    }

    @Test
    void again_beside_and_to_practise() throws Exception {
        Names names = new Names();
        try (HikariDataSource dataSource = database.pool(6);
                Fanout<Connection> fanout = started(dataSource, names)) {
            for (int i = 0; i < 20; i++) {
                String id = "a" + i;
                fanout.inTransaction(
                        tx -> fanout.append(tx, Append.to("asset", id).event("asset.named", "name of " + id)));
            }
            await().atMost(SOON).until(() -> fanout.status().isDrained());
            // snippet: rebuild
            fanout.rebuilds().start("names"); // calls reset(), then replays the history
            Rebuild report = fanout.rebuilds()
                    .await("names", Duration.ofHours(1), ProgressBar.on(System.err))
                    .orElseThrow();
            // end
            assertThat(report.state()).isEqualTo(Rebuild.State.DONE);
            assertThat(names.find("a7")).contains("\"name of a7\"");
            assertThat(MAILS).hasValue(20);
            fanout.rebuilds().start("names", Rebuilds.Option.BESIDE);
            assertThat(ended(fanout).state()).isEqualTo(Rebuild.State.DONE);
            assertThat(names.serving).isEqualTo(1);
            assertThat(names.find("a7")).contains("\"name of a7\"");
            fanout.rebuilds().start("names", Rebuilds.Option.DRILL);
            assertThat(ended(fanout).cause()).isEmpty();
            long removed = fanout.rebuilds().pruneHistory(Duration.ofDays(365 * 7), false);
            assertThat(removed).isZero();
        }
    }

    private static Rebuild ended(Fanout<Connection> fanout) {
        return fanout.rebuilds().await("names", SOON, progress -> {}).orElseThrow();
    }

    static final class AssetRows implements Baseline<Connection> {

        @Override
        public List<Row> next(Connection tx, String after, int limit) throws SQLException {
            List<Row> rows = new ArrayList<>();
            try (PreparedStatement read =
                    tx.prepareStatement("select id, name from asset where id > ? order by id limit ? for share")) {
                read.setString(1, after == null ? "" : after);
                read.setInt(2, limit);
                ResultSet row = read.executeQuery();
                while (row.next()) {
                    String id = row.getString(1);
                    rows.add(new Row(id, Append.to("asset", id).event("asset.imported", row.getString(2))));
                }
            }
            return rows;
        }
    }

    @Test
    void an_import_with_its_own_event_type_sends_no_mail() throws Exception {
        database.execute("drop table if exists asset");
        database.execute("create table asset as select 'old' as id, 'Old' as name");
        List<String> indexed = new CopyOnWriteArrayList<>();
        List<String> mailed = new CopyOnWriteArrayList<>();
        Projection search = recording(indexed);
        Projection mailer = recording(mailed);
        try (HikariDataSource dataSource = database.pool(6)) {
            var builder = Fanout.builder(PostgresStore.of(dataSource)).stream("assets", s -> s.entities("asset"));
            builder.child("search", c -> c.of("assets").projection(search));
            builder.child(
                    "mail",
                    c -> c.of("assets").filter(Filter.type("asset.created")).projection(mailer));
            Fanout<Connection> fanout = builder.build();
            fanout.rebuilds().importBaseline("existing-assets", new AssetRows(), ProgressBar.on(System.err));
            try (fanout) {
                fanout.start();
                fanout.inTransaction(
                        tx -> fanout.append(tx, Append.to("asset", "new").event("asset.created", "New")));
                await().atMost(SOON).until(() -> indexed.contains("new") && mailed.contains("new"));
            }
        } finally {
            database.execute("drop table asset");
        }
        assertThat(indexed).containsExactly("old", "new");
        assertThat(mailed).containsExactly("new");
    }

    private static Projection recording(List<String> ids) {
        return event -> {
            ids.add(event.entity().id());
            return Outcome.applied();
        };
    }

    @Test
    void a_table_from_before() throws Exception {
        database.execute(
                "create table asset as select 'a' || i as id, 'name of a' || i as name from generate_series(1, 700) i");
        Names names = new Names();
        try (HikariDataSource dataSource = database.pool(6);
                Fanout<Connection> fanout = started(dataSource, names)) {
            Progress imported =
                    fanout.rebuilds().importBaseline("existing-assets", new AssetRows(), ProgressBar.on(System.err));
            assertThat(imported.done()).isEqualTo(700);
            await().atMost(SOON).until(() -> names.copy(0).size() == 700);
        }
    }
}
