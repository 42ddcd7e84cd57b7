// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.OpenSearchWritesTest.applyAll;
import static dev.fanout.opensearch.OpenSearchWritesTest.named;
import static dev.fanout.opensearch.OpenSearchWritesTest.outage;
import static dev.fanout.opensearch.OpenSearchWritesTest.parkCause;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;
import static org.awaitility.Awaitility.await;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.testkit.Events;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Combines the sink with other writers and with index features that change how a write is treated. */
@Tag("long")
class OpenSearchIndexFeaturesTest {

    private static final EntityRef PUMP = EntityRef.of("asset", "pump");
    private static final EntityRef VALVE = EntityRef.of("asset", "valve");
    private static final Outcome RETRY = Outcome.retry(Duration.ZERO);

    private final TestServer server = TestServer.running();
    private final String name = server.newName();
    private final String index = name + ".g0";
    private final OpenSearchSink sink = server.sink(name).build();

    @AfterEach
    void deleteIndexes() {
        server.deleteIndexes();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void updates_and_deletes_take_effect_after_an_update_by_query(int times) throws Exception {
        applyAll(sink, List.of(named(PUMP, 1, "one"), named(VALVE, 1, "one")));
        server.updateByQuery(index, times);
        assertThat(sink.held(List.of(PUMP))).containsOnly(entry(PUMP, 1L));

        applyAll(sink, List.of(named(PUMP, 2, "two"), Events.tombstone(VALVE, 2), named(PUMP, 3, "three")));
        applyAll(sink, List.of(named(PUMP, 2, "late"), named(VALVE, 1, "late")));

        assertThat(server.search(name)).containsOnly(entry(PUMP, "three"));
        assertThat(sink.held(List.of(PUMP, VALVE))).containsOnly(entry(PUMP, 3L), entry(VALVE, 2L));
    }

    @Test
    void a_tombstone_replaces_the_event_of_the_same_version_in_either_order() throws Exception {
        applyAll(sink, List.of(named(PUMP, 1, "secret"), Events.tombstone(PUMP, 1), named(PUMP, 1, "secret")));

        assertThat(server.search(index)).containsOnly(entry(PUMP, ""));
    }

    @Test
    void a_rewrite_that_keeps_the_content_is_no_mismatch() throws Exception {
        String document =
                "{\"z\": 10.50, \"a\": [1e2, 9007199254740993, {\"y\": null, \"b\": \"\\u00e9\"}], \"e\": {}}";
        OpenSearchSink unmapped = server.sink(name)
                .mapping("{\"dynamic\": false}")
                .document(event -> document)
                .build();
        applyAll(unmapped, List.of(named(PUMP, 1, "")));

        server.ok("POST", path("_update", PUMP), "{\"doc\": {}, \"detect_noop\": false}");

        assertThat(unmapped.held(List.of(PUMP))).containsOnly(entry(PUMP, 1L));
    }

    @Test
    void a_manual_update_is_stale_until_a_repair_or_the_next_event() throws Exception {
        applyAll(sink, List.of(named(PUMP, 1, "one"), named(VALVE, 1, "one")));
        for (EntityRef entity : List.of(PUMP, VALVE)) {
            server.ok("POST", path("_update", entity), "{\"doc\": {\"name\": \"manual\"}}");
        }
        assertThat(sink.held(List.of(PUMP, VALVE))).containsOnly(entry(PUMP, 0L), entry(VALVE, 0L));

        sink.reapply(named(PUMP, 1, "one"));
        applyAll(sink, List.of(named(VALVE, 2, "two")));

        assertThat(server.search(name)).containsOnly(entry(PUMP, "one"), entry(VALVE, "two"));
        assertThat(sink.held(List.of(PUMP, VALVE))).containsOnly(entry(PUMP, 1L), entry(VALVE, 2L));
    }

    @Test
    void a_document_without_a_stamp_and_with_a_higher_version_is_replaced_only_on_redelivery() throws Exception {
        applyAll(sink, List.of(named(PUMP, 1, "one")));
        server.put(path("_doc", PUMP), 50, "{\"name\": \"manual\"}");
        assertThat(sink.held(List.of(PUMP))).containsOnly(entry(PUMP, 0L));

        assertThat(sink.apply(named(PUMP, 2, "two"))).isEqualTo(RETRY);
        server.put(path("_doc", PUMP), 51, "{\"name\": \"manual\"}");
        assertThat(sink.apply(named(PUMP, 2, "two"))).isEqualTo(RETRY);
        applyAll(sink, List.of(named(PUMP, 2, "two"), named(PUMP, 1, "late")));

        assertThat(server.search(name)).containsOnly(entry(PUMP, "two"));
    }

    @Test
    void an_event_follows_a_manual_delete_whose_version_the_index_remembers() throws Exception {
        applyAll(sink, List.of(named(PUMP, 1, "one")));
        server.ok("PUT", "/" + index + "/_settings", "{\"index.gc_deletes\": \"1h\"}");
        server.updateByQuery(index, 2);
        server.ok("DELETE", path("_doc", PUMP), null);
        assertThat(sink.held(List.of(PUMP))).isEmpty();

        applyAll(sink, List.of(named(PUMP, 2, "two")));

        assertThat(server.search(name)).containsOnly(entry(PUMP, "two"));
        assertThat(sink.held(List.of(PUMP))).containsOnly(entry(PUMP, 2L));
    }

    @Test
    void a_reindex_from_an_older_copy_shows_its_versions_and_later_events_take_effect() throws Exception {
        applyAll(sink, List.of(named(PUMP, 1, "one")));
        reindex(index, "backup");
        applyAll(sink, List.of(named(PUMP, 2, "two")));
        reindex("backup", index);
        assertThat(sink.held(List.of(PUMP))).containsOnly(entry(PUMP, 1L));

        applyAll(sink, List.of(named(PUMP, 3, "three")));

        assertThat(server.search(name)).containsOnly(entry(PUMP, "three"));
    }

    @Test
    void an_index_of_an_earlier_release_keeps_working() throws Exception {
        server.createAsEarlierRelease(name);
        writeAsEarlierRelease(PUMP, 2, "two");
        writeAsEarlierRelease(VALVE, 5, "five");
        assertThat(sink.held(List.of(PUMP, VALVE))).containsOnly(entry(PUMP, 2L), entry(VALVE, 5L));
        Object before = sink.read(0, PUMP).orElseThrow();

        applyAll(sink, List.of(named(PUMP, 1, "one"), named(PUMP, 2, "two")));
        assertThat(sink.apply(named(VALVE, 4, "late"))).isEqualTo(RETRY);

        assertThat(server.search(name)).containsOnly(entry(PUMP, "two"), entry(VALVE, "five"));
        assertThat(sink.read(0, PUMP).orElseThrow()).isEqualTo(before);
        writeAsEarlierRelease(PUMP, 3, "three");
        server.updateByQuery(index, 1);
        applyAll(sink, List.of(named(PUMP, 4, "four"), Events.tombstone(VALVE, 6)));
        assertThat(server.search(name)).containsOnly(entry(PUMP, "four"));
    }

    @Test
    void an_index_that_an_earlier_release_recreates_parks_nothing() throws Exception {
        applyAll(sink, List.of(named(PUMP, 1, "one")));
        server.deleteIndexes();
        server.createAsEarlierRelease(name);

        applyAll(sink, List.of(named(PUMP, 1, "one")));

        assertThat(server.search(name)).containsOnly(entry(PUMP, "one"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"enabled\": false}",
                "{\"excludes\": [\"name\"]}",
                "{\"excludes\": [\"fanout\"]}",
                "{\"includes\": [\"size\"]}"
            })
    void conflicts_are_resolved_without_the_whole_source(String source) throws Exception {
        OpenSearchSink filtered =
                server.sink(name).mapping("{\"_source\": " + source + "}").build();
        applyAll(filtered, List.of(named(PUMP, 2, "two"), named(PUMP, 1, "late"), named(VALVE, 1, "one")));
        assertThat(filtered.held(List.of(PUMP))).containsOnly(entry(PUMP, 2L));
        server.ok("POST", "/" + index + "/_refresh", null);
        applyAll(filtered, List.of(named(PUMP, 1, "late")));
        assertThat(filtered.held(List.of(PUMP))).containsOnly(entry(PUMP, 2L));

        server.ok("PUT", path("_doc", VALVE), "{\"name\": \"manual\"}");
        applyAll(filtered, List.of(Events.tombstone(VALVE, 2)));

        server.ok("POST", "/" + index + "/_refresh", null);
        assertThat(server.ok("GET", "/" + name + "/_count", null).getInt("count"))
                .isEqualTo(1);
    }

    @Test
    void an_update_by_query_that_loses_an_excluded_field_makes_the_document_stale() throws Exception {
        OpenSearchSink filtered = server.sink(name)
                .mapping("{\"_source\": {\"excludes\": [\"name\"]}}")
                .build();
        applyAll(filtered, List.of(named(PUMP, 1, "one")));
        server.updateByQuery(index, 1);
        assertThat(filtered.held(List.of(PUMP))).containsOnly(entry(PUMP, 0L));

        filtered.reapply(named(PUMP, 1, "one"));

        assertThat(filtered.held(List.of(PUMP))).containsOnly(entry(PUMP, 1L));
    }

    @Test
    void a_default_pipeline_changes_documents_but_never_sees_tombstones() throws Exception {
        pipeline("default", "{\"uppercase\": {\"field\": \"name\"}}");

        applyAll(sink, List.of(named(PUMP, 1, "one"), named(VALVE, 1, "one"), Events.tombstone(VALVE, 2)));
        applyAll(sink, List.of(named(PUMP, 1, "one")));

        assertThat(server.search(name)).containsOnly(entry(PUMP, "ONE"));
        assertThat(sink.held(List.of(PUMP, VALVE))).containsOnly(entry(PUMP, 1L), entry(VALVE, 2L));
    }

    @Test
    void a_write_that_a_pipeline_drops_parks() throws Exception {
        pipeline("final", "{\"drop\": {}}");

        assertThat(parkCause(sink.apply(named(PUMP, 1, "one")))).contains("dropped");
        assertThat(parkCause(sink.apply(Events.tombstone(PUMP, 2)))).contains("dropped");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"set\": {\"field\": \"_id\", \"value\": \"other\"}}",
                "{\"set\": {\"field\": \"_routing\", \"value\": \"other\"}}",
                "{\"remove\": {\"field\": \"fanout\"}}",
                "{\"remove\": {\"field\": \"fanout.deleted\"}}"
            })
    void a_tombstone_that_a_pipeline_makes_ineffective_is_never_acknowledged(String processor) throws Exception {
        pipeline("final", processor);

        assertThat(parkCause(sink.apply(Events.tombstone(PUMP, 1)))).contains("ingest pipeline");
        assertThat(sink.apply(Events.tombstone(PUMP, 1)).acknowledged()).isFalse();
    }

    @Test
    void a_rollover_of_the_write_alias_is_an_outage() throws Exception {
        applyAll(sink, List.of(named(PUMP, 1, "one")));
        server.ok("POST", "/" + index + ".write/_rollover/rolled", null);

        assertThat(outage(sink.apply(Events.tombstone(PUMP, 2)))).contains("'rolled'", "rollover");
        assertThat(outage(sink.apply(Events.tombstone(PUMP, 2)))).contains("'rolled'", "rollover");
    }

    @ParameterizedTest
    @ValueSource(strings = {"other", "%s.g0", "%s.g7"})
    void a_search_alias_over_another_index_or_without_its_filter_stops_writes_and_verification(String member)
            throws Exception {
        applyAll(sink, List.of(named(PUMP, 1, "one")));
        server.send("PUT", "/" + member.formatted(name), null);
        server.ok("PUT", "/" + member.formatted(name) + "/_alias/" + name, null);

        assertThatThrownBy(() -> sink.held(List.of(PUMP))).hasMessageContaining(member.formatted(name));
        Outcome refused = await().atMost(Duration.ofMinutes(1))
                .until(() -> sink.apply(named(PUMP, 2, "two")), outcome -> !outcome.acknowledged());
        assertThat(outage(refused)).contains(member.formatted(name));
    }

    @Test
    void a_start_restores_a_missing_search_alias() throws Exception {
        applyAll(sink, List.of(named(PUMP, 1, "one")));
        server.ok("DELETE", "/" + index + "/_alias/" + name, null);

        applyAll(server.sink(name).build(), List.of(named(VALVE, 1, "one")));

        assertThat(server.search(name)).containsOnlyKeys(PUMP, VALVE);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"\"template\": {\"mappings\": {\"_routing\": {\"required\": true}}}", "\"data_stream\": {}"})
    void a_template_that_requires_routing_or_a_data_stream_is_an_outage(String feature) throws Exception {
        server.ok("PUT", "/_index_template/" + name, "{\"index_patterns\": [\"" + name + ".*\"], " + feature + "}");

        assertThat(outage(sink.apply(named(PUMP, 1, "one")))).containsAnyOf("requires routing", "data stream");
    }

    @Test
    void a_data_stream_with_the_sinks_name_is_an_outage() throws Exception {
        server.ok("PUT", "/_index_template/" + name, "{\"index_patterns\": [\"" + name + "\"], \"data_stream\": {}}");
        server.ok("PUT", "/_data_stream/" + name, null);
        try {
            assertThat(outage(sink.apply(named(PUMP, 1, "one")))).contains(name);
        } finally {
            server.ok("DELETE", "/_data_stream/" + name, null);
        }
    }

    @Test
    void the_store_id_survives_deletes_repairs_rewrites_and_restarts() throws Exception {
        OpenSearchSink annotated = server.sink(name)
                .mapping("{\"dynamic\": false, \"_meta\": {\"owner\": \"search\"}}")
                .build();
        Optional<String> id = annotated.storeId();
        applyAll(annotated, List.of(named(PUMP, 1, "one")));
        annotated.remove(PUMP);
        assertThat(annotated.storeId()).isEqualTo(id);

        applyAll(annotated, List.of(named(PUMP, 1, "one"), named(VALVE, 1, "one")));
        server.updateByQuery(index, 1);
        assertThat(annotated.storeId()).isEqualTo(id);
        applyAll(annotated, List.of(Events.tombstone(PUMP, 2), Events.tombstone(VALVE, 2)));
        server.ok("POST", "/" + index + "/_close", null);
        server.ok("POST", "/" + index + "/_open", null);

        assertThat(sink.storeId()).isPresent().isEqualTo(id);
        assertThat(server.ok("GET", "/" + index, null).toString())
                .contains("\"owner\":\"search\"", "\"dynamic\":\"false\"");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 20})
    void the_store_id_changes_when_a_query_empties_the_index(int documents) throws Exception {
        Optional<String> id = sink.storeId();
        applyAll(
                sink,
                IntStream.range(0, documents)
                        .mapToObj(i -> named(EntityRef.of("asset", "a" + i), 1, "one"))
                        .toList());
        applyAll(sink, List.of(Events.tombstone(VALVE, 1)));

        server.ok("POST", "/" + name + "/_refresh", null);
        server.ok("POST", "/" + name + "/_delete_by_query", "{\"query\": {\"match_all\": {}}}");
        if (documents > 1) {
            applyAll(sink, List.of(named(PUMP, 1, "written before the next check")));
        }

        Optional<String> changed = sink.storeId();
        assertThat(changed).isNotEqualTo(id);
        assertThat(server.sink(name).build().storeId()).isEqualTo(changed);
    }

    @Test
    void the_store_id_changes_when_a_snapshot_is_restored_into_the_index() throws Exception {
        applyAll(sink, List.of(named(PUMP, 1, "one")));
        Optional<String> id = sink.storeId();
        String repository = "/_snapshot/" + name;
        Map<String, String> waiting = Map.of("wait_for_completion", "true");
        server.ok("PUT", repository, "{\"type\": \"fs\", \"settings\": {\"location\": \"" + name + "\"}}");
        server.ok("PUT", repository + "/old", waiting, null);
        applyAll(sink, List.of(named(PUMP, 2, "two")));

        server.ok("POST", "/" + index + "/_close", null);
        server.ok("POST", repository + "/old/_restore", waiting, null);

        assertThat(sink.storeId()).isNotEqualTo(id);
    }

    @Test
    void documents_that_no_event_can_reach_are_listed_and_can_be_removed() throws Exception {
        OpenSearchSink sharded =
                server.sink(name).settings("{\"number_of_shards\": 2}").build();
        applyAll(sharded, List.of(named(PUMP, 1, "one"), named(VALVE, 1, "one")));
        server.ok("PUT", "/" + index + "/_doc/manual", "{\"name\": \"manual\"}");
        server.ok("PUT", "/" + index + "/_doc/copy", source(PUMP, "copy"));
        EntityRef routed = EntityRef.of("asset", "routed");
        server.ok("PUT", path("_doc", routed), Map.of("routing", "r"), source(routed, "routed"));

        List<EntityRef> strays = new ArrayList<>();
        for (List<EntityRef> page = sharded.list(null, 3);
                !page.isEmpty();
                page = sharded.list(page.get(page.size() - 1), 3)) {
            page.stream().filter(entity -> !entity.type().equals("asset")).forEach(strays::add);
        }
        assertThat(strays).map(EntityRef::id).containsExactly("copy", "default:asset:routed", "manual");
        for (EntityRef stray : strays) {
            sharded.remove(stray);
        }
        sharded.remove(EntityRef.of("_document", OpenSearchSink.documentId(PUMP)));

        assertThat(sharded.list(null, 10)).containsExactly(PUMP, VALVE);
    }

    @Test
    void shards_that_choose_different_types_for_a_dynamic_field_park_nothing() throws Exception {
        OpenSearchSink dynamic = server.sink(name)
                .mapping("{}")
                .settings("{\"number_of_shards\": 4}")
                .build();
        for (int field = 0; field < 5; field++) {
            String price = "price" + field;
            applyAll(
                    dynamic,
                    IntStream.range(0, 40)
                            .mapToObj(i -> Events.of(
                                    EntityRef.of(price, "a" + i),
                                    1,
                                    "asset.priced",
                                    Map.of(price, i % 2 == 0 ? (Object) 10 : (Object) 10.5)))
                            .toList());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"total_fields", "depth"})
    void a_document_over_a_mapping_limit_parks_with_the_limit(String limit) throws Exception {
        OpenSearchSink limited = server.sink(name)
                .mapping("{}")
                .settings("{\"mapping." + limit + ".limit\": 8}")
                .build();
        Event deep = Events.of(PUMP, 1, "asset.tagged", Map.of("secret.".repeat(10) + "secret", 1));

        assertThat(parkCause(limited.apply(deep)))
                .contains("[8]", "index.mapping." + limit + ".limit")
                .doesNotContain("secret");
    }

    private String path(String api, EntityRef entity) {
        return "/" + index + "/" + api + "/" + OpenSearchSink.documentId(entity);
    }

    private void reindex(String from, String to) {
        server.ok("POST", "/" + from + "/_refresh", null);
        server.ok(
                "POST",
                "/_reindex",
                "{\"source\": {\"index\": \"" + from + "\"}, \"dest\": {\"index\": \"" + to + "\"}}");
    }

    private void pipeline(String kind, String processor) throws InterruptedException {
        sink.ensureIndex();
        server.ok("PUT", "/_ingest/pipeline/" + name, "{\"processors\": [" + processor + "]}");
        server.ok("PUT", "/" + index + "/_settings", "{\"index." + kind + "_pipeline\": \"" + name + "\"}");
    }

    private void writeAsEarlierRelease(EntityRef entity, long version, String value) {
        server.put(path("_doc", entity), version, source(entity, value));
    }

    static String source(EntityRef entity, String value) {
        return "{\"fanout\":{\"tenant\":\"default\",\"type\":\"asset\",\"id\":\"" + entity.id() + "\"},\"name\":\""
                + value + "\"}";
    }
}
