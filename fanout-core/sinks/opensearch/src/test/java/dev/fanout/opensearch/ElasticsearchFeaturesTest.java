// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.OpenSearchWritesTest.applyAll;
import static dev.fanout.opensearch.OpenSearchWritesTest.named;
import static dev.fanout.opensearch.OpenSearchWritesTest.outage;
import static dev.fanout.opensearch.OpenSearchWritesTest.parkCause;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.fanout.AuditedStore;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.opensearch.client.opensearch.OpenSearchClient;

/** Tests vectors, source modes, size limits and API keys on a real Elasticsearch node. */
@Tag("long")
class ElasticsearchFeaturesTest {

    private static final EntityRef PUMP = EntityRef.of("asset", "pump");
    private static final EntityRef VALVE = EntityRef.of("asset", "valve");

    private final TestServer server = TestServer.elasticsearch();
    private final String name = server.newName();

    @AfterEach
    void deleteIndexes() {
        server.deleteIndexes();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"v": [0.123456789012, 7], "n": 0.12345678901234567890, "e": [], "o": {}, "z": null} | 7]   | 7.001]
            {"v": [1, 2], "bytes": [1, -2], "n": 1.00000001}                                     | 01   | 02
            {"v": null, "part": {"v": null}, "sparse": {}, "bytes": "01fe"}                      | 01fe | 01fd
            {"part.v": [0.1, 0.3], "sparse": {"a": 0.123456, "b.c": 3}}                          | 0.12 | 0.13
            {"chunks": [{"v": [0.1, 0.3]}, {"n": 1}, {"v": [0.7, 0.9], "n": 2}]}                 | 0.9  | 0.8
            {"chunks": {"v": [0.1, 0.3]}}                                                        | 0.3  | 0.4
            """)
    void vectors_are_compared_at_the_precision_of_the_index(String json, String right, String wrong) throws Exception {
        String mapping = """
                {"properties": {"v": {"type": "dense_vector", "dims": 2}, "sparse": {"type": "sparse_vector"},
                  "bytes": {"type": "dense_vector", "dims": 2, "element_type": "byte"},
                  "part": {"properties": {"v": {"type": "dense_vector", "dims": 2, "index": false}}},
                  "chunks": {"type": "%s", "properties": {"v": {"type": "dense_vector", "dims": 2}}}}}""".formatted(json.contains("chunks") ? "nested" : "object");
        OpenSearchSink sink =
                server.sink(name).mapping(mapping).document(event -> json).build();
        OpenSearchIndex shadow = OpenSearchIndex.of(server.client(), name, sink::key, (id, routing) -> PUMP)
                .ignoring("fanout", "n");
        String other = json.replace(right, wrong);
        applyAll(sink, List.of(named(PUMP, 1, "")));
        assertThat(matches(sink, json)).as("%s", sink.read(0, PUMP)).isTrue();
        applyAll(sink, List.of(named(PUMP, 2, "")));
        Object beforeRefresh = sink.read(0, PUMP);
        assertThat(matches(sink, json)).as("%s", beforeRefresh).isTrue();
        server.ok("POST", "/" + name + "/_refresh", null);

        assertThat(sink.read(0, PUMP)).isEqualTo(beforeRefresh);
        assertThat(matches(sink, other)).isFalse();
        assertThat(matches(
                        shadow,
                        RestApi.JSON
                                .createObjectBuilder(DocumentEncoder.parse(json))
                                .remove("n")
                                .build()
                                .toString()))
                .isTrue();
        assertThat(sink.held(List.of(PUMP))).containsEntry(PUMP, 2L);
        assertThat(sink.limitations()).isEmpty();

        server.ok("POST", "/" + name + "/_update/" + sink.key(PUMP), "{\"doc\": {\"v\": [5, 6]}}");
        assertThat(matches(sink, json)).isFalse();
        assertThat(sink.held(List.of(PUMP))).containsEntry(PUMP, 0L);
        assertThat(sink.read(0, PUMP)).isNotEqualTo(beforeRefresh);
    }

    @ParameterizedTest
    @ValueSource(strings = {"synthetic", "disabled"})
    void a_source_mode_causes_no_finding_and_limits_the_audit(String mode) throws Exception {
        String json = "{\"name\": [\"b\", \"a\", \"b\"], \"size\": \"1\"}";
        OpenSearchSink sink = server.sink(name)
                .settings("{\"mapping.source.mode\": \"" + mode + "\"}")
                .document(event -> json)
                .build();
        applyAll(sink, List.of(named(PUMP, 2, ""), named(PUMP, 1, "")));

        assertThat(matches(sink, json)).isTrue();
        assertThat(matches(sink, json.replace('1', '2'))).isFalse();
        assertThat(sink.held(List.of(PUMP))).containsEntry(PUMP, 2L);
        assertThat(sink.limitations()).hasSize(1);
    }

    @Test
    void custom_ids_are_refused_if_a_setting_disables_the_source() throws Exception {
        OpenSearchSink sink = server.sink(name)
                .settings("{\"mapping.source.mode\": \"disabled\"}")
                .id(EntityRef::id)
                .build();

        assertThat(outage(sink.apply(named(PUMP, 1, "one")))).contains("_source");
    }

    @Test
    void version_9_matches_base64_and_bfloat16_vectors() throws Exception {
        assumeTrue(ElasticsearchHome.isVersion9());
        String json = "{\"v\": \"P4AAAEAAAAA=\", \"half\": [0.123456, 7.891]}";
        String mapping = """
                {"properties": {"v": {"type": "dense_vector", "dims": 2},
                  "half": {"type": "dense_vector", "dims": 2, "element_type": "bfloat16"}}}""";
        OpenSearchSink sink =
                server.sink(name).mapping(mapping).document(event -> json).build();
        applyAll(sink, List.of(named(PUMP, 1, "")));

        assertThat(matches(sink, json)).isTrue();
        assertThat(matches(sink, json.replace("P4", "P8"))).isFalse();
        assertThat(matches(sink, json.replace("7.8", "7.6"))).isFalse();
    }

    /** The node accepts requests of 2 MiB, and has 1 MiB of memory for writes. */
    @ParameterizedTest
    @ValueSource(ints = {1_500_000, 3_000_000, 6_000_000})
    void an_oversized_document_always_parks_alone(int bytes) throws Exception {
        OpenSearchSink sink = server.sink(name).build();
        Event large = named(PUMP, 1, "x".repeat(bytes));
        for (int version = 1; version <= 10; version++) {
            List<Outcome> outcomes = sink.apply(List.of(named(VALVE, version, "small"), large));

            assertThat(outcomes).hasSize(2).startsWith(Outcome.applied());
            assertThat(parkCause(outcomes.get(1))).contains("too large");
        }
    }

    @Test
    void a_batch_that_exceeds_the_memory_for_writes_is_split() throws Exception {
        applyAll(
                server.sink(name).build(),
                IntStream.range(0, 50)
                        .mapToObj(i -> named(EntityRef.of("asset", "a" + i), 1, "x".repeat(30_000)))
                        .toList());

        assertThat(server.search(name)).hasSize(50);
    }

    @Test
    void a_missing_privilege_or_a_revoked_api_key_is_an_outage_and_a_new_key_takes_effect() throws Exception {
        assumeTrue(ElasticsearchHome.hasSecurity());
        AtomicReference<String> key = new AtomicReference<>(server.createApiKey(name));
        OpenSearchClient client = server.clientWith(key::get);
        try {
            OpenSearchSink sink = OpenSearchSink.builder(client, name)
                    .mapping("{}")
                    .document(Event::payload)
                    .build();
            OpenSearchSink other = OpenSearchSink.builder(client, "other")
                    .mapping("{}")
                    .document(Event::payload)
                    .build();
            applyAll(sink, List.of(named(PUMP, 1, "one")));
            assertThat(outage(other.apply(named(PUMP, 1, "one")))).contains("403", "permissions");

            server.ok("DELETE", "/_security/api_key", "{\"name\": \"" + name + "\"}");
            assertThat(outage(sink.apply(named(PUMP, 2, "two")))).contains("401", "credentials");

            key.set(server.createApiKey(name));
            applyAll(sink, List.of(named(PUMP, 2, "two")));
        } finally {
            client._transport().close();
        }
    }

    private static boolean matches(AuditedStore store, String expected) throws Exception {
        AuditedStore.Entry entry =
                store.read(List.of(new AuditedStore.Key(store.key(PUMP), PUMP))).get(0);
        return IndexDefinition.parse("content", entry.content()).equals(DocumentEncoder.parse(expected))
                || store.isEquivalent(entry, expected);
    }

    @Test
    void a_columnar_mode_is_reported_as_not_supported() throws Exception {
        OpenSearchSink sink =
                server.sink(name).settings("{\"mode\": \"logsdb_columnar\"}").build();

        assertThat(outage(sink.apply(named(PUMP, 1, "one"))))
                .contains("columnar index mode, which the sink does not support");
    }
}
