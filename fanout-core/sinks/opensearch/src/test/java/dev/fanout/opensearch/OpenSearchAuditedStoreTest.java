// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.AuditedStore.Entry;
import dev.fanout.AuditedStore.Repair;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.testkit.Events;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Calls the methods that an audit uses, without an engine. */
@Tag("long")
class OpenSearchAuditedStoreTest {

    private static final EntityRef PUMP = EntityRef.of("asset", "pump");
    private static final EntityRef VALVE = EntityRef.of("asset", "valve");
    private static final String REPAIRED = "{\"name\":\"repaired\"}";

    private final TestServer server = TestServer.running();
    private final String name = server.newName();

    @AfterEach
    void deleteIndexes() {
        server.deleteIndexes();
    }

    @ParameterizedTest
    @ValueSource(strings = {"default", "custom", "existing"})
    void a_repair_yields_to_deliveries_and_keeps_the_gate(String layout) throws Exception {
        OpenSearchSink sink = switch (layout) {
            case "default" -> server.sink(name).build();
            case "custom" -> server.sink(name).id(EntityRef::id).build();
            default -> existing(name, "{}");
        };
        sink.ensureIndex();
        assertThat(sink.repair(repair(sink, VALVE, REPAIRED, 5))).isTrue();
        apply(sink, event(VALVE, 4), event(VALVE, 5));
        assertThat(entry(sink, VALVE).content()).isEqualTo(REPAIRED);

        Repair ofAbsent = repair(sink, PUMP, REPAIRED, 1);
        apply(sink, event(PUMP, 2));
        Repair write = repair(sink, PUMP, REPAIRED, 2);
        Repair removal = repair(sink, PUMP, null, 0);
        apply(sink, event(PUMP, 99));
        for (Repair late : List.of(ofAbsent, write, removal)) {
            assertThat(sink.repair(late)).isFalse();
        }
        assertThat(entry(sink, PUMP).content()).contains("v99");

        assertThat(sink.repair(repair(sink, PUMP, REPAIRED, 2))).isTrue();
        apply(sink, event(PUMP, 3));
        assertThat(entry(sink, PUMP).content()).contains("v3");
        assertThat(sink.repair(repair(sink, PUMP, null, 4))).isTrue();
        apply(sink, event(PUMP, 3));
        assertThat(entry(sink, PUMP).content()).isNull();

        ofAbsent = repair(sink, PUMP, REPAIRED, 4);
        apply(sink, Events.tombstone(PUMP, 5));
        assertThat(sink.repair(ofAbsent)).isFalse();
    }

    @Test
    void another_sinks_documents_in_a_shared_index_are_neither_listed_nor_changed() throws Exception {
        OpenSearchSink sink = existing(name, "{}");
        apply(existing("other", null), event(PUMP, 1));
        assertThat(keys(sink)).isEmpty();
        assertThat(entry(sink, PUMP).content()).isNull();
        assertThat(sink.repair(repair(sink, PUMP, REPAIRED, 1))).isFalse();
        assertThat(sink.repair(repair(sink, PUMP, null, 0))).isFalse();
        assertThat(server.search(name)).containsEntry(PUMP, "v1");
    }

    @Test
    void a_document_with_another_routing_in_the_same_shard_is_replaced_and_not_deleted_afterwards() throws Exception {
        OpenSearchSink sink = server.sink(name).build();
        sink.ensureIndex();
        server.ok("PUT", "/" + name + ".g0/_doc/" + sink.key(PUMP), Map.of("routing", "a b"), REPAIRED);
        AuditedStore.Key copy = new AuditedStore.Key("default:asset:pump?routing=a+b", PUMP);
        assertThat(keys(sink)).containsExactly(copy);
        Entry found = sink.read(List.of(copy)).get(0);
        assertThat(entry(sink, PUMP).content()).isNull();

        assertThat(sink.repair(repair(sink, PUMP, REPAIRED, 1))).isTrue();
        assertThat(sink.repair(new Repair(copy, found, null, null, 0))).isFalse();
        assertThat(sink.read(List.of(copy))).isEmpty();
        assertThat(server.search(name)).containsEntry(PUMP, "repaired");
    }

    @ParameterizedTest
    @ValueSource(strings = {"{\"enabled\": false}", "{\"excludes\": [\"size\"]}", "{\"includes\": [\"name\"]}"})
    void a_filtered_source_is_accepted_until_another_writer_changes_the_document(String source) throws Exception {
        OpenSearchSink sink =
                server.sink(name).mapping("{\"_source\": " + source + "}").build();
        Event event = Events.of(PUMP, 1, "asset.renamed", Map.of("name", "pump", "size", 2));
        apply(sink, event, Events.tombstone(VALVE, 1));
        assertThat(sink.isEquivalent(entry(sink, PUMP), sink.content(event))).isTrue();
        assertThat(sink.isEquivalent(entry(sink, PUMP), "{\"name\": \"pump\", \"size\": 3}"))
                .isFalse();
        assertThat(entry(sink, VALVE).content()).isNull();

        server.ok("PUT", "/" + name + ".g0/_doc/" + sink.key(PUMP), Map.of("refresh", "true"), "{\"name\": \"pump\"}");
        assertThat(sink.isEquivalent(entry(sink, PUMP), sink.content(event))).isFalse();
        assertThat(sink.repair(repair(sink, PUMP, sink.content(event), 1))).isTrue();
        assertThat(sink.isEquivalent(entry(sink, PUMP), sink.content(event))).isTrue();
    }

    @Test
    void a_document_that_is_created_again_through_a_pipeline_is_accepted() throws Exception {
        server.ok("PUT", "/_ingest/pipeline/" + name, "{\"processors\": [{\"uppercase\": {\"field\": \"name\"}}]}");
        OpenSearchSink sink = existing(name, "{\"settings\": {\"default_pipeline\": \"" + name + "\"}}");
        apply(sink, event(PUMP, 1), Events.tombstone(PUMP, 2), event(PUMP, 3));
        assertThat(sink.isEquivalent(entry(sink, PUMP), "{\"name\": \"v3\"}")).isTrue();
    }

    @Test
    void documents_of_an_earlier_release_are_read_and_a_changed_tenant_shows() throws Exception {
        server.createAsEarlierRelease(name);
        String document = "{\"fanout\": {\"tenant\": \"%s\", \"type\": \"asset\", \"id\": \"%s\"}, \"name\": \"old\"}";
        server.put("/" + name + ".g0/_doc/default:asset:pump", 3, document.formatted("default", "pump"));
        server.put("/" + name + ".g0/_doc/default:asset:valve", 3, document.formatted("acme", "valve"));
        OpenSearchSink sink = server.sink(name).build();
        assertThat(keys(sink)).extracting(AuditedStore.Key::entity).containsExactly(PUMP, VALVE);
        assertThat(entry(sink, PUMP).content()).isEqualTo("{\"name\":\"old\"}");
        assertThat(entry(sink, VALVE).content()).contains("acme");
        sink.storeId();
        assertThat(sink.repair(repair(sink, VALVE, REPAIRED, 3))).isTrue();
        assertThatThrownBy(() -> sink.repair(repair(sink, PUMP, "{\"unmapped\": \"secret\"}", 3)))
                .hasMessageContaining("strict_dynamic_mapping_exception")
                .hasMessageNotContaining("secret");
    }

    @Test
    void a_listing_covers_all_shards_once_and_continues_in_another_instance() throws Exception {
        OpenSearchSink.Builder builder = server.sink(name).settings("{\"number_of_shards\": 3}");
        for (int version = 1; version <= 3; version++) {
            int current = version;
            apply(
                    builder.build(),
                    IntStream.range(0, 200 / version)
                            .mapToObj(i -> event(EntityRef.of("asset", "a" + i), current))
                            .toArray(Event[]::new));
        }
        List<AuditedStore.Key> keys = new ArrayList<>();
        String position = null;
        do {
            Audit.Page<AuditedStore.Key> page = builder.build().keys(position, 10);
            assertThat(page.items()).hasSizeLessThanOrEqualTo(10);
            keys.addAll(page.items());
            position = page.next();
        } while (position != null);
        assertThat(keys).hasSize(200).doesNotHaveDuplicates();
    }

    @Test
    void shadow_mode_reads_routed_documents_and_refuses_what_it_cannot_read() throws Exception {
        EntityRef pump = new EntityRef("acme", "asset", "pump");
        OpenSearchIndex index = OpenSearchIndex.of(
                        server.client(), name, EntityRef::id, (id, routing) -> new EntityRef(routing, "asset", id))
                .routing(EntityRef::tenant);
        assertThatThrownBy(() -> keys(index)).hasMessageContaining("does not exist");
        server.ok("PUT", "/" + name + "/_doc/pump", Map.of("routing", "acme", "refresh", "true"), REPAIRED);
        assertThat(keys(index)).containsExactly(new AuditedStore.Key("pump?routing=acme", pump));
        assertThat(keys(index.filter("{\"exists\": {\"field\": \"size\"}}"))).isEmpty();
        assertThat(entry(index, pump).content()).isEqualTo(REPAIRED);

        server.ok("PUT", "/" + name + "-2", null);
        server.ok("PUT", "/" + name + "*/_alias/both", null);
        assertThatThrownBy(() -> keys(OpenSearchIndex.of(server.client(), "both", "asset")))
                .hasMessageContaining("is not a single index");
    }

    private OpenSearchSink existing(String sink, String definition) {
        if (definition != null) {
            server.ok("PUT", "/" + name, definition);
        }
        return OpenSearchSink.builder(server.client(), sink)
                .existingIndex(name)
                .document(Event::payload)
                .build();
    }

    private static Event event(EntityRef entity, long version) {
        return Events.of(entity, version, "asset.renamed", Map.of("name", "v" + version));
    }

    private static void apply(OpenSearchSink sink, Event... events) throws InterruptedException {
        assertThat(sink.apply(List.of(events))).hasSize(events.length).containsOnly(Outcome.applied());
    }

    private static Entry entry(AuditedStore store, EntityRef entity) throws Exception {
        String id = store.key(entity);
        return store.read(List.of(new AuditedStore.Key(id, entity))).stream()
                .findFirst()
                .orElse(new Entry(id, null));
    }

    private static List<AuditedStore.Key> keys(AuditedStore store) throws Exception {
        Audit.Page<AuditedStore.Key> page = store.keys(null, 100);
        assertThat(page.next()).isNull();
        return page.items();
    }

    private static Repair repair(OpenSearchSink sink, EntityRef entity, String content, long version) throws Exception {
        return new Repair(new AuditedStore.Key(sink.key(entity), entity), entry(sink, entity), content, null, version);
    }
}
