// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.OpenSearchWritesTest.named;
import static dev.fanout.opensearch.RestApi.object;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.ownership.ManagedStore;
import jakarta.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks what searches see, and what happens to an index that is changed or shared. */
@Tag("long")
class OpenSearchChangesTest {

    private static final EntityRef PUMP = EntityRef.of("asset", "pump");
    private static final EntityRef VALVE = EntityRef.of("asset", "valve");
    private static final String NAME = "\"name\": {\"type\": \"text\"}";
    private static final String SIZE = ", \"size\": {\"type\": \"long\"}";

    private final TestServer server = server();
    private final String name = server.newName();
    private final List<String> requests = new ArrayList<>();
    private boolean refusesRebuilds;
    private String installation = "first";
    private String child = "products";

    TestServer server() {
        return TestServer.running();
    }

    @AfterEach
    void deleteIndexes() {
        server.ok("GET", "/*" + name + "*/_alias", null)
                .keySet()
                .forEach(index -> server.ok("DELETE", "/" + index, null));
    }

    @Test
    void a_search_without_fields_ignores_the_sinks_fields_and_a_filter_finds_them() throws Exception {
        OpenSearchSink sink = server.sink(name)
                .mapping("{}")
                .document(event -> "{\"name\": \"tea pot\", \"size\": 1, \"maker\": {\"city\": \"Oslo\"}}")
                .build();
        apply(sink, PUMP, 1);

        for (String query : List.of(
                "{\"query_string\": {\"query\": \"%s\"}}",
                "{\"multi_match\": {\"query\": \"%s\"}}", "{\"simple_query_string\": {\"query\": \"%s\"}}")) {
            assertThat(List.of("asset", "default", "pump", "tea", "oslo"))
                    .as(query)
                    .map(word -> count(name, query.formatted(word)))
                    .containsExactly(0, 0, 0, 1, 1);
        }
        assertThat(count(name, "{\"term\": {\"fanout.type\": \"asset\"}}")).isOne();
        assertThat(count(name, "{\"query_string\": {\"query\": \"fanout.tenant:default AND size:1\"}}"))
                .isOne();
        assertThat(problems(sink)).isEmpty();

        server.ok("PUT", "/" + name + "/_settings", "{\"index.query.default_field\": [\"name\"]}");
        assertThat(problems(sink)).isEmpty();
        assertThat(count(name, "{\"multi_match\": {\"query\": \"oslo\"}}")).isZero();
    }

    @Test
    void a_search_without_fields_finds_new_dynamic_fields_at_once_and_stays_lenient() throws Exception {
        OpenSearchSink sink = server.sink(name)
                .mapping("{}")
                .document(event -> "{\"size\": 1, \"e^x\": \"y\", \"%s\": \"tea\"}"
                        .formatted(event.entity().id()))
                .build();
        for (int i = 1; i <= 4; i++) {
            apply(sink, EntityRef.of("asset", "field" + i), 1);
            assertThat(count(name, "{\"query_string\": {\"query\": \"tea OR size:abc\"}}"))
                    .isEqualTo(i);
        }
    }

    @Test
    void an_earlier_index_keeps_its_searches_until_the_advice_is_followed() throws Exception {
        server.createAsEarlierRelease(name);
        OpenSearchSink sink = server.sink(name).build();
        apply(sink, PUMP, 1);
        assertThat(problems(sink)).contains("metadata_searched", "[\"fanout.managed\"]");
        assertThat(count(name, "{\"multi_match\": {\"query\": \"asset\"}}")).isOne();

        server.ok("PUT", "/" + name + "/_settings", "{\"index.query.default_field\": [\"fanout.managed\"]}");
        assertThat(problems(sink)).contains("keywords_searched").doesNotContain("metadata_searched");
        assertThat(count(name, "{\"multi_match\": {\"query\": \"asset\"}}")).isZero();
        assertThat(count(name, "{\"multi_match\": {\"query\": \"one\"}}")).isOne();
    }

    @Test
    void every_search_without_fields_answers_as_on_a_plain_index() throws Exception {
        String mapping = """
                {"properties": {"name": {"type": "text"}, "sku": {"type": "keyword"}, "size": {"type": "long"},
                 "at": {"type": "date"}, "maker": {"properties": {"city": {"type": "keyword"}}}}}""";
        String document = """
                {"name": "green tea pot", "sku": "X7", "size": 42, "at": "2024-05-06", "maker": {"city": "New York"}, "note": "hand made"}""";
        server.ok("PUT", "/" + name + "-plain", "{\"mappings\": " + mapping + "}");
        server.put("/" + name + "-plain/_doc/1", 1, document);
        OpenSearchSink sink =
                server.sink(name).mapping(mapping).document(event -> document).build();
        apply(sink, PUMP, 1);
        List<String> queries = new ArrayList<>();
        for (String type :
                List.of("best_fields", "most_fields", "cross_fields", "phrase", "phrase_prefix", "bool_prefix")) {
            queries.add("{\"multi_match\": {\"query\": \"%s\", \"type\": \"" + type + "\"}}");
        }
        queries.add("{\"multi_match\": {\"query\": \"%s\", \"fuzziness\": 1, \"operator\": \"and\"}}");
        for (String text : List.of("%s", "%s*", "%s~1", "\\\"%s\\\"")) {
            queries.add("{\"query_string\": {\"query\": \"" + text + "\"}}");
            queries.add("{\"simple_query_string\": {\"query\": \"" + text + "\"}}");
        }
        SoftAssertions softly = new SoftAssertions();
        for (String form : queries) {
            for (String words : List.of("green te", "tea pot", "mad", "X7", "New York", "asset")) {
                String query = form.formatted(words);
                // A plain index skips its keywords in this query.
                boolean findsKeyword = form.contains("phrase_prefix") && words.matches("X7|New York");
                softly.assertThat(count(name, query))
                        .as(query)
                        .isEqualTo(findsKeyword ? 1 : count(name + "-plain", query));
            }
        }
        softly.assertAll();
        assertThat(problems(sink)).isEmpty();
    }

    @Test
    void a_listed_keyword_of_an_earlier_index_has_advice_that_a_rebuild_ends() throws Exception {
        server.createAsEarlierRelease(name);
        server.ok("PUT", "/" + name + "/_settings", "{\"index.query.default_field\": [\"fanout.managed\", \"name\"]}");
        OpenSearchSink sink = server.sink(name).build();
        assertThat(problems(sink)).contains("keywords_searched", "'name'").doesNotContain("mapping_changed");
        apply(sink.open(1), PUMP, 1);
        sink.activate(1);
        assertThat(sink.storeProblems()).isEmpty();
        assertThat(count(name, "{\"multi_match\": {\"query\": \"on\", \"type\": \"phrase_prefix\"}}"))
                .isOne();
    }

    @Test
    void a_field_is_added_before_its_node_delivers_and_the_delivering_node_requeues() throws Exception {
        OpenSearchSink old = bound(strict(NAME).document(event -> "{\"size\": 2}"), "production");
        old.ensureIndex();
        strict(NAME + SIZE).build().ensureIndex();
        apply(old, PUMP, 1);
        for (int check = 0; check < 3; check++) {
            assertThat(problems(old)).isEmpty();
        }
        assertThat(requests).containsExactly("requeue", "requeue");
    }

    @Test
    void a_mapping_that_fits_its_own_field_limit_is_created() throws Exception {
        OpenSearchSink sink = server.sink(name)
                .settings("{\"mapping.total_fields.limit\": 8}")
                .build();
        apply(sink, PUMP, 1);
        assertThat(server.search(name)).containsOnlyKeys(PUMP);
    }

    @Test
    void a_second_child_of_an_index_follows_the_first_into_its_generation() throws Exception {
        OpenSearchSink first = bound(server.sink(name), "production");
        child = "articles";
        OpenSearchSink second = bound(server.sink(name), "production");
        problems(first);
        first.open(1);
        first.activate(1);
        assertThat(managed(second).unknownGeneration()).isEmpty();
        assertThat(managed(second).switchRefusal(1)).isEmpty();
        assertThat(managed(first).switchRefusal(1)).isPresent();
    }

    @Test
    void a_generation_of_a_dropped_database_is_not_adopted_but_one_of_a_shard_is() throws Exception {
        OpenSearchSink first = bound(server.sink(name), "production");
        OpenSearchSink shard = bound(server.sink(name), "shard");
        problems(first);
        problems(shard);
        installation = "second";
        OpenSearchSink recreated = bound(server.sink(name), "production");
        assertThat(managed(first).switchRefusal(1)).isEmpty();
        assertThat(managed(recreated).switchRefusal(1)).get().asString().contains("existed before");
        first.activate(1);
        assertThat(managed(recreated).unknownGeneration()).isPresent();
        assertThat(managed(shard).unknownGeneration()).isEmpty();
        assertThat(managed(shard).switchRefusal(1)).isEmpty();
        recreated.drop(1);
        assertThat(server.indexes(name)).contains(name + ".g1");
    }

    @Test
    void a_test_context_notices_the_writes_of_another() throws Exception {
        OpenSearchSink one = bound(server.sink(name), "one");
        OpenSearchSink other = bound(server.sink(name), "other");
        managed(one).resetAfterTest();
        managed(other).beginTestIfUnused();
        apply(one, PUMP, 1);
        assertThat(managed(one).checkStaleInTest()).isFalse();
        assertThat(managed(other).checkStaleInTest()).isTrue();
        apply(other, VALVE, 1);
        assertThat(managed(one).checkStaleInTest()).isTrue();
    }

    @Test
    void a_test_on_the_applications_database_empties_its_index_only_under_a_test_name() throws Exception {
        for (String index : List.of(name, "test-" + name)) {
            apply(bound(server.sink(index), "development"), PUMP, 1);
            ManagedStore test = managed(bound(server.sink(index), "development"));
            test.beginTestIfUnused();
            assertThat(test.checkStaleInTest()).isFalse();
            test.resetAfterTest();
            assertThat(test.checkStaleInTest()).isFalse();
            assertThat(server.search(index)).hasSize(index.equals(name) ? 1 : 0);
        }
    }

    @Test
    void rebuilds_keep_the_aliases_of_the_team_and_of_a_template() throws Exception {
        server.ok("PUT", "/_index_template/" + name, """
                {"index_patterns": ["%1$s.g*"], "template": {"aliases": {"%1$s-all": {}, "%1$s": {"filter": %2$s}}}}""".formatted(name, Indexes.WITHOUT_TOMBSTONES));
        OpenSearchSink sink = server.sink(name).build();
        apply(sink, PUMP, 1);
        server.ok(
                "PUT",
                "/" + name + ".g0/_alias/" + name + "-team",
                "{\"filter\": {\"term\": {\"name\": \"one\"}}, \"is_write_index\": true}");
        JsonObject before = aliases(0);

        Projection next = sink.open(1);
        apply(next, PUMP, 1);
        assertThat(count(name + "-all", "{\"match_all\": {}}")).isOne();
        sink.activate(1);
        assertThat(aliases(0)).isEmpty();
        sink.drop(0);
        assertThat(aliases(1)).isEqualTo(before).containsOnlyKeys(name, name + "-all", name + "-team");
        next.reset();
        assertThat(aliases(1)).isEqualTo(before);
    }

    @Test
    void the_servers_description_of_an_index_is_a_definition() throws Exception {
        OpenSearchSink first = bound(strict(NAME), "production");
        apply(first, PUMP, 1);
        OpenSearchSink copy = bound(
                server.sink(name + "-copy")
                        .mapping(server.ok("GET", "/" + name, null).toString()),
                "staging");
        apply(copy, PUMP, 1);

        assertThat(problems(copy)).isEmpty();
        assertThat(count(name + "-copy", "{\"multi_match\": {\"query\": \"one\"}}"))
                .isOne();
    }

    @Test
    void added_fields_are_applied_in_place_and_survive_a_rollback() throws Exception {
        String parts = NAME + ", \"parts\": {\"type\": \"nested\", \"properties\": {\"no\": {\"type\": \"long\"}%s}}";
        OpenSearchSink first = bound(strict(parts.formatted("")), "production");
        apply(first, PUMP, 1);
        OpenSearchSink second = bound(strict(parts.formatted(SIZE)), "production");
        OpenSearchSink third = bound(
                strict(parts.formatted(SIZE) + SIZE).document(event -> "{\"size\": 2, \"parts\": [{\"size\": 3}]}"),
                "production");

        for (OpenSearchSink node : List.of(second, third, second, first)) {
            assertThat(problems(node)).isEmpty();
        }
        apply(third, VALVE, 1);
        assertThat(count(name, "{\"term\": {\"size\": 2}}")).isOne();
        assertThat(requests).containsOnly("requeue");
        assertThat(problems(strict(NAME).build())).as("a removed field").contains("differ");
        assertThat(problems(strict(parts.formatted(SIZE)
                                        .replace("text\"", "text\", \"fields\": {\"raw\": {\"type\": \"keyword\"}}")
                                + SIZE)
                        .build()))
                .contains("differ");
    }

    @Test
    void a_field_that_documents_hold_unindexed_needs_a_rebuild() throws Exception {
        String mapping = "{\"dynamic\": false, \"properties\": {%s}}";
        apply(server.sink(name).mapping(mapping.formatted("")).build(), PUMP, 1);

        assertThat(problems(server.sink(name)
                        .mapping(mapping.formatted(SIZE.substring(1)))
                        .build()))
                .isEmpty();
        for (int restarts = 0; restarts < 2; restarts++) {
            assertThat(problems(server.sink(name)
                            .mapping(mapping.formatted(NAME + SIZE))
                            .build()))
                    .contains("unindexed");
        }
    }

    @Test
    void each_definition_starts_one_rebuild_and_the_replaced_one_starts_none() throws Exception {
        OpenSearchSink old = bound(strict(NAME).rebuildOnMappingChange(), "production");
        apply(old, PUMP, 1);
        OpenSearchSink.Builder changed = strict(NAME.replace("text", "keyword"));
        assertThat(problems(bound(changed, "production"))).contains("differ");
        refusesRebuilds = true;
        assertThat(problems(bound(changed.rebuildOnMappingChange(), "production")))
                .contains("it is paused");
        refusesRebuilds = false;
        for (int restarts = 0; restarts < 2; restarts++) {
            problems(bound(changed, "production"));
        }
        assertThat(requests).containsExactly("rebuild");

        OpenSearchSink sink = bound(changed, "production");
        sink.open(1);
        sink.activate(1);
        old.open(1).storeId();
        assertThat(sink.storeProblems()).isEmpty();
        assertThat(old.storeProblems()).hasSize(1);
        assertThat(requests).containsExactly("rebuild");
    }

    @Test
    void two_databases_on_an_earlier_index_keep_each_other_from_rebuilding() throws Exception {
        apply(server.sink(name).build(), PUMP, 1);
        OpenSearchSink staging = bound(server.sink(name), "staging");
        OpenSearchSink production = bound(server.sink(name), "production");

        assertThat(problems(staging)).isEmpty();
        assertThat(managed(production).otherOwner()).get().asString().contains("staging");
        assertThat(managed(staging).otherOwner()).get().asString().contains("production");
    }

    @Test
    void a_second_database_on_a_rebuilt_index_reports_its_creator_and_names_the_prefix() throws Exception {
        OpenSearchSink production = bound(server.sink(name), "production");
        apply(production, PUMP, 1);
        production.open(1);
        production.activate(1);
        OpenSearchSink staging = bound(server.sink(name), "staging");

        assertThatThrownBy(staging::storeId)
                .hasMessageContainingAll("fanout.index-prefix", "Only if no other database uses the index");
        assertThat(managed(staging).otherOwner()).get().asString().contains("production");
    }

    @Test
    void a_test_uses_and_empties_only_an_index_of_tests() throws Exception {
        OpenSearchSink test = server.sink(name).build();
        assertThat(managed(test).beginTest()).isEmpty();
        apply(test, PUMP, 5);
        test.open(1);
        test.activate(1);
        managed(test).resetAfterTest();
        assertThat(server.indexes(name)).containsExactly(name + ".g0");
        assertThat(server.search(name)).isEmpty();

        OpenSearchSink real = bound(server.sink(name), "production");
        real.storeId();
        apply(real, VALVE, 1);
        managed(test).resetAfterTest();
        managed(real).resetAfterTest();
        OpenSearchSink later = server.sink(name).build();
        assertThat(managed(later).beginTest()).get().asString().contains("production", "fanout.index-prefix");
        assertThat(later.apply(named(PUMP, 1, "one"))).isInstanceOf(Outcome.Failed.class);
        assertThat(server.search(name)).containsOnlyKeys(VALVE);
    }

    @Test
    void a_test_writes_to_unmarked_documents_only_under_a_test_name_and_never_deletes_them() throws Exception {
        for (String index : List.of(name, "test-" + name)) {
            apply(server.sink(index).build(), PUMP, 1);
            OpenSearchSink test = server.sink(index).build();
            assertThat(managed(test).beginTest().isPresent()).isEqualTo(index.equals(name));
            managed(test).resetAfterTest();
            assertThat(server.search(index)).containsOnlyKeys(PUMP);
        }
    }

    @Test
    void an_existing_index_records_its_creator_beside_it() throws Exception {
        server.put("/" + name + "/_doc/foreign", 1, "{\"name\": \"kept\"}");
        OpenSearchSink.Builder existing = OpenSearchSink.builder(server.client(), name)
                .existingIndex(name)
                .document(Event::payload);
        OpenSearchSink test = existing.build();
        assertThat(managed(test).beginTest()).isPresent();

        OpenSearchSink production = bound(existing, "production");
        production.storeId();
        assertThat(managed(production).otherOwner()).isEmpty();
        OpenSearchSink staging = bound(existing, "staging");
        assertThat(managed(staging).otherOwner()).get().asString().contains("production");
    }

    private OpenSearchSink.Builder strict(String fields) {
        return server.sink(name).mapping("{\"dynamic\": \"strict\", \"properties\": {" + fields + "}}");
    }

    private static ManagedStore managed(OpenSearchSink sink) {
        return ManagedStore.of(sink).orElseThrow();
    }

    private OpenSearchSink bound(OpenSearchSink.Builder builder, String database) {
        OpenSearchSink sink = builder.build();
        String installed = installation;
        managed(sink).bind(new ManagedStore.Child() {
            @Override
            public String name() {
                return child;
            }

            @Override
            public String database() {
                return database;
            }

            @Override
            public String installation() {
                return installed;
            }

            @Override
            public String incarnation() {
                return "1";
            }

            @Override
            public int generation() {
                return 0;
            }

            @Override
            public void requeueParked() {
                requests.add("requeue");
            }

            @Override
            public void rebuildBeside() {
                if (refusesRebuilds) {
                    throw new StartRefusedException("it is paused");
                }
                requests.add("rebuild");
            }
        });
        return sink;
    }

    private static void apply(Projection sink, EntityRef entity, long version) throws Exception {
        assertThat(sink.apply(named(entity, version, "one"))).isEqualTo(Outcome.applied());
    }

    private static String problems(OpenSearchSink sink) throws InterruptedException {
        sink.storeId();
        return sink.storeProblems().stream()
                .map(problem -> problem.kind() + problem.cause() + problem.remedy())
                .collect(joining());
    }

    private int count(String alias, String query) {
        server.ok("POST", "/" + alias + "/_refresh", null);
        return server.ok("POST", "/" + alias + "/_search", "{\"query\": " + query + "}")
                .getJsonObject("hits")
                .getJsonArray("hits")
                .size();
    }

    private JsonObject aliases(int generation) {
        String index = name + ".g" + generation;
        return RestApi.JSON
                .createObjectBuilder(object(server.ok("GET", "/" + index + "/_alias", null), index, "aliases"))
                .remove(index + ".write")
                .build();
    }
}
