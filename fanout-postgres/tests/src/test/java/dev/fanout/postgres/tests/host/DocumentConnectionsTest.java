// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.host;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Applied;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.fixture.PgBouncer;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Documents from a view, a query and a loader work in each supported driver mode, on a pool of two connections. */
@FanoutTest
@Tag("long")
class DocumentConnectionsTest {

    private static final String SERIALIZABLE = "&options=-c default_transaction_isolation=serializable";
    private static final String CODE = "it's: \\ \"NULL\", {é}?";

    private final TestDatabase database;
    private final Map<DocumentStream, Map<String, String>> stores = new HashMap<>();

    DocumentConnectionsTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTables() {
        database.reset();
        database.execute("""
                create table brand (id int primary key, name text);
                create table item (no int, code text, brand_id int, primary key (no, code));
                create index on item (brand_id);
                create view listing as
                select i.no, i.code, to_jsonb(b.name) as document from item i join brand b on b.id = i.brand_id;
                insert into brand values (1, 'small'), (2, 'large')
                """);
        database.execute("insert into item select i, ?, least(i, 2) from generate_series(1, 6) i", CODE);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "preferQueryMode=simple" + SERIALIZABLE,
                "preferQueryMode=extendedForPrepared&autosave=always&cleanupSavepoints=true" + SERIALIZABLE,
                "preferQueryMode=extendedCacheEverything&autosave=conservative&prepareThreshold=1&defaultRowFetchSize=1"
                        + "&options=-c default_transaction_isolation=repeatable\\ read",
                "prepareThreshold=-1" + SERIALIZABLE,
                "stringtype=unspecified" + SERIALIZABLE,
                "binaryTransfer=false&options=-c DateStyle=German,DMY -c IntervalStyle=sql_standard -c bytea_output=escape"
                        + " -c extra_float_digits=-15 -c transform_null_equals=on -c quote_all_identifiers=on"
                        + " -c backslash_quote=off -c search_path=pg_catalog -c row_security=off"
            })
    void documents_follow_the_tables_with(String options) throws Exception {
        try (HikariDataSource pool = pool(database.jdbcUrl(), options)) {
            exercise(pool);
        }
    }

    @Test
    void documents_follow_the_tables_through_a_transaction_pooler_without_autocommit() throws Exception {
        try (PgBouncer pooler = new PgBouncer(database, "pool_mode = transaction", "server_round_robin = 1");
                HikariDataSource pool = pool(pooler.jdbcUrl(), "prepareThreshold=0")) {
            pool.setAutoCommit(false);
            exercise(pool);
        }
    }

    private void exercise(HikariDataSource pool) throws Exception {
        FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(pool));
        declare(builder, Documents.of("viewed").view("public.listing"));
        declare(
                builder,
                Documents.of("queried")
                        .query("select * from public.listing /* /* a */ it's */ where not document ? 'x?'"));
        declare(builder, Documents.of("loaded").loader("select no, code from public.item", (ids, tx) -> read(tx)));
        try (Fanout<Connection> fanout = builder.build()) {
            stores.keySet().forEach(documents -> documents.open(fanout));
            fanout.start();
            assertStoresEqualTheView();

            database.execute("update brand set name = 'renamed' where id = 1; delete from item where no = 6");
            assertStoresEqualTheView();

            database.execute("update brand set name = 'more than a page' where id = 2");
            for (DocumentStream documents : stores.keySet()) {
                documents.refreshWhere("no < 3");
                documents.republish(List.of(Documents.id(1, CODE), "not:valid"));
                documents.refresh();
            }
            assertStoresEqualTheView();
            for (DocumentStream documents : stores.keySet()) {
                assertThat(documents.awaitApplied(documents.name() + "-store", Documents.id(1, CODE), Engines.PATIENCE))
                        .isEqualTo(Applied.APPLIED);
                assertThat(documents.state().documents()).isEqualTo(5);
                assertThat(documents.confirmDeletions()).isZero();
            }
        }
        assertThat(Documents.of("shadow")
                        .view("public.listing")
                        .idColumns("no", "code")
                        .auditSource(pool)
                        .rows(null, 10)
                        .items())
                .hasSize(5);
    }

    private void declare(FanoutBuilder<Connection> builder, Documents source) {
        Map<String, String> store = new ConcurrentHashMap<>();
        Documents definition = source.idColumns("no", "code")
                .table("public.item", List.of("no", "code"))
                .table(
                        "public.brand",
                        "id",
                        "select no, code from public.item /* /* a */ why? */ where brand_id = any(?)")
                .pageSize(3)
                .installTriggers();
        stores.put(definition.declare(builder), store);
        builder.child(
                source.name() + "-store",
                child -> child.of(source.name()).projection(event -> {
                    store.compute(
                            event.entity().id(),
                            (id, old) ->
                                    event.deleted() ? null : event.payload().json());
                    return Outcome.applied();
                }));
    }

    private void assertStoresEqualTheView() throws SQLException {
        try (Connection connection = database.connect()) {
            Map<String, String> expected = read(connection);
            stores.forEach((documents, store) -> {
                assertThat(documents.awaitApplied(documents.name() + "-store", Engines.PATIENCE))
                        .as(() -> documents + ": " + database.column("select cause from fanout.document_problems"))
                        .isEqualTo(Applied.APPLIED);
                assertThat(store).as(documents.name()).isEqualTo(expected);
            });
        }
    }

    private static Map<String, String> read(Connection connection) throws SQLException {
        Map<String, String> documents = new HashMap<>();
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("select * from public.listing")) {
            while (row.next()) {
                documents.put(Documents.id(row.getInt(1), row.getString(2)), row.getString(3));
            }
        }
        return documents;
    }

    private HikariDataSource pool(String url, String options) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setUsername(database.user());
        pool.setPassword(database.password());
        pool.setMaximumPoolSize(2);
        for (String option : options.split("&", -1)) {
            String[] pair = option.split("=", 2);
            pool.addDataSourceProperty(pair[0], pair[1]);
        }
        return pool;
    }
}
