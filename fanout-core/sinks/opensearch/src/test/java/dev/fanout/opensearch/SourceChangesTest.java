// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.OpenSearchWritesTest.applyAll;
import static dev.fanout.opensearch.OpenSearchWritesTest.named;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.AuditedStore;
import dev.fanout.EntityRef;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which index settings make the server return another {@code _source} than it has received. */
class SourceChangesTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"derived_source": {"enabled": "true"}}                                         | true
            {"mode": "logsdb"}                                                              | true
            {"mode": "logsdb", "mapping": {"source": {"mode": "STORED"}}}                   | false
            {"derived_source": {"enabled": "false", "translog": {"enabled": "true"}}}       | false
            {"mode": "standard"}                                                            | false
            """)
    void the_settings_show_a_rewritten_source(String settings, boolean isRewritten) {
        String description = "{\"settings\": {\"index\": " + settings + "}}";

        assertThat(SourceChanges.of(DocumentEncoder.parse(description)).isRewritten())
                .isEqualTo(isRewritten);
    }

    @Test
    @Tag("long")
    void a_derived_source_causes_no_finding_and_limits_the_audit() throws Exception {
        TestServer server = TestServer.running();
        EntityRef pump = EntityRef.of("asset", "pump");
        String json = "{\"tags\": [\"b\", \"a\", \"b\"], \"size\": \"1\"}";
        OpenSearchSink sink = server.sink(server.newName())
                .settings("{\"derived_source.enabled\": true}")
                .mapping("{\"properties\": {\"tags\": {\"type\": \"keyword\"}, \"size\": {\"type\": \"long\"}}}")
                .document(_ -> json)
                .build();
        try {
            applyAll(sink, List.of(named(pump, 1, "")));
            server.ok("POST", "/_refresh", null);
            AuditedStore.Entry entry = sink.read(List.of(new AuditedStore.Key(sink.key(pump), pump)))
                    .getFirst();

            assertThat(DocumentEncoder.parse(entry.content())).isNotEqualTo(DocumentEncoder.parse(json));
            assertThat(sink.isEquivalent(entry, json)).isTrue();
            assertThat(sink.isEquivalent(entry, json.replace('1', '2'))).isFalse();
            assertThat(sink.limitations()).hasSize(1);
        } finally {
            server.deleteIndexes();
        }
    }
}
