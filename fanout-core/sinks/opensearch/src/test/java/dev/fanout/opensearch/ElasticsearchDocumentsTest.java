// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Applied;
import dev.fanout.Audit;
import dev.fanout.Audits;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.Settings;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.opensearch.client.opensearch.OpenSearchClient;

/** Delivers documents with vectors from PostgreSQL to Elasticsearch, with the manual's client and privileges. */
@Tag("long")
@FanoutTest
class ElasticsearchDocumentsTest {

    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final String CHILD = "search";

    private final TestServer server = TestServer.elasticsearch();
    private final String name = server.newName();
    private final AtomicBoolean killed = new AtomicBoolean();
    private OpenSearchClient client;
    private HikariDataSource pool;
    private DocumentStream products;
    private Fanout<Connection> fanout;

    @BeforeEach
    void start(TestDatabase database) throws Exception {
        database.reset();
        pool = database.pool(8);
        execute("""
                create table product (id int primary key, name text, embedding float8[]);
                insert into product select i, 'old', array[sin(i), cos(i), i / 7.0] from generate_series(1, 200) i""");
        client = server.restrictedClient(name);
        OpenSearchSink sink = OpenSearchSink.builder(client, name)
                .mapping("{\"properties\": {\"embedding\": {\"type\": \"dense_vector\", \"dims\": 3}}}")
                .maxBulkBytes(2_000)
                .document(event -> {
                    if (event.entity().id().equals("50") && event.version() > 1 && killed.compareAndSet(false, true)) {
                        server.kill();
                    }
                    return event.payload();
                })
                .build();
        FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(pool))
                .settings(Settings.defaults().retryBackoffCap(Duration.ofSeconds(1)));
        products = Documents.of("product")
                .query("select id, jsonb_build_object('name', name, 'embedding', embedding) as document from product")
                .installTriggers()
                .declare(builder);
        Audit audit = Audit.defaults().grace(Duration.ofMillis(100));
        fanout = builder.child(
                        CHILD, c -> c.of("product").selfGated(sink).latestOnly().audit(audit))
                .build();
        products.open(fanout);
        fanout.start();
    }

    @AfterEach
    void close() throws IOException {
        fanout.close();
        pool.close();
        client._transport().close();
        server.start();
        server.deleteIndexes();
    }

    @Test
    void documents_survive_a_sigkill_and_pass_an_audit_and_a_blue_green_rebuild() throws Exception {
        awaitDelivery();
        execute("update product set name = 'new' where id <= 100");
        await().atMost(LIMIT)
                .until(() -> killed.get()
                        && fanout.status().children().stream()
                                .anyMatch(child -> child.failure().isPresent()));
        execute("delete from product where id = 200");
        server.start();
        awaitDelivery();

        Map<EntityRef, String> expected = new HashMap<>();
        for (int id = 1; id < 200; id++) {
            expected.put(EntityRef.of("product", Integer.toString(id)), id <= 100 ? "new" : "old");
        }
        assertThat(server.search(name)).isEqualTo(expected);
        assertThat(fanout.children().parked(CHILD)).isEmpty();
        assertThat(audit()).isEmpty();

        server.ok("POST", "/" + name + "/_update/default:product:7", "{\"doc\": {\"embedding\": [1, 2, 3]}}");
        assertThat(audit()).containsExactly("DIFFERENT default:product:7");

        fanout.rebuilds().start(CHILD, Rebuilds.Option.BESIDE);
        assertThat(fanout.rebuilds().await(CHILD, LIMIT, progress -> {}).map(Rebuild::state))
                .contains(Rebuild.State.DONE);
        assertThat(server.indexes(name)).containsExactly(name + ".g1");
        assertThat(server.search(name)).isEqualTo(expected);
        assertThat(audit()).isEmpty();
    }

    private void awaitDelivery() throws Exception {
        assertThat(products.awaitApplied(CHILD, LIMIT)).isEqualTo(Applied.APPLIED);
        Drained.await(fanout, LIMIT);
    }

    /** Runs a pass, and returns the kind and key of each finding. */
    private List<String> audit() {
        await().atMost(LIMIT).until(() -> fanout.audits().find(CHILD).isPresent());
        long number = fanout.audits().run(CHILD);
        await().atMost(LIMIT).untilAsserted(() -> {
            Audits.Summary summary = fanout.audits().find(CHILD).orElseThrow();
            assertThat(summary.lastPass()).as("%s", summary).get().matches(pass -> pass.number() >= number);
        });
        return fanout.audits().findings(CHILD, 10).stream()
                .map(finding -> finding.kind() + " " + finding.key())
                .toList();
    }

    private void execute(String sql) throws SQLException {
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
