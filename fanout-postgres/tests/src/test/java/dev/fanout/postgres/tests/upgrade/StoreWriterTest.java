// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.InstalledPostgres;
import dev.fanout.postgres.tests.kit.MarkedStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks which copies of a database count as the writer of its external stores. */
@Tag("long")
@FanoutTest
class StoreWriterTest {

    private final AtomicReference<String> owners = new AtomicReference<>("");
    private final List<String> written = new CopyOnWriteArrayList<>();

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_moved_database_counts_only_if_the_previous_release_has_run_on_it(boolean hasRun, PostgresServer server)
            throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            Dump.load(database, "catalog", Duration.ofHours(1));
            if (hasRun) {
                database.execute("insert into fanout.incarnation (no, system, timeline, cause)"
                        + " select 9000, t.system, t.timeline, 'a move' from fanout.timeline() t");
            }
            Fanout.builder(PostgresStore.of(database.dataSource())).build().close();

            assertThat(database.column(
                            "select distinct (store_writer = fanout.identify_database())::text from fanout.attachment"))
                    .containsExactly(String.valueOf(hasRun));
        }
    }

    @Test
    void a_dump_keeps_the_store_under_its_own_name_and_waits_under_another(@TempDir Path folder) throws Exception {
        try (EmbeddedPostgres server = InstalledPostgres.builder().start()) {
            TestDatabase admin = server.database("postgres");
            admin.execute("create database shop");
            TestDatabase shop = server.database("shop");
            deliver(shop, "before");
            String dump = folder.resolve("shop.dump").toString();
            InstalledPostgres.runClient(shop, "pg_dump", "--format=custom", "--file=" + dump);

            admin.execute("create database staging");
            InstalledPostgres.runClient(server.database("staging"), "pg_restore", dump);
            try (Fanout<Connection> staging = start(server.database("staging"))) {
                Engines.append(staging, "staging");
                await().atMost(Engines.PATIENCE)
                        .untilAsserted(() -> assertThat(staging.status().problems())
                                .anyMatch(problem -> problem.kind().equals("foreign_store")));
            }
            for (String asset : List.of("first restore", "second restore")) {
                admin.execute("drop database shop with (force)");
                admin.execute("create database shop");
                InstalledPostgres.runClient(shop, "pg_restore", dump);
                deliver(shop, asset);
            }

            assertThat(written).containsExactly("before", "first restore", "second restore");
        }
    }

    /** The starter asks this way before the migrations, to add fields only to its own index. */
    @Test
    void an_unopened_store_names_its_database_as_the_marker_does(PostgresServer server) {
        try (TestDatabase database = server.createDatabase()) {
            deliver(database, "pump");
            try (Storage<Connection> unopened = Storage.of(PostgresStore.of(database.dataSource()))) {
                assertThat(owners.get())
                        .startsWith("SOLE "
                                + unopened.emptiedSchemas().orElseThrow().identity() + " #");
            }
        }
    }

    private void deliver(TestDatabase database, String asset) {
        try (Fanout<Connection> fanout = start(database)) {
            Engines.append(fanout, asset);
            Drained.await(fanout, Engines.PATIENCE);
        }
    }

    private Fanout<Connection> start(TestDatabase database) {
        return Engines.started(database.dataSource(), MarkedStore.of(owners, event -> {
            written.add(event.entity().id());
            return Outcome.applied();
        }));
    }
}
