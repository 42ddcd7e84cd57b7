// SPDX-License-Identifier: Apache-2.0
package dev.fanout.recipes.graph;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.FailureKind;
import dev.fanout.Fanout;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.Events;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.ProjectionContract;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.neo4j.driver.Driver;
import org.neo4j.driver.GraphDatabase;

/** Runs the graph recipe against a real Neo4j. */
@Tag("long")
@FanoutTest
class AssetGraphTest extends ProjectionContract {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final EntityRef PUMP = EntityRef.of("asset", "pump");
    private static final EntityRef TANK = EntityRef.of("asset", "tank");

    private static Neo4jServer server;
    private static Driver driver;

    private final AssetGraph graph = new AssetGraph(driver);

    @BeforeAll
    static void startServer(@TempDir Path home) {
        server = new Neo4jServer(home);
        driver = GraphDatabase.driver(server.uri());
    }

    @AfterAll
    static void stopServer() throws InterruptedException {
        driver.close();
        server.stop();
    }

    @BeforeEach
    void emptyStore() {
        mendStore();
        query("MATCH (n) DETACH DELETE n");
    }

    @Override
    protected Projection projection() {
        emptyStore();
        return graph;
    }

    @Override
    protected Event event(EntityRef entity, long version) {
        return saved(entity, version, "tank", "pipe-" + version);
    }

    @Override
    protected Object read(EntityRef entity) {
        List<Object> found = query("""
                MATCH (n:Asset {tenant: $tenant, id: $id})
                RETURN [n.name, COLLECT { MATCH (n)-->(m) RETURN m.id ORDER BY m.id }]""", Map.of("tenant", entity.tenant(), "id", entity.id()));
        return found.isEmpty() ? null : found;
    }

    @Override
    protected Object readAll() {
        return List.of(names(), edges());
    }

    @Override
    protected void breakStore() {
        server.readOnly(true);
    }

    @Override
    protected void mendStore() {
        server.readOnly(false);
    }

    @Test
    void repeats_and_late_writes_leave_only_the_newest_edges() {
        Event older = saved(PUMP, 1, "tank", "drain");
        Event newer = saved(PUMP, 2, "tank", "tank", "pump");
        for (Event event : List.of(older, newer, newer, older)) {
            graph.apply(event);
        }
        assertThat(edges()).containsExactly("default/pump>default/pump", "default/pump>default/tank");

        graph.apply(Events.of(PUMP, 3, "asset.saved", Map.of("name", "idle")));
        assertThat(edges()).isEmpty();
        assertThat(names()).containsExactly("idle");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_write_that_waits_for_a_newer_one_changes_nothing(boolean nodeExists) {
        graph.apply(saved(nodeExists ? PUMP : TANK, 1));
        try (var session = driver.session();
                var newer = session.beginTransaction()) {
            List<String> feeds = List.of("tank");
            Map<String, Object> values = Map.of(
                    "tenant", "default", "id", "pump", "version", 3, "deleted", false, "name", "new", "feeds", feeds);
            newer.run(AssetGraph.WRITE, values).consume();
            var older = CompletableFuture.supplyAsync(() -> graph.apply(saved(PUMP, 2, "drain")));
            await().atMost(TIMEOUT)
                    .until(() ->
                            query("SHOW TRANSACTIONS YIELD status").toString().contains("Blocked"));
            newer.commit();
            assertThat(older).succeedsWithin(TIMEOUT).isEqualTo(Outcome.applied());
        }
        assertThat(edges()).containsExactly("default/pump>default/tank");
        assertThat(names()).contains("new").doesNotContain("pump 2");
    }

    @Test
    void an_edge_joins_two_assets_only_while_both_exist() throws IOException {
        String fed = Files.readString(Path.of("../../recipes/keep-a-graph-in-neo4j.md"))
                .replaceFirst("(?s).*?```cypher\n(.*?)```.*", "$1");
        graph.apply(saved(PUMP, 1, "tank"));
        assertThat(query(fed)).isEmpty();
        graph.apply(saved(TANK, 1));
        assertThat(query(fed)).containsExactly("tank 1");
        graph.apply(tombstone(TANK, 2));
        graph.apply(saved(PUMP, 2, "tank"));
        assertThat(query(fed)).isEmpty();
        graph.apply(saved(TANK, 3));
        assertThat(query(fed)).containsExactly("tank 3");
    }

    @Test
    void versions_stay_exact_after_a_database_restore() {
        graph.apply(saved(PUMP, 9, "lost"));
        graph.apply(saved(PUMP, 2, "tank").in(20_000));
        graph.apply(saved(PUMP, 1, "drain").in(20_000));
        assertThat(edges()).containsExactly("default/pump>default/tank");
    }

    @Test
    void a_reset_changes_the_store_id_and_keeps_unrelated_nodes() {
        query("CREATE (:Site {name: 'plant'})");
        graph.apply(saved(PUMP, 1));
        var id = graph.storeId();
        assertThat(new AssetGraph(driver).storeId()).isEqualTo(id);
        graph.reset();
        assertThat(graph.storeId()).isNotEqualTo(id);
        assertThat(names()).containsExactly("plant");
    }

    @Test
    void a_read_only_or_unreachable_server_is_an_outage() throws Exception {
        breakStore();
        assertThatThrownBy(() -> graph.apply(saved(PUMP, 1))).isInstanceOf(OutageException.class);

        try (var notListening = new Socket()) {
            notListening.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            try (var refused = GraphDatabase.driver("bolt://127.0.0.1:" + notListening.getLocalPort())) {
                var unreachable = new AssetGraph(refused);
                assertThatThrownBy(() -> unreachable.apply(saved(PUMP, 1))).isInstanceOf(OutageException.class);
            }
        }
    }

    @Test
    void a_rejected_event_is_no_outage_and_keeps_the_old_edges() {
        graph.apply(saved(PUMP, 1, "tank"));
        for (String invalidId : Arrays.asList(null, "x".repeat(20_000))) {
            assertThatThrownBy(() -> graph.apply(saved(PUMP, 2, "drain", invalidId)))
                    .satisfies(failure -> assertThat(FailureKind.of(failure)).isEqualTo(FailureKind.UNSPECIFIC));
        }
        assertThat(edges()).containsExactly("default/pump>default/tank");
    }

    @Test
    void an_erasure_removes_the_name_and_edges_in_one_tenant(TestDatabase database) throws Exception {
        database.reset();
        try (var fanout = startAndSavePump(database.pool(4))) {
            var other = Append.to(new EntityRef("acme", "asset", "pump"))
                    .event("asset.saved", new AssetGraph.Asset("Acme's pump", List.of("tank")));
            fanout.inTransaction(tx -> fanout.append(tx, other));
            Drained.await(fanout, TIMEOUT);
            assertThat(edges()).containsExactly("acme/pump>acme/tank", "default/pump>default/tank");

            fanout.erase(other.entity());
            Drained.await(fanout, TIMEOUT);
            assertThat(edges()).containsExactly("default/pump>default/tank");
            assertThat(names()).containsExactly("Pump 7");
        }
    }

    @Test
    void a_version_from_another_database_is_reported_and_a_rebuild_replaces_it(TestDatabase database) throws Exception {
        database.reset();
        graph.apply(saved(PUMP, 3, "drain"));
        try (var fanout = startAndSavePump(database.pool(4))) {
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(fanout.status().problems())
                            .anyMatch(problem -> problem.kind().equals("foreign_version")));

            fanout.rebuilds().start("graph");
            assertThat(fanout.rebuilds().await("graph", TIMEOUT, progress -> {}))
                    .isPresent();
            assertThat(edges()).containsExactly("default/pump>default/tank");
        }
    }

    private static Fanout<Connection> startAndSavePump(DataSource dataSource) throws Exception {
        // snippet: graph-declare
        var fanout = Fanout.builder(PostgresStore.of(dataSource)).stream("assets", s -> s.entities("asset"))
                .child("graph", c -> c.of("assets").selfGated(new AssetGraph(driver)))
                .build();
        fanout.start();
        var pump = new AssetGraph.Asset("Pump 7", List.of("tank"));
        var append = Append.to("asset", "pump").event("asset.saved", pump);
        var appended = fanout.inTransaction(tx -> fanout.append(tx, append));
        fanout.awaitApplied("graph", appended, Duration.ofSeconds(30));
        // end
        return fanout;
    }

    private static Event saved(EntityRef entity, long version, String... feeds) {
        return Events.of(
                entity,
                version,
                "asset.saved",
                new AssetGraph.Asset(entity.id() + " " + version, Arrays.asList(feeds)));
    }

    private static List<Object> names() {
        return query("MATCH (n) WHERE n.name IS NOT NULL RETURN n.name ORDER BY n.name");
    }

    private static List<Object> edges() {
        return query("MATCH (a)-->(b) RETURN a.tenant + '/' + a.id + '>' + b.tenant + '/' + b.id AS e ORDER BY e");
    }

    private static List<Object> query(String cypher) {
        return query(cypher, Map.of());
    }

    private static List<Object> query(String cypher, Map<String, Object> values) {
        try (var session = driver.session()) {
            return session.run(cypher, values).list(row -> row.get(0).asObject());
        }
    }
}
