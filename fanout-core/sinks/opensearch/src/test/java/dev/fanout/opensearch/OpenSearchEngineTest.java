// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.OpenSearchWritesTest.named;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.ParkedEntity;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.Status;
import dev.fanout.Verified;
import dev.fanout.Verified.Kind;
import dev.fanout.Verified.Mismatch;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.internal.Command;
import dev.fanout.testkit.internal.SearchIndexes;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the sink in an engine on PostgreSQL against a real server. */
@Tag("long")
@FanoutTest
class OpenSearchEngineTest {

    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final String CHILD = "search";
    private static final EntityRef PUMP = EntityRef.of("asset", "pump");
    private static final EntityRef VALVE = EntityRef.of("asset", "valve");
    private static final EntityRef TANK = EntityRef.of("asset", "tank");

    private final TestServer server = TestServer.running();
    private final String name = server.newName();
    private final List<Fanout<Connection>> engines = new ArrayList<>();
    private HikariDataSource pool;
    private Fanout<Connection> fanout;

    @BeforeEach
    void connect(TestDatabase database) {
        database.reset();
        pool = database.pool(8);
    }

    @AfterEach
    void close() {
        engines.forEach(Fanout::close);
        pool.close();
        server.start();
        server.deleteIndexes();
    }

    @Test
    void the_manuals_example_indexes_and_erases() throws Exception {
        fanout = OpenSearchSnippets.plain(server.client(), pool);
        engines.add(fanout);
        deliver(rename(PUMP, "pump"), rename(VALVE, "secret"));
        fanout.erase(VALVE);
        Drained.await(fanout, LIMIT);

        assertThat(server.search("assets")).containsOnly(entry(PUMP, "pump"));
        assertThat(server.search("assets.g0")).containsOnly(entry(PUMP, "pump"), entry(VALVE, ""));
    }

    @Test
    void the_manuals_search_finds_only_the_tenants_document() throws Exception {
        fanout = OpenSearchSnippets.plain(server.client(), pool);
        engines.add(fanout);
        deliver(rename(PUMP, "pump"), rename(VALVE, "valve"), rename(new EntityRef("acme", "asset", "pump"), "pump"));
        assertThat(server.search("assets")).hasSize(3);
        String options =
                " -sSf --noproxy '*' --connect-to ::" + URI.create(server.url()).getAuthority();

        assertThat(Files.readAllLines(Path.of("../../../docs/reference/opensearch.md")))
                .filteredOn(line -> line.startsWith("curl "))
                .singleElement()
                .satisfies(curl -> assertThat(Command.run(List.of("sh", "-c", curl + options), Map.of(), LIMIT)
                                .output())
                        .contains("default:asset:pump")
                        .doesNotContain("acme", "valve"));
    }

    @Test
    void an_existing_index_is_erased_from_verified_and_rebuilt_only_in_place() throws Exception {
        server.put("/" + name + "/_doc/foreign", 1, "{\"name\": \"kept\"}");
        OpenSearchSink sink = start(OpenSearchSink.builder(server.client(), name)
                .existingIndex(name)
                .id(EntityRef::id)
                .document(Event::payload));
        deliver(rename(PUMP, "pump"), rename(VALVE, "secret"));
        fanout.erase(VALVE);
        Drained.await(fanout, LIMIT);
        assertThat(server.send("GET", "/" + name + "/_doc/valve", null).status())
                .isEqualTo(404);
        assertThat(mismatches(sink)).isEmpty();

        assertThatThrownBy(() -> fanout.rebuilds().start(CHILD, Rebuilds.Option.BESIDE))
                .hasMessageContaining("cannot have a second generation");
        rebuild();
        Drained.await(fanout, LIMIT);
        assertThat(mismatches(sink)).isEmpty();
        assertThat(server.ok("GET", "/" + name + "/_count", null).getInt("count"))
                .isEqualTo(2);
        assertThat(fanout.status().problems()).extracting(Status.Problem::kind).doesNotContain("store_emptied");
    }

    @Test
    void a_server_that_is_killed_mid_batch_and_down_at_a_start_loses_and_parks_nothing() throws Exception {
        AtomicBoolean killed = new AtomicBoolean();
        start(server.sink(name).maxBulkBytes(8_000).document(event -> {
            if (event.entity().id().equals("a250") && killed.compareAndSet(false, true)) {
                server.kill();
            }
            return event.payload();
        }));
        Map<EntityRef, String> expected = new HashMap<>();
        List<Append> appends = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            EntityRef entity = EntityRef.of("asset", "a" + i);
            appends.add(rename(entity, "first").event("asset.renamed", Map.of("name", "second")));
            expected.put(entity, "second");
        }
        fanout.inTransaction(tx -> fanout.append(tx, appends));
        await().atMost(LIMIT).until(() -> killed.get() && child().failure().isPresent());
        fanout.close();

        start(server.sink(name));
        fanout.inTransaction(tx -> fanout.append(tx, Append.to("asset", "a0").deleted()));
        expected.remove(EntityRef.of("asset", "a0"));
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(child().failure().toString()).contains("request to OpenSearch failed"));
        server.start();
        Drained.await(fanout, LIMIT);

        assertThat(fanout.children().parked(CHILD)).isEmpty();
        assertThat(server.search(name)).isEqualTo(expected);
    }

    @Test
    void a_mapping_error_parks_its_entity_alone_and_later_events_wait_for_the_requeue() throws Exception {
        start(server.sink(name));
        deliver(
                rename(PUMP, "one")
                        .event("asset.painted", Map.of("name", "two", "colour", "secret"))
                        .event("asset.renamed", Map.of("name", "three")),
                rename(VALVE, "valve"));

        List<ParkedEntity> parked = fanout.children().parked(CHILD);
        assertThat(parked)
                .extracting(ParkedEntity::entity, ParkedEntity::version)
                .containsExactly(tuple(PUMP, 2L));
        assertThat(parked.get(0).cause()).contains("correct the mapping").doesNotContain("secret");
        assertThat(server.search(name)).containsOnly(entry(PUMP, "one"), entry(VALVE, "valve"));

        server.ok("PUT", "/" + name + "/_mapping", "{\"properties\": {\"colour\": {\"type\": \"keyword\"}}}");
        fanout.children().requeue(CHILD);
        await().atMost(LIMIT).until(() -> fanout.children().parked(CHILD).isEmpty());
        assertThat(server.search(name)).containsOnly(entry(PUMP, "three"), entry(VALVE, "valve"));
    }

    @Test
    void a_document_that_fails_its_pipeline_with_status_500_is_retried_alone() throws Exception {
        start(server.sink(name)).ensureIndex();
        // A document without a name makes the pipeline call itself, which the server refuses with status 500.
        String pipeline = "/_ingest/pipeline/" + name;
        server.ok("PUT", pipeline, """
                {"processors": [{"trim": {"field": "name", "on_failure": [{"pipeline": {"name": "%s"}}]}}]}""".formatted(name));
        server.ok("PUT", "/" + name + "/_settings", "{\"index.default_pipeline\": \"" + name + "\"}");
        List<Append> appends = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            appends.add(rename(EntityRef.of("asset", "a" + i), "healthy"));
        }
        appends.add(1, Append.to(PUMP).event("asset.renamed", Map.of()));

        fanout.inTransaction(tx -> fanout.append(tx, appends));

        await().atMost(LIMIT).until(() -> server.search(name).size() == 20);
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(
                                child().failure().map(Status.Failure::cause).orElse(""))
                        .contains("status 500"));
        server.ok("PUT", pipeline, "{\"processors\": []}");
        await().atMost(LIMIT).until(() -> server.search(name).containsKey(PUMP));
    }

    @Test
    void rebuilds_switch_the_alias_and_discard_stale_versions() throws Exception {
        OpenSearchSink sink = start(server.sink(name));
        deliver(rename(PUMP, "pump"), rename(VALVE, "valve").deleted());
        sink.reapply(named(PUMP, 99, "wrong"));
        rebuild();
        assertThat(server.search(name)).containsOnly(entry(PUMP, "pump"));

        sink.reapply(named(PUMP, 99, "wrong"));
        fanout.rebuilds().start(CHILD, Rebuilds.Option.BESIDE);
        await().atMost(LIMIT).until(() -> {
            assertThat(server.ok("GET", "/" + name + "/_count", null).getInt("count"))
                    .isEqualTo(1);
            return fanout.rebuilds().latest(CHILD).orElseThrow().state() == Rebuild.State.DONE;
        });
        assertThat(server.indexes(name)).containsExactly(name + ".g1");
        assertThat(server.search(name)).containsOnly(entry(PUMP, "pump"));

        fanout.close();
        sink = start(server.sink(name));
        deliver(rename(TANK, "tank"));
        sink.reapply(named(PUMP, 99, "wrong"));
        rebuild();
        assertThat(server.indexes(name)).containsExactly(name + ".g1");
        assertThat(server.search(name)).containsOnly(entry(PUMP, "pump"), entry(TANK, "tank"));
    }

    @Test
    void a_drill_passes_on_a_correct_index_and_finds_a_changed_document() throws Exception {
        OpenSearchSink sink = start(server.sink(name));
        deliver(rename(PUMP, "pump"), rename(VALVE, "valve").deleted());
        rebuild(Rebuilds.Option.DRILL);
        assertThat(fanout.children().list().get(0).needsRebuild()).isFalse();

        sink.remove(PUMP);
        sink.reapply(named(PUMP, 1, "wrong"));
        rebuild(Rebuilds.Option.DRILL);
        assertThat(fanout.children().list().get(0).needsRebuild()).isTrue();
        assertThat(server.indexes(name)).containsExactly(name + ".g0");
    }

    @Test
    void verify_finds_and_repairs_each_kind_of_mismatch() throws Exception {
        OpenSearchSink sink = start(server.sink(name));
        EntityRef excess = EntityRef.of("asset", "excess");
        deliver(
                rename(PUMP, "pump"),
                rename(VALVE, "old").event("asset.renamed", Map.of("name", "valve")),
                rename(TANK, "tank"),
                rename(EntityRef.of("asset", "gone"), "gone").deleted());
        await().atMost(LIMIT)
                .until(() -> fanout.children().verify(CHILD, sink, "").compared() == 4);
        assertThat(mismatches(sink)).isEmpty();
        sink.remove(PUMP);
        sink.remove(VALVE);
        sink.apply(List.of(named(VALVE, 1, "old"), named(TANK, 9, "ahead"), named(excess, 1, "excess")));

        List<Mismatch> found = mismatches(sink);
        assertThat(found)
                .extracting(Mismatch::entity, Mismatch::kind)
                .containsExactlyInAnyOrder(
                        tuple(PUMP, Kind.MISSING),
                        tuple(VALVE, Kind.STALE),
                        tuple(TANK, Kind.AHEAD),
                        tuple(excess, Kind.EXCESS));
        for (Mismatch mismatch : found) {
            fanout.children().repair(CHILD, sink, mismatch);
        }

        assertThat(mismatches(sink)).isEmpty();
        assertThat(server.search(name)).containsOnly(entry(PUMP, "pump"), entry(VALVE, "valve"), entry(TANK, "tank"));
    }

    @Test
    void updates_deletes_and_erasures_take_effect_after_updates_by_query_with_or_without_stamps() throws Exception {
        server.createAsEarlierRelease(name);
        OpenSearchSink sink = start(server.sink(name));
        deliver(rename(PUMP, "pump"), rename(VALVE, "secret"), rename(TANK, "tank"));
        for (EntityRef entity : List.of(PUMP, VALVE)) {
            server.ok(
                    "PUT",
                    "/" + name + ".g0/_doc/" + OpenSearchSink.documentId(entity),
                    OpenSearchIndexFeaturesTest.source(entity, "secret"));
        }
        server.updateByQuery(name, 3);

        fanout.erase(VALVE);
        deliver(rename(PUMP, "renamed"), Append.to(TANK).deleted());

        assertThat(server.search(name + ".g0")).containsOnly(entry(PUMP, "renamed"), entry(VALVE, ""), entry(TANK, ""));
        assertThat(fanout.children().parked(CHILD)).isEmpty();
        assertThat(mismatches(sink)).isEmpty();
    }

    @Test
    void verify_finds_and_repairs_what_other_writers_changed() throws Exception {
        OpenSearchSink sink = start(server.sink(name));
        deliver(rename(PUMP, "pump"), rename(VALVE, "valve"), rename(TANK, "tank"));
        await().atMost(LIMIT)
                .until(() -> fanout.children().verify(CHILD, sink, "").compared() == 3);
        server.updateByQuery(name, 1);
        server.ok("POST", "/" + name + "/_update/default:asset:pump", "{\"doc\": {\"name\": \"manual\"}}");
        server.ok("PUT", "/" + name + "/_doc/manual", "{\"name\": \"manual\"}");

        List<Mismatch> found = mismatches(sink);
        assertThat(found)
                .extracting(Mismatch::entity, Mismatch::kind)
                .containsExactly(tuple(PUMP, Kind.STALE), tuple(EntityRef.of("_document", "manual"), Kind.EXCESS));
        for (Mismatch mismatch : found) {
            fanout.children().repair(CHILD, sink, mismatch);
        }

        assertThat(mismatches(sink)).isEmpty();
        assertThat(server.search(name)).containsOnly(entry(PUMP, "pump"), entry(VALVE, "valve"), entry(TANK, "tank"));
    }

    @Test
    void a_deleted_index_is_reported_until_a_rebuild_restores_it() throws Exception {
        start(server.sink(name));
        deliver(rename(PUMP, "pump"));
        server.deleteIndexes();
        fanout.inTransaction(tx -> fanout.append(tx, rename(VALVE, "valve")));
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(child().failure().toString()).contains("rebuild the child"));
        assertThat(server.indexes(name)).isEmpty();

        rebuild();
        Drained.await(fanout, LIMIT);
        assertThat(server.search(name)).containsOnly(entry(PUMP, "pump"), entry(VALVE, "valve"));
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void an_index_that_is_deleted_needs_a_rebuild_without_any_further_event(boolean stopped, boolean switched)
            throws Exception {
        start(server.sink(name));
        deliver(rename(PUMP, "pump"));
        if (switched) {
            rebuild(Rebuilds.Option.BESIDE);
        }
        assertThat(fanout.status().problems()).isEmpty();

        if (stopped) {
            fanout.close();
            server.deleteIndexes();
            start(server.sink(name));
        } else {
            server.deleteIndexes();
        }
        awaitProblem("store_emptied");
        assertThat(fanout.status().isHealthy()).isFalse();
        assertThat(fanout.children().list().get(0).needsRebuild()).isTrue();

        rebuild(stopped == switched ? new Rebuilds.Option[0] : new Rebuilds.Option[] {Rebuilds.Option.BESIDE});
        deliver(rename(VALVE, "valve"));
        assertThat(server.search(name)).containsOnly(entry(PUMP, "pump"), entry(VALVE, "valve"));
        assertThat(fanout.children().list().get(0).needsRebuild()).isFalse();
        assertThat(fanout.status().problems()).isEmpty();
    }

    @Test
    void a_generation_whose_mapping_refuses_the_documents_replaces_nothing_until_it_is_complete() throws Exception {
        start(server.sink(name));
        deliver(rename(PUMP, "pump"), rename(VALVE, "valve"));
        fanout.close();
        start(server.sink(name).mapping("{\"dynamic\": \"strict\"}"));

        fanout.rebuilds().start(CHILD, Rebuilds.Option.BESIDE);
        awaitProblem("switch_blocked");
        assertThat(server.search(name)).containsOnlyKeys(PUMP, VALVE);

        server.ok("PUT", "/" + name + ".g1/_mapping", TestServer.MAPPING);
        fanout.children().requeue(CHILD + "@1");
        assertThat(fanout.rebuilds().await(CHILD, LIMIT, progress -> {}).map(Rebuild::state))
                .contains(Rebuild.State.DONE);
        assertThat(server.indexes(name)).containsExactly(name + ".g1");
        assertThat(server.search(name)).containsOnlyKeys(PUMP, VALVE);
        assertThat(fanout.status().problems()).isEmpty();
    }

    @Test
    void a_wrong_mapping_is_reported_and_destroys_nothing_and_a_corrected_one_asks_for_a_rebuild() throws Exception {
        start(server.sink(name));
        deliver(rename(PUMP, "pump"));
        fanout.close();
        String mapping = "{\"properties\": {\"name\": {\"type\": \"text\", \"analyzer\": \"%s\"}}}";

        start(server.sink(name).mapping(mapping.formatted("englsh")));
        assertThatThrownBy(() -> fanout.rebuilds().start(CHILD))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("englsh");
        assertThatThrownBy(() -> fanout.rebuilds().start(CHILD, Rebuilds.Option.BESIDE))
                .hasMessageContaining("englsh");
        awaitMappingProblem("englsh");
        deliver(rename(VALVE, "valve"));
        assertThat(server.search(name)).containsOnlyKeys(PUMP, VALVE);
        fanout.close();

        start(server.sink(name).mapping(mapping.formatted("standard")));
        awaitMappingProblem("`fanout rebuild search --beside`");
        rebuild(Rebuilds.Option.BESIDE);
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(fanout.status().problems()).isEmpty());
        assertThat(server.indexes(name)).containsExactly(name + ".g1");
        assertThat(server.search(name)).containsOnlyKeys(PUMP, VALVE);
    }

    @Test
    void documents_that_an_old_node_has_parked_arrive_once_a_new_node_adds_their_field() throws Exception {
        start(server.sink(name).mapping("{\"dynamic\": \"strict\"}"));
        deliver(rename(PUMP, "pump"));
        assertThat(child().parked()).isOne();
        fanout.close();

        start(server.sink(name));
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(server.search(name)).containsOnlyKeys(PUMP));
        assertThat(fanout.rebuilds().latest(CHILD)).isEmpty();
    }

    @Test
    void another_database_writes_to_the_index_and_deletes_it_only_by_force() throws Exception {
        start(server.sink(name));
        deliver(rename(PUMP, "production"));
        fanout.close();
        fanout = Fanout.builder(PostgresStore.builder(pool).schema("staging").build()).stream(
                        "assets", s -> s.entities("asset"))
                .child(CHILD, c -> c.of("assets").selfGated(server.sink(name).build()))
                .build();
        engines.add(fanout);
        assertThatThrownBy(() -> fanout.rebuilds().start(CHILD))
                .hasMessageContainingAll("another database", "fanout.index-prefix", "rebuild --force");
        fanout.start();
        awaitProblem("foreign_store");
        assertThatThrownBy(() -> fanout.rebuilds().start(CHILD, Rebuilds.Option.BESIDE))
                .hasMessageContaining("another database");
        fanout.inTransaction(tx -> fanout.append(tx, rename(VALVE, "staging")));
        assertThat(server.search(name)).containsOnlyKeys(PUMP);

        rebuild(Rebuilds.Option.FORCE);
        Drained.await(fanout, LIMIT);
        assertThat(server.search(name)).containsOnlyKeys(VALVE);
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(fanout.status().problems()).isEmpty());
    }

    @Test
    void a_recreated_database_reports_the_old_documents_and_never_adopts_their_generation(TestDatabase database)
            throws Exception {
        start(server.sink(name));
        deliver(rename(PUMP, "first"));
        recreate(database);
        fanout.inTransaction(tx -> fanout.append(tx, rename(VALVE, "second")));
        awaitProblem("foreign_store");
        rebuild(Rebuilds.Option.BESIDE, Rebuilds.Option.FORCE);
        assertThat(server.search(name)).containsOnlyKeys(VALVE);

        recreate(database);
        for (Rebuilds.Option form : List.of(Rebuilds.Option.BESIDE, Rebuilds.Option.DRILL)) {
            assertThatThrownBy(() -> fanout.rebuilds().start(CHILD, form, Rebuilds.Option.FORCE))
                    .hasMessageContaining("delete the index " + name + ".g1");
        }
        server.ok("DELETE", "/" + name + ".g1", null);
        deliver(rename(TANK, "third"));
        assertThat(server.search(name)).containsOnlyKeys(TANK);
    }

    private void recreate(TestDatabase database) {
        String query = "select current_database()";
        String before = database.text(query);
        fanout.close();
        pool.close();
        connect(database);
        assertThat(database.text(query)).isEqualTo(before);
        start(server.sink(name));
    }

    @Test
    void a_rebuild_switches_only_while_the_application_declares_the_new_generations_mapping() throws Exception {
        start(server.sink(name));
        deliver(rename(PUMP, "pump"));
        OpenSearchSink.Builder other = server.sink(name).mapping(TestServer.MAPPING.replace("keyword", "text"));
        other.build().open(1);
        fanout.rebuilds().start(CHILD, Rebuilds.Option.BESIDE);
        awaitProblem("switch_blocked");
        assertThat(server.ok("GET", "/" + name, null)).containsOnlyKeys(name + ".g0");
        fanout.close();
        start(other);
        await().atMost(LIMIT)
                .untilAsserted(
                        () -> assertThat(server.ok("GET", "/" + name, null)).containsOnlyKeys(name + ".g1"));
    }

    @Test
    void a_test_does_not_wait_for_the_rebuild_of_a_paused_child() throws Exception {
        start(server.sink(name));
        deliver(rename(PUMP, "pump"));
        fanout.children().pause(CHILD);
        server.deleteIndexes();
        SearchIndexes.forEach(fanout, (child, store) -> store.beginTest());

        assertThat(SearchIndexes.rebuildStale(fanout)).isEmpty();
    }

    @Test
    void a_test_in_plain_java_finds_its_own_documents_without_a_refresh() throws Exception {
        start(server.sink(name).settings("{\"refresh_interval\": -1}"));
        for (EntityRef entity : List.of(PUMP, VALVE)) {
            deliver(rename(entity, "only"));
            assertThat(server.ok("GET", "/" + name + "/_count", null).getInt("count"))
                    .isOne();
            Drained.reset(fanout);
        }
    }

    @Test
    void a_correction_and_a_delete_replace_the_parked_documents_of_a_latest_only_child() throws Exception {
        OpenSearchSink sink = server.sink(name)
                .mapping("{\"properties\": {\"name\": {\"type\": \"date\"}}}")
                .build();
        fanout = Fanout.builder(PostgresStore.of(pool)).stream("assets", s -> s.entities("asset"))
                .child(CHILD, c -> c.of("assets").selfGated(sink).latestOnly())
                .build();
        engines.add(fanout);
        fanout.start();
        deliver(rename(PUMP, "2001-01-01"), rename(VALVE, "2001-01-01"));
        deliver(rename(PUMP, "infinity"), rename(VALVE, "infinity"));
        assertThat(fanout.children().parked(CHILD)).hasSize(2);

        deliver(rename(PUMP, "2002-02-02"), Append.to(VALVE).deleted());
        await().atMost(LIMIT).untilAsserted(() -> {
            assertThat(server.search(name)).containsOnly(entry(PUMP, "2002-02-02"));
            assertThat(child()).returns(0L, Status.Child::parked).returns(2L, Status.Child::skipped);
        });
    }

    private void awaitMappingProblem(String text) {
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(fanout.status().problems()).anySatisfy(problem -> {
                    assertThat(problem.kind()).isEqualTo("mapping_changed");
                    assertThat(problem.subject()).isEqualTo(CHILD);
                    assertThat(problem.cause() + problem.remedy()).contains(text);
                }));
    }

    private void awaitProblem(String kind) {
        await().atMost(LIMIT)
                .untilAsserted(() -> assertThat(fanout.status().problems())
                        .extracting(Status.Problem::kind)
                        .contains(kind));
    }

    /** Starts an engine whose settings would park any ordinary failure quickly. */
    private OpenSearchSink start(OpenSearchSink.Builder builder) {
        OpenSearchSink sink = builder.build();
        fanout = Fanout.builder(PostgresStore.of(pool)).stream("assets", s -> s.entities("asset"))
                .child(CHILD, c -> c.of("assets").selfGated(sink))
                .settings(Settings.defaults()
                        .reconcileInterval(Duration.ofMillis(100))
                        .heartbeatInterval(Duration.ofMillis(300))
                        .leaseLength(Duration.ofSeconds(2))
                        .retryBackoff(Duration.ofMillis(50))
                        .retryBackoffCap(Duration.ofMillis(500))
                        .attempts(2)
                        .undecidedFor(Duration.ofSeconds(1)))
                .build();
        engines.add(fanout);
        fanout.start();
        return sink;
    }

    private static Append rename(EntityRef entity, String name) {
        return Append.to(entity).event("asset.renamed", Map.of("name", name));
    }

    private void deliver(Append... appends) throws Exception {
        fanout.inTransaction(tx -> fanout.append(tx, List.of(appends)));
        Drained.await(fanout, LIMIT);
    }

    private void rebuild(Rebuilds.Option... options) {
        fanout.rebuilds().start(CHILD, options);
        assertThat(fanout.rebuilds().await(CHILD, LIMIT, progress -> {}).map(Rebuild::state))
                .contains(Rebuild.State.DONE);
    }

    private Status.Child child() {
        return await().atMost(LIMIT)
                .until(() -> fanout.status().children(), children -> !children.isEmpty())
                .get(0);
    }

    private List<Mismatch> mismatches(OpenSearchSink sink) throws Exception {
        List<Mismatch> found = new ArrayList<>();
        Optional<String> next = Optional.of("");
        while (next.isPresent()) {
            Verified part = fanout.children().verify(CHILD, sink, next.get());
            found.addAll(part.mismatches());
            next = part.next();
        }
        return found;
    }
}
