// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.util.RawValue;
import dev.fanout.Projection;
import dev.fanout.benchmarks.SinkTarget;
import jakarta.json.JsonObject;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.opensearch.client.opensearch._types.VersionType;
import org.opensearch.client.opensearch.core.BulkRequest;

/** An index of one shard. The plain client sends versioned bulk requests, and does not parse the rows' JSON. */
public final class OpenSearchTarget implements SinkTarget {

    private final TestServer server = TestServer.running();
    private String name;

    @Override
    public Workload workload() {
        return new Workload(20_000, 20_000, OpenSearchTarget::payload, 4_096, false);
    }

    private static String payload(int number) {
        return "{\"name\":\"centrifugal pump %s in the cooling circuit of hall %s\",\"size\":%s}"
                .formatted(number, number % 97, number);
    }

    @Override
    public Projection openSink() throws Exception {
        name = server.newName();
        OpenSearchSink sink = server.sink(name).build();
        sink.ensureIndex();
        return sink;
    }

    /** Writes the sink's ids and entity fields to an index that a sink has created. Omits the stamp with its checksum. */
    @Override
    public Client openClient() throws Exception {
        openSink();
        return client(
                name + ".g0",
                "default:" + ENTITY_TYPE + ":",
                row -> "{\"fanout\":{\"tenant\":\"default\",\"type\":\"" + ENTITY_TYPE + "\",\"id\":\"" + row.entityId()
                        + "\"}," + row.payload().substring(1));
    }

    /** The client {@code bare} stores only the payload. */
    @Override
    public Map<String, Callable<Client>> otherClients() {
        return Map.of("bare", () -> {
            name = server.newName();
            server.ok("PUT", "/" + name, "{\"mappings\": " + TestServer.MAPPING + "}");
            return client(name, "", Row::payload);
        });
    }

    private Client client(String index, String idPrefix, Function<Row, String> document) {
        return rows -> {
            BulkRequest.Builder bulk = new BulkRequest.Builder().index(index);
            for (Row row : rows) {
                bulk.operations(operation -> operation.index(write -> write.id(idPrefix + row.entityId())
                        .versionType(VersionType.External)
                        .version(row.version())
                        .document(new RawValue(document.apply(row)))));
            }
            assertThat(server.client().bulk(bulk.build()).errors())
                    .as("errors in the bulk response")
                    .isFalse();
        };
    }

    @Override
    public void verifyAndClear(int events) {
        server.ok("POST", "/" + name + "/_refresh", null);
        String query = "{\"size\": 0, \"aggs\": {\"size\": {\"stats\": {\"field\": \"size\"}}}}";
        JsonObject sizes = server.ok("POST", "/" + name + "/_search", query)
                .getJsonObject("aggregations")
                .getJsonObject("size");
        assertThat(sizes.getInt("count")).as("documents").isEqualTo(events);
        assertThat(sizes.getJsonNumber("sum").longValue())
                .as("sum of the sizes")
                .isEqualTo(events * (events - 1L) / 2);
        server.deleteIndexes();
    }

    @Override
    public void stop() {
        server.kill();
    }
}
