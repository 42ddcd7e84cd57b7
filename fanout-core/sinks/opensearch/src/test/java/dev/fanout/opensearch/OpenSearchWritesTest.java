// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Status;
import dev.fanout.internal.call.Acknowledgements;
import dev.fanout.testkit.Events;
import jakarta.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Calls the sink directly against a real server. */
@Tag("long")
class OpenSearchWritesTest {

    private static final EntityRef PUMP = EntityRef.of("asset", "pump");
    private static final EntityRef VALVE = EntityRef.of("asset", "valve");

    private final TestServer server = server();
    private final String name = server.newName();
    private final OpenSearchSink sink = server.sink(name).build();

    record Named(String name) {}

    TestServer server() {
        return TestServer.running();
    }

    @AfterEach
    void deleteIndexes() {
        server.deleteIndexes();
    }

    @Test
    void a_delete_refuses_a_late_write_after_gc_deletes_has_elapsed() throws Exception {
        applyAll(sink, List.of(named(PUMP, 1, "one"), Events.tombstone(PUMP, 3)));
        // The control: this index forgets the version of a real delete at once.
        applyAll(sink, List.of(named(VALVE, 3, "three")));
        sink.remove(VALVE);

        applyAll(sink, List.of(named(PUMP, 2, "late"), named(VALVE, 2, "late")));

        assertThat(server.search(name)).containsOnly(entry(VALVE, "late"));
        assertThat(server.ok("GET", "/" + name + "/_doc/" + OpenSearchSink.documentId(PUMP), null)
                        .getJsonObject("_source")
                        .toString())
                .matches("\\{\"fanout\":\\{\"stamp\":\"3:3:\\w+\","
                        + "\"tenant\":\"default\",\"type\":\"asset\",\"id\":\"pump\",\"deleted\":true}}");
    }

    @Test
    void gate_versions_above_2_to_the_53_are_compared_exactly() throws Exception {
        Event newest = named(PUMP, 5, "newest").in(1_000);
        applyAll(sink, List.of(named(PUMP, 9, "lost"), named(PUMP, 4, "old").in(1_000), newest));

        assertThat(server.search(name)).containsOnly(entry(PUMP, "newest"));
        assertThat(sink.held(List.of(PUMP, VALVE))).containsOnly(entry(PUMP, newest.gateVersion()));
    }

    @Test
    void entities_never_share_a_document_and_are_listed_in_pages() throws Exception {
        List<EntityRef> entities = List.of(
                new EntityRef("a:b", "c", "d"),
                new EntityRef("a", "b:c", "d"),
                new EntityRef("a", "b", "c:d"),
                new EntityRef("a%3Ab", "c", "d"),
                new EntityRef("other", "c", "d"),
                EntityRef.of("asset", "\"quoted\"\\\n\t/?#%+ \uD83D\uDE00"),
                EntityRef.of("asset", "x".repeat(498)),
                EntityRef.of("asset", "x".repeat(499)),
                EntityRef.of("asset", "\u20ac".repeat(511) + "1"),
                EntityRef.of("asset", "\u20ac".repeat(511) + "2"));
        applyAll(sink, entities.stream().map(entity -> named(entity, 1, "one")).toList());

        List<EntityRef> listed = new ArrayList<>();
        for (List<EntityRef> page = sink.list(null, 3);
                !page.isEmpty();
                page = sink.list(page.get(page.size() - 1), 3)) {
            listed.addAll(page);
        }
        assertThat(listed).containsExactlyInAnyOrderElementsOf(entities);
        assertThat(sink.held(entities)).hasSameSizeAs(entities);
        for (EntityRef entity : entities) {
            sink.remove(entity);
        }
        assertThat(server.search(name)).isEmpty();
    }

    @Test
    void the_function_returns_json_text_an_object_or_null_to_remove_the_entity() throws Exception {
        Map<Long, Object> documents = Map.of(1L, "\n{\r\n \"name\": \"a\\nb\"\n}\n", 2L, new Named("c"), 3L, "{ }");
        OpenSearchSink mixed = server.sink(name)
                .document(event -> documents.get(event.version()))
                .build();
        List<Map<EntityRef, String>> states = new ArrayList<>();
        for (long version = 1; version <= 4; version++) {
            applyAll(mixed, List.of(named(PUMP, version, "")));
            states.add(server.search(name));
        }

        assertThat(states).isEqualTo(List.of(Map.of(PUMP, "a\nb"), Map.of(PUMP, "c"), Map.of(PUMP, ""), Map.of()));
        assertThat(mixed.held(List.of(PUMP))).containsOnly(entry(PUMP, 4L));
    }

    @Test
    void a_document_that_was_written_behind_a_refused_one_is_not_sent_again() throws Exception {
        Acknowledgements partition = new Acknowledgements();
        Event refused = Events.of(PUMP, 1, "asset.sized", Map.of("size", "text"));
        Event written = named(VALVE, 1, "one");

        assertThat(partition.call(() -> sink.apply(List.of(refused, written)))).hasSize(1);

        assertThat(partition.call(() -> sink.apply(written))).matches(Acknowledgements::isEarlier);
        assertThat(server.search(name)).containsOnly(entry(VALVE, "one"));
    }

    @Test
    void a_refused_document_parks_without_its_content_in_the_cause() throws Exception {
        assertThat(parkCause(sink.apply(Events.of(PUMP, 1, "asset.sized", Map.of("size", "secret")))))
                .contains(
                        (server.isElasticsearch() ? "document" : "mapper") + "_parsing_exception in field 'size'",
                        "requeue")
                .doesNotContain("secret");
        assertThat(parkCause(sink.apply(Events.of(PUMP, 1, "asset.sized", Map.of("secret", 1)))))
                .contains("strict_dynamic_mapping_exception")
                .doesNotContain("secret");
        assertThat(parkCause(sink.apply(named(PUMP, 1, "secret".repeat(6_000)))))
                .contains((server.isElasticsearch() ? "document_parsing" : "illegal_argument")
                        + "_exception in field 'name'")
                .doesNotContain("secret");
    }

    @Test
    void a_conflict_in_a_dynamic_field_is_explained_without_the_fields_name() throws Exception {
        OpenSearchSink dynamic = OpenSearchSink.builder(server.client(), name + "-dynamic")
                .mapping("{}")
                .document(Event::payload)
                .build();
        applyAll(dynamic, List.of(Events.of(PUMP, 1, "asset.saved", Map.of("secret", Map.of("size", 1)))));

        assertThat(parkCause(dynamic.apply(Events.of(PUMP, 2, "asset.saved", Map.of("secret", "text")))))
                .contains("a value where the mapping has an object")
                .doesNotContain("secret");
        assertThat(parkCause(
                        dynamic.apply(Events.of(PUMP, 2, "asset.saved", Map.of("secret", Map.of("size", "secret"))))))
                .contains("a value that does not fit the type long")
                .doesNotContain("secret");
    }

    @Test
    void a_document_over_the_servers_limit_parks_alone() throws Exception {
        List<Outcome> outcomes =
                sink.apply(List.of(named(VALVE, 1, "one"), named(PUMP, 1, "x".repeat(3 << 20)), named(PUMP, 2, "two")));

        assertThat(outcomes).hasSize(2).startsWith(Outcome.applied());
        assertThat(parkCause(outcomes.get(1))).contains("too large", "http.max_content_length");
        assertThat(server.search(name)).containsOnly(entry(VALVE, "one"));
    }

    @Test
    void a_blocked_closed_or_misconfigured_index_is_an_outage() throws Exception {
        sink.ensureIndex();
        for (String setting : List.of("blocks.read_only", "blocks.read_only_allow_delete", "default_pipeline")) {
            server.ok("PUT", "/" + name + "/_settings", "{\"index." + setting + "\": \"true\"}");
            assertThat(outage(sink.apply(named(PUMP, 1, "one")))).contains("accepts no writes");
            server.ok("PUT", "/" + name + "/_settings", "{\"index." + setting + "\": null}");
        }
        assertThat(sink.apply(named(PUMP, 1, "one"))).isEqualTo(Outcome.applied());
        server.ok("POST", "/" + name + ".g0/_close", null);
        assertThat(outage(sink.apply(named(PUMP, 1, "one")))).contains("accepts no writes");
    }

    @Test
    void a_reset_keeps_the_index_if_the_server_refuses_the_mapping_or_the_settings() throws Exception {
        applyAll(sink, List.of(named(PUMP, 1, "one")));
        for (OpenSearchSink wrong : List.of(
                server.sink(name)
                        .mapping("{\"properties\": {\"name\": {\"type\": \"txet\"}}}")
                        .build(),
                server.sink(name).settings("{\"txet\": 1}").build())) {
            assertThatThrownBy(wrong::reset).hasMessageContainingAll("is kept", "txet");
            assertThat(wrong.rebuildRefusal()).get().asString().contains("txet");
            assertThat(problems(wrong)).contains("refused", "txet");
        }
        assertThat(sink.rebuildRefusal()).isEmpty();
        assertThat(server.indexes(name)).containsExactly(name + ".g0");
        assertThat(server.search(name)).containsOnly(entry(PUMP, "one"));
    }

    @Test
    void only_a_changed_definition_is_reported_and_only_until_a_reset() throws Exception {
        OpenSearchSink first = server.sink(name)
                .mapping("{\"dynamic\": true, \"properties\": {}}")
                .settings("{\"number_of_replicas\": 0}")
                .build();
        applyAll(first, List.of(named(PUMP, 1, "a dynamic field")));
        OpenSearchSink.Builder same = server.sink(name)
                .mapping("{ \"properties\":{ },\n\"dynamic\":\"true\" }")
                .settings("{\"index\": {\"number_of_replicas\": \"0\"}}");
        assertThat(problems(same.build())).isEmpty();

        OpenSearchSink changed = same.settings("{\"number_of_shards\": 2}").build();
        assertThat(problems(changed)).contains("differ");
        changed.reset();
        assertThat(problems(changed)).isEmpty();
    }

    @Test
    void an_index_of_an_earlier_release_is_reported_only_if_it_lacks_what_is_declared() throws Exception {
        server.createAsEarlierRelease(name);
        server.ok("PUT", "/" + name + "/_mapping", """
                {"properties": {"added": {"properties": {"size": {"type": "long"}}}}}""");
        assertThat(problems(server.sink(name).mapping("""
                {"properties": {"name": {"index": "true", "type": "keyword"}, "added": {"type": "object"}}}""").build())).isEmpty();
        assertThat(problems(server.sink(name).mapping("""
                {"properties": {"name": {"type": "text"}}}""").build())).contains("differ");
        assertThat(problems(sink)).as("a new field").isEmpty();
        assertThat(server.ok("GET", "/" + name + "/_mapping/field/size", null).toString())
                .contains("long");
    }

    private static String problems(OpenSearchSink sink) throws InterruptedException {
        sink.storeId();
        return sink.storeProblems().stream()
                .filter(problem -> problem.kind().equals("mapping_changed"))
                .map(Status.Problem::cause)
                .collect(joining());
    }

    @Test
    void late_calls_neither_recreate_a_dropped_generation_nor_move_the_alias_back() throws Exception {
        applyAll(sink, List.of(named(PUMP, 1, "one")));
        Projection first = sink.open(1);
        sink.activate(1);
        applyAll(sink.open(2), List.of(named(PUMP, 2, "two")));
        sink.activate(2);
        sink.drop(0);
        sink.drop(1);
        sink.drop(1);

        for (Projection late : List.of(sink, first, server.sink(name).build())) {
            assertThat(outage(late.apply(named(PUMP, 3, "late")))).contains("rebuild the child");
            assertThat(outage(late.apply(Events.tombstone(PUMP, 4)))).contains("rebuild the child");
            assertThatThrownBy(late::reset).hasMessageContainingAll("was replaced", "delete the index " + name + ".g2");
        }
        assertThatThrownBy(() -> sink.open(1)).hasMessageContaining("was replaced");
        assertThatThrownBy(() -> sink.activate(1)).hasMessageContaining("was replaced");
        assertThat(server.indexes(name)).containsExactly(name + ".g2");
        assertThat(server.search(name)).containsOnly(entry(PUMP, "two"));
    }

    @Test
    void several_nodes_create_the_index_at_once_with_the_mapping_and_a_durable_translog() throws Exception {
        server.ok("PUT", "/_template/fast", """
                {"index_patterns": ["%s.*"], "settings": {"translog.durability": "async"}}""".formatted(name));
        CyclicBarrier together = new CyclicBarrier(4);
        List<Callable<Outcome>> nodes = IntStream.range(0, 4)
                .<Callable<Outcome>>mapToObj(node -> () -> {
                    OpenSearchSink own = server.sink(name)
                            .settings("{\"index\": {\"number_of_shards\": 2}}")
                            .build();
                    together.await();
                    return own.apply(named(EntityRef.of("asset", "a" + node), 1, "one"));
                })
                .toList();
        ExecutorService threads = Executors.newFixedThreadPool(4);
        try {
            for (Future<Outcome> outcome : threads.invokeAll(nodes)) {
                assertThat(outcome.get()).isEqualTo(Outcome.applied());
            }
        } finally {
            threads.shutdownNow();
        }

        JsonObject index = server.ok("GET", "/" + name, null).getJsonObject(name + ".g0");
        assertThat(index.getValue("/mappings/dynamic")).hasToString("\"strict\"");
        assertThat(index.getValue("/settings/index/number_of_shards")).hasToString("\"2\"");
        assertThat(index.getValue("/settings/index/translog/durability")).hasToString("\"request\"");
        assertThat(server.search(name)).hasSize(4);
    }

    @Test
    void an_applications_index_with_the_name_of_a_generation_is_neither_changed_nor_deleted() throws Exception {
        OpenSearchSink blocked = server.sink(name).build();
        server.ok("PUT", "/" + name + ".g0/_doc/1", "{\"name\": \"foreign\"}");
        server.ok("PUT", "/" + name + ".g1/_doc/1", "{\"name\": \"foreign\"}");
        var before = server.ok("GET", "/" + name + ".g*", null);

        assertThat(outage(blocked.apply(named(PUMP, 1, "one")))).contains("did not create");
        assertThatThrownBy(blocked::reset).hasMessageContaining("did not create");
        assertThatThrownBy(() -> blocked.keys(null, 10)).hasMessageContaining("did not create");
        assertThatThrownBy(() -> blocked.open(1)).hasMessageContaining("did not create");
        blocked.drop(1);
        assertThat(server.ok("GET", "/" + name + ".g*", null)).isEqualTo(before);

        server.ok("DELETE", "/" + name + ".g0", null);
        applyAll(blocked, List.of(named(PUMP, 1, "one")));
        server.ok("DELETE", "/" + name + ".g0/_alias/" + name + ".g0.write", null);
        blocked.reset();
        assertThat(server.search(name)).isEmpty();
    }

    @Test
    void an_existing_index_with_the_sinks_name_is_left_untouched() throws Exception {
        server.ok("PUT", "/" + name + "/_doc/1", "{\"name\": \"foreign\"}");

        assertThat(outage(sink.apply(named(PUMP, 1, "one")))).contains("did not create", "another name");
        assertThatThrownBy(sink::reset).hasMessageContaining("did not create");
        assertThat(server.ok("GET", "/" + name + "/_doc/1", null).getBoolean("found"))
                .isTrue();
        assertThat(server.indexes(name)).isEmpty();
    }

    @Test
    void an_invalid_mapping_is_reported_with_the_servers_reason_and_parks_nothing() throws Exception {
        OpenSearchSink invalid = server.sink(name)
                .mapping("{\"properties\": {\"name\": {\"type\": \"texxt\"}}}")
                .build();

        assertThat(outage(invalid.apply(named(PUMP, 1, "one")))).contains("create the index", "texxt");
    }

    static Event named(EntityRef entity, long version, String name) {
        return Events.of(entity, version, "asset.renamed", Map.of("name", name));
    }

    static String outage(Outcome outcome) {
        assertThat(outcome).isInstanceOf(Outcome.Failed.class);
        Throwable cause = ((Outcome.Failed) outcome).cause();
        assertThat(cause).isInstanceOf(OutageException.class);
        return cause.getMessage();
    }

    static String parkCause(Outcome outcome) {
        assertThat(outcome).isInstanceOf(Outcome.Park.class);
        return ((Outcome.Park) outcome).why();
    }

    static void applyAll(Projection projection, List<Event> events) throws Exception {
        assertThat(projection.apply(events)).hasSameSizeAs(events).containsOnly(Outcome.applied());
    }
}
