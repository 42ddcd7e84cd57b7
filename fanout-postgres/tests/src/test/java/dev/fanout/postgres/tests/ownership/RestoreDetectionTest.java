// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.ownership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Children.Child;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.InstalledPostgres;
import dev.fanout.testkit.DatabaseTemplate;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores within one cluster, with the real client programs. The new change must win in a self-gated store. */
@Tag("long")
class RestoreDetectionTest {

    private static EmbeddedPostgres server;

    @TempDir
    private Path directory;

    private final Map<String, Event> index = new ConcurrentHashMap<>();
    private TestDatabase database;

    @BeforeAll
    static void startServer() {
        server = InstalledPostgres.builder().start();
    }

    @AfterAll
    static void stopServer() {
        if (server != null) {
            server.close();
        }
    }

    @BeforeEach
    void createDatabase() {
        database = server.createDatabase();
    }

    @AfterEach
    void dropDatabase() {
        database.close();
    }

    @Test
    void one_dump_restored_twice_while_no_process_runs_gets_two_incarnations() throws Exception {
        writeInNewProcess("first");
        dump();
        writeInNewProcess("lost");
        for (String value : List.of("second", "third")) {
            administer("drop database " + database.name() + " with (force)");
            administer("create database " + database.name());
            client("pg_restore", dumpFile());
            writeInNewProcess(value);
        }
        try (Fanout<Connection> fanout = engine(database.dataSource())) {
            assertThat(fanout.children().list()).allMatch(Child::needsRebuild);
        }
    }

    @Test
    void a_restore_that_recreates_the_tables_is_noticed_by_a_running_process() throws Exception {
        try (Fanout<Connection> fanout = engine(database.dataSource())) {
            fanout.start();
            write(fanout, "first");
            dump();
            write(fanout, "lost");
            for (String value : List.of("second", "third")) {
                // the restore takes its locks in another order than the engine, and may lose a deadlock
                Awaitility.await().atMost(Engines.PATIENCE).untilAsserted(() -> {
                    client("pg_restore", "--clean", "--single-transaction", dumpFile());
                });
                write(fanout, value);
            }
        }
    }

    @Test
    void a_database_that_is_replaced_by_an_earlier_copy_is_noticed() throws Exception {
        writeInNewProcess("first");
        database.terminateBackends();
        administer("create database earlier template " + database.name());
        writeInNewProcess("lost");
        administer("drop database " + database.name() + " with (force)");
        administer("alter database earlier rename to " + database.name());

        writeInNewProcess("second");
    }

    @Test
    void rows_that_are_reloaded_twice_get_two_incarnations_when_the_restores_are_reported() {
        writeInNewProcess("first");
        TableBackup backup = new TableBackup(database);
        for (String value : List.of("second", "third")) {
            backup.restore();
            try (Fanout<Connection> fanout = engine(database.dataSource())) {
                fanout.restored();
                fanout.start();
                write(fanout, value);
            }
            awaitNextClockStep();
        }
    }

    @Test
    void a_running_process_never_lets_the_incarnation_go_back() {
        try (Fanout<Connection> fanout = engine(database.dataSource())) {
            fanout.start();
            database.execute("insert into fanout.incarnation (no, system, timeline, cause)"
                    + " select 30000, system, timeline, 'test' from fanout.timeline()");
            fanout.restored();
            write(fanout, "first");
            database.execute("delete from fanout.incarnation where no > 0");

            Awaitility.await().atMost(Engines.PATIENCE).until(() -> incarnation(database) > 30_000);
        }
    }

    @Test
    void vacuum_full_and_a_restart_are_not_restores() {
        writeInNewProcess("first");
        database.execute("vacuum full");
        server.stop();
        server.restart();
        writeInNewProcess("second");

        assertThat(index.get("x").incarnation()).isZero();
    }

    @Test
    void a_copy_of_a_template_starts_in_the_first_incarnation_and_outlives_the_template() {
        TestDatabase copy;
        try (DatabaseTemplate template = server.template(source -> {
            try (Fanout<Connection> fanout = engine(source)) {
                Engines.append(fanout, "seed");
            }
        })) {
            copy = template.newDatabase();
            engine(copy.dataSource()).close();
        }
        try (copy;
                Fanout<Connection> fanout = engine(copy.dataSource())) {
            fanout.start();
            write(fanout, "first");

            assertThat(incarnation(copy)).isZero();
        }
    }

    private void awaitNextClockStep() {
        Awaitility.await()
                .atMost(Engines.PATIENCE)
                .until(() ->
                        database.number("select floor(120 * power(extract(epoch from now() - min(began_at)), 0.25))"
                                        + " - max(no) from fanout.incarnation")
                                > 0);
    }

    private static long incarnation(TestDatabase of) {
        return of.number("select max(no) from fanout.incarnation");
    }

    private Fanout<Connection> engine(DataSource source) {
        return Engines.on(source)
                .child(
                        "index",
                        child -> child.of(Engines.STREAM).selfGated(this::apply).fromBeginning())
                .build();
    }

    private Outcome apply(Event event) {
        index.merge(event.entity().id(), event, (old, next) -> next.gateVersion() > old.gateVersion() ? next : old);
        return Outcome.applied();
    }

    private void writeInNewProcess(String value) {
        try (Fanout<Connection> fanout = engine(database.dataSource())) {
            fanout.start();
            write(fanout, value);
        }
    }

    /** Appends a value and waits until the index holds it. */
    private void write(Fanout<Connection> fanout, String value) {
        String json = "\"" + value + "\"";
        Engines.again(fanout, tx -> fanout.append(tx, Append.to("asset", "x").eventJson("set", json)));
        Awaitility.await()
                .atMost(Engines.PATIENCE)
                .untilAsserted(() -> assertThat(index.get("x"))
                        .isNotNull()
                        .extracting(event -> event.payload().json())
                        .isEqualTo(json));
    }

    private String dumpFile() {
        return directory.resolve("dump").toString();
    }

    private void dump() throws Exception {
        client("pg_dump", "--format=custom", "--file=" + dumpFile());
    }

    private void client(String program, String... arguments) throws Exception {
        InstalledPostgres.runClient(database, program, arguments);
    }

    private static void administer(String sql) throws SQLException {
        try (Connection connection = server.connect(server.maintenanceDatabase());
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
