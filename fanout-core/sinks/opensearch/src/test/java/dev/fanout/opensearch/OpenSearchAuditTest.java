// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Audit;
import dev.fanout.AuditSource;
import dev.fanout.Audits;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Rebuilds;
import dev.fanout.Status;
import dev.fanout.postgres.AuditQuery;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import jakarta.json.JsonObject;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.opensearch.client.opensearch.OpenSearchClient;

/** Audits the sink in an engine on PostgreSQL, while writes run. */
@Tag("long")
@FanoutTest
class OpenSearchAuditTest {

    private static final String CHILD = "asset-search";
    private static final Duration LIMIT = Duration.ofMinutes(1);
    private static final Audit AUDIT = Audit.defaults().grace(Duration.ofMillis(100));

    private final TestServer server = TestServer.running();
    private final String name = server.newName();
    private final ScheduledExecutorService writer = Executors.newSingleThreadScheduledExecutor();
    private Future<?> writes;
    private HikariDataSource pool;
    private Fanout<Connection> fanout;

    @BeforeEach
    void createTable(TestDatabase database) throws SQLException {
        database.reset();
        pool = database.pool(8);
        execute(
                "drop table if exists asset; create table asset (tenant text, id text, name text, primary key (tenant, id))");
    }

    @AfterEach
    void close() throws InterruptedException {
        writer.shutdown();
        assertThat(writer.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
        if (fanout != null) {
            fanout.close();
        }
        pool.close();
        server.deleteIndexes();
    }

    @ParameterizedTest
    @ValueSource(strings = {"default", "routed", "existing"})
    void planted_faults_are_found_and_repaired(String layout) throws Exception {
        String settings = "{\"number_of_shards\": 3, \"refresh_interval\": -1}";
        boolean isExisting = layout.equals("existing");
        OpenSearchSink.Builder builder = server.sink(name).settings(settings);
        if (isExisting) {
            server.ok("PUT", "/" + name, "{\"settings\": " + settings + "}");
            server.put("/" + name + "/_doc/other", 1, "{\"name\": \"kept\"}");
            builder = OpenSearchSink.builder(server.client(), name)
                    .existingIndex(name)
                    .id(EntityRef::id)
                    .document(Event::payload);
        } else if (layout.equals("routed")) {
            builder.id(EntityRef::id).routing(EntityRef::tenant);
        }
        OpenSearchSink sink = builder.build();
        String index = isExisting ? name : name + ".g0";
        start(sink, AUDIT.source(table()));
        List.of("deleted", "edited", "replaced", "stale", "gone", "right").forEach(id -> save(asset(id), id));
        Drained.await(fanout, LIMIT);
        JsonObject gone = send("GET", index, sink.key(asset("gone")), null).getJsonObject("_source");
        save(asset("gone"), null);
        Drained.await(fanout, LIMIT);
        startWrites();

        send("DELETE", index, sink.key(asset("deleted")), null);
        String edited = send("GET", index, sink.key(asset("edited")), null)
                .getJsonObject("_source")
                .toString();
        send(
                "PUT",
                index,
                sink.key(asset("edited")),
                edited.replace("\"name\":\"edited\"", "\"name\":\"wrong\""),
                "version_type",
                "external_gte",
                "version",
                "1");
        send("PUT", index, sink.key(asset("replaced")), "{\"name\": \"wrong\"}");
        send("PUT", index, sink.key(asset("gone")), gone.toString());
        send("PUT", index, "foreign", isExisting ? "{\"fanout\": {\"sink\": \"" + name + "\"}}" : "{}");
        send("PUT", index, "copy?routing=x", edited);
        execute("update asset set name = 'changed' where id = 'stale'");
        assertThat(findings())
                .containsExactlyInAnyOrder(
                        "MISSING " + sink.key(asset("deleted")),
                        "DIFFERENT " + sink.key(asset("edited")),
                        "DIFFERENT " + sink.key(asset("replaced")),
                        "DIFFERENT " + sink.key(asset("stale")),
                        "EXCESS " + sink.key(asset("gone")),
                        "EXCESS foreign",
                        "EXCESS copy?routing=x");
        if (isExisting) {
            assertThat(partialAuditWarnings()).singleElement().asString().contains("no sink has written", "has 2 ");
        }

        assertThat(repair()).isEmpty();
        if (isExisting) {
            assertThat(send("DELETE", index, "other", null).getInt("_version")).isEqualTo(2);
            assertThat(findings()).isEmpty();
        }
        assertThat(partialAuditWarnings()).isEmpty();
        Map<EntityRef, String> found = server.search(name);
        found.keySet().removeIf(entity -> entity.id().startsWith("hot"));
        assertThat(found)
                .isEqualTo(Map.of(
                        asset("deleted"),
                        "deleted",
                        asset("edited"),
                        "edited",
                        asset("replaced"),
                        "replaced",
                        asset("stale"),
                        "changed",
                        asset("right"),
                        "right"));
    }

    @Test
    void a_mapper_a_pipeline_tenants_and_a_new_generation_cause_no_finding() throws Exception {
        server.ok("PUT", "/_ingest/pipeline/" + name, "{\"processors\": [{\"uppercase\": {\"field\": \"name\"}}]}");
        OpenSearchSink sink = server.sink(name)
                .settings("{\"default_pipeline\": \"" + name + "\"}")
                .document(event -> event.entity().id().equals("hidden") ? null : Map.of("name", "v" + event.version()))
                .build();
        start(sink, AUDIT);
        List.of("hidden", "edited", "a?routing=b", "\u20ac".repeat(200)).forEach(id -> save(asset(id), id));
        save(new EntityRef("a:%", "asset", "edited"), "other");
        Drained.await(fanout, LIMIT);
        startWrites();
        assertThat(findings()).isEmpty();
        assertThat(partialAuditWarnings()).singleElement().asString().contains("ingest pipeline");

        fanout.rebuilds().start(CHILD, Rebuilds.Option.BESIDE);
        await().atMost(LIMIT).until(() -> !server.indexes(name).contains(name + ".g0"));
        server.ok("POST", "/" + name + ".g1/_update/default:asset:edited", "{\"doc\": {\"name\": \"wrong\"}}");
        assertThat(findings()).containsExactly("DIFFERENT default:asset:edited");
        assertThat(repair()).isEmpty();
        assertThat(server.search(name)).containsEntry(asset("edited"), "V1");
    }

    @Test
    void shadow_mode_compares_the_applications_own_index() throws Exception {
        execute("insert into asset select 'default', id, id from unnest('{right,missing,edited}'::text[]) id");
        send("PUT", "assets", "right", "{\"name\": \"right\", \"indexed_at\": 1}");
        send("PUT", "assets", "edited", "{\"name\": \"wrong\"}");
        send("PUT", "assets", "ghost", "{\"name\": \"ghost\"}", "refresh", "true");
        OpenSearchClient client = server.client();
        DataSource dataSource = pool;
        AuditSource expected =
                AuditQuery.table(dataSource, "asset", "asset").columns("name").source();
        OpenSearchIndex index = OpenSearchIndex.of(client, "assets", "asset").ignoring("indexed_at");
        FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(dataSource))
                .audit("asset-search", Audit.defaults().source(expected).store(index));
        fanout = builder.build();
        fanout.start();

        assertThat(findings()).containsExactlyInAnyOrder("MISSING missing", "DIFFERENT edited", "EXCESS ghost");
    }

    /** Sends a request for the document with an audit's key. The options are pairs of names and values. */
    private JsonObject send(String method, String index, String key, String json, String... options) {
        DocumentAddress address = DocumentAddress.parse(key);
        Map<String, String> query = new HashMap<>();
        for (int i = 0; i < options.length; i += 2) {
            query.put(options[i], options[i + 1]);
        }
        if (address.routing() != null) {
            query.put("routing", address.routing());
        }
        return server.ok(method, "/" + index + "/_doc/" + address.id(), query, json);
    }

    private void start(OpenSearchSink sink, Audit audit) {
        fanout = Fanout.builder(PostgresStore.of(pool)).stream("assets", s -> s.entities("asset"))
                .child(CHILD, c -> c.of("assets").selfGated(sink).latestOnly().audit(audit))
                .build();
        fanout.start();
    }

    /** Changes a row and appends its event in one transaction. A null name deletes the row. */
    private void save(EntityRef asset, String name) {
        assertDoesNotThrow(() -> fanout.inTransaction(tx -> {
            try (PreparedStatement delete = tx.prepareStatement("delete from asset where tenant = ? and id = ?");
                    PreparedStatement insert = tx.prepareStatement("insert into asset values (?, ?, ?)")) {
                delete.setString(1, asset.tenant());
                delete.setString(2, asset.id());
                delete.execute();
                if (name != null) {
                    insert.setString(1, asset.tenant());
                    insert.setString(2, asset.id());
                    insert.setString(3, name);
                    insert.execute();
                }
            }
            Append append = Append.to(asset);
            return fanout.append(
                    tx, name == null ? append.deleted() : append.event("asset.renamed", Map.of("name", name)));
        }));
    }

    private void startWrites() {
        AtomicInteger count = new AtomicInteger();
        writes = writer.scheduleWithFixedDelay(
                () -> {
                    int number = count.incrementAndGet();
                    save(asset("hot" + number % 3), number % 5 == 0 ? null : "name" + number);
                },
                0,
                20,
                TimeUnit.MILLISECONDS);
    }

    private AuditSource table() {
        return AuditQuery.table(pool, "asset", "asset").columns("name").source();
    }

    private void execute(String sql) throws SQLException {
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** Runs a pass, and returns each finding as its kind and key. */
    private List<String> findings() {
        await().atMost(LIMIT).until(() -> fanout.audits().find(CHILD).isPresent());
        return awaitPass(fanout.audits().run(CHILD));
    }

    private List<String> partialAuditWarnings() {
        return fanout.status().problems().stream()
                .filter(problem -> problem.kind().equals("audit_partial"))
                .map(Status.Problem::cause)
                .toList();
    }

    private List<String> repair() {
        return awaitPass(fanout.audits().repair(CHILD, 100));
    }

    private List<String> awaitPass(long number) {
        await().atMost(LIMIT).untilAsserted(() -> {
            Audits.Summary summary = fanout.audits().find(CHILD).orElseThrow();
            assertThat(summary.lastPass()).as("%s", summary).get().matches(pass -> pass.number() >= number);
        });
        assertThat(writes == null || !writes.isDone()).as("the writes continue").isTrue();
        return fanout.audits().findings(CHILD, 100).stream()
                .map(finding -> finding.kind() + " " + finding.key())
                .toList();
    }

    private static EntityRef asset(String id) {
        return EntityRef.of("asset", id);
    }
}
