// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.testkit.Events;
import dev.fanout.testkit.ProjectionContract;
import jakarta.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Custom ids, routing and existing indexes. The projection contract runs on an existing index. */
@Tag("long")
class OpenSearchCustomKeysTest extends ProjectionContract {

    private static final EntityRef PUMP = EntityRef.of("asset", "pump");

    private final TestServer server = TestServer.running();
    private String name = server.newName();

    @AfterEach
    void deleteIndexes() {
        server.deleteIndexes();
    }

    @Override
    protected Projection projection() {
        name = server.newName();
        return existing().id(EntityRef::toString).build();
    }

    @Override
    protected Event event(EntityRef entity, long version) {
        return Events.of(entity, version, "asset.renamed", Map.of("name", entity.id() + version));
    }

    @Override
    protected Object read(EntityRef entity) {
        return server.search(name).get(entity);
    }

    @Override
    protected Object readAll() {
        return server.search(name);
    }

    @Override
    protected void breakStore() {
        server.ok("PUT", "/" + name + "/_settings", "{\"index.blocks.write\": true}");
    }

    @Override
    protected void mendStore() {
        server.ok("PUT", "/" + name + "/_settings", "{\"index.blocks.write\": false}");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void routed_documents_are_gated_deleted_verified_and_protected_from_a_second_entity(boolean isExisting)
            throws Exception {
        OpenSearchSink sink = builder(isExisting).routing(EntityRef::tenant).build();
        applyAll(sink, event(PUMP, 2), event(PUMP, 3), event(PUMP, 1));
        assertThat(server.ok("GET", "/" + name + "/_doc/pump", Map.of("routing", "default"), null)
                        .getJsonObject("_source")
                        .getString("name"))
                .isEqualTo("pump3");

        EntityRef twin = EntityRef.of("other", "pump");
        assertThat(sink.apply(event(twin, 9)))
                .isInstanceOfSatisfying(
                        Outcome.Park.class, park -> assertThat(park.why()).contains("another entity"));
        applyAll(sink, Events.tombstone(twin, 10));
        sink.remove(twin);
        assertThat(sink.held(List.of(PUMP, twin))).isEqualTo(Map.of(PUMP, 3L));
        assertThat(sink.list(null, 10)).containsExactly(PUMP);

        Optional<String> id = sink.storeId();
        applyAll(sink, Events.tombstone(PUMP, 4), event(PUMP, 3));
        assertThat(ids()).isEmpty();
        assertThat(sink.storeId()).isEqualTo(id);
        assertThat(sink.held(List.of(PUMP))).isEqualTo(Map.of(PUMP, 4L));
        sink.remove(PUMP);
        sink.reapply(event(PUMP, 2));
        assertThat(server.search(name)).isEqualTo(Map.of(PUMP, "pump2"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_store_id_changes_with_the_id_function_and_when_the_index_is_emptied(boolean isExisting) throws Exception {
        OpenSearchSink.Builder builder = builder(isExisting).routing(EntityRef::id);
        OpenSearchSink sink = builder.build();
        applyAll(
                sink,
                IntStream.range(0, 6)
                        .mapToObj(i -> event(EntityRef.of("asset", "a" + i), 1))
                        .toArray(Event[]::new));
        Optional<String> first = sink.storeId();
        assertThat(sink.storeId()).isEqualTo(first);

        OpenSearchSink changed = builder.id(entity -> "new-" + entity.id()).build();
        assertThat(changed.storeId()).isNotEqualTo(first);
        assertThat(changed.list(null, 1)).contains(EntityRef.of("_document", "a0"));
        changed.remove(EntityRef.of("_document", "a0"));
        assertThat(ids()).hasSize(5);

        changed.reset();
        applyAll(changed, event(PUMP, 1));
        Optional<String> second = changed.storeId();
        assertThat(ids()).containsExactly("new-pump");
        server.ok("POST", "/" + name + "/_delete_by_query", "{\"query\": {\"match_all\": {}}}");
        assertThat(changed.storeId()).isNotEqualTo(second);
    }

    @Test
    void an_existing_index_keeps_the_documents_of_other_writers_and_sinks() throws Exception {
        OpenSearchSink sink = existing().build();
        OpenSearchSink other = OpenSearchSink.builder(server.client(), "other")
                .existingIndex(name + "_v1")
                .id(EntityRef::id)
                .document(Event::payload)
                .build();
        for (String id : List.of("pump", "gone", "foreign")) {
            server.put("/" + name + "/_doc/" + id, 500, "{\"name\": \"old\"}");
        }
        applyAll(other, event(EntityRef.of("asset", "valve"), 1));
        applyAll(sink, event(PUMP, 1), Events.tombstone(EntityRef.of("asset", "gone"), 1));
        assertThat(other.apply(event(PUMP, 2))).isInstanceOf(Outcome.Park.class);
        assertThat(sink.held(sink.list(null, 10))).isEqualTo(Map.of(PUMP, 1L));
        assertThat(sink.list(PUMP, 10)).isEmpty();

        sink.remove(EntityRef.of("asset", "foreign"));
        sink.remove(EntityRef.of("_document", "foreign"));
        sink.reset();
        sink.drop(0);
        assertThat(ids()).containsExactlyInAnyOrder("foreign", "valve");
        assertThatThrownBy(() -> sink.open(1)).hasMessageContaining("rebuild in place");
    }

    @Test
    void a_write_that_overlaps_a_delete_leaves_no_document() throws Exception {
        OpenSearchSink sink = existing().build();
        sink.ensureIndex();
        ExecutorService otherNode = Executors.newSingleThreadExecutor();
        try {
            for (int i = 0; i < 30; i++) {
                EntityRef entity = EntityRef.of("asset", "a" + i);
                Future<Outcome> late = otherNode.submit(() -> sink.apply(event(entity, 1)));
                applyAll(sink, Events.tombstone(entity, 2));
                assertThat(late.get()).isEqualTo(Outcome.applied());
            }
        } finally {
            otherNode.shutdownNow();
        }
        assertThat(ids()).isEmpty();
    }

    @Test
    void an_unusable_existing_index_is_refused() throws Exception {
        OpenSearchSink sink = existing().build();
        Optional<String> id = sink.storeId();
        server.ok("PUT", "/" + name + "_v2", "{\"aliases\": {\"" + name + "\": {}}}");
        assertThatThrownBy(sink::reset).hasMessageContaining("not a single index");
        server.ok("DELETE", "/" + name + "_v1", null);
        assertThat(sink.storeId()).isNotEqualTo(id);
        server.ok("DELETE", "/" + name + "_v2", null);
        assertThat(sink.apply(event(PUMP, 1))).isInstanceOf(Outcome.Failed.class);
        assertThat(sink.storeId()).contains("missing");

        assertThatThrownBy(() -> server.sink(name).existingIndex("a*")).hasMessageContaining("invalid index");
        assertThatThrownBy(() -> server.sink(name).existingIndex("a").build()).hasMessageContaining("remove mapping");
        assertThatThrownBy(() -> server.sink(name)
                        .id(EntityRef::id)
                        .mapping("{\"_source\": {\"excludes\": [\"fan*\"]}}")
                        .build())
                .hasMessageContaining("omits 'fanout'");
    }

    @Test
    void a_blue_green_rebuild_applies_a_new_id() throws Exception {
        applyAll(server.sink(name).build(), event(PUMP, 1));
        OpenSearchSink sink = builder(false)
                .routing(EntityRef::tenant)
                .mapping("{\"_routing\": {\"required\": true}}")
                .build();
        applyAll(sink.open(1), event(PUMP, 1));
        sink.activate(1);
        sink.drop(0);
        assertThat(ids()).containsExactly("pump");
        assertThat(sink.read(1, PUMP)).isPresent();
    }

    private OpenSearchSink.Builder builder(boolean isExisting) {
        return isExisting
                ? existing()
                : server.sink(name).settings("{\"number_of_shards\": 3}").id(EntityRef::id);
    }

    /** Creates an index with an alias, as an application would. */
    private OpenSearchSink.Builder existing() {
        server.ok(
                "PUT",
                "/" + name + "_v1",
                "{\"settings\": {\"number_of_shards\": 2}, \"mappings\": %s, \"aliases\": {\"%s\": {}}}"
                        .formatted(TestServer.MAPPING, name));
        return OpenSearchSink.builder(server.client(), name)
                .existingIndex(name)
                .id(EntityRef::id)
                .document(Event::payload);
    }

    private List<String> ids() {
        server.ok("POST", "/" + name + "/_refresh", null);
        return server
                .ok("GET", "/" + name + "/_search", null)
                .getJsonObject("hits")
                .getJsonArray("hits")
                .getValuesAs(JsonObject.class)
                .stream()
                .map(hit -> hit.getString("_id"))
                .toList();
    }

    private static void applyAll(Projection sink, Event... events) throws Exception {
        assertThat(sink.apply(List.of(events))).hasSize(events.length).containsOnly(Outcome.applied());
    }
}
