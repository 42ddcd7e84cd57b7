// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;
import static dev.fanout.opensearch.RestApi.objectOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.EntityRef;
import dev.fanout.opensearch.RestApi.Reply;
import jakarta.json.JsonArrayBuilder;
import jakarta.json.JsonObject;
import jakarta.json.JsonObjectBuilder;
import jakarta.json.JsonValue;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Keeps the versions of deleted entities in a separate index, because the readers of an existing index would see
 * tombstone documents. Each entry is an empty document whose {@code _version} is the gate version.
 *
 * <p>A delete records its version here and then reads the document. A write creates the document and then reads this
 * index. If the two overlap, at least one sees the other and deletes the document.
 */
record Deletions(RestApi api, String name, Supplier<JsonObject> records) {

    String index() {
        return "fanout." + name + ".deleted";
    }

    private String writeAlias() {
        return index() + ".write";
    }

    void ensureIndex() throws InterruptedException {
        if (!api.send("GET", "/" + index(), null).isOk()) {
            create().require("create the index " + index());
        }
    }

    /** The server checks permissions and cluster blocks even if the index exists. */
    Reply create() throws InterruptedException {
        return api.createIndex(
                index(),
                IndexDefinition.parse("index", """
                {"settings": {"number_of_shards": 1, "gc_deletes": "-1", "translog.durability": "request"},
                 "aliases": {"%s": {}}, "mappings": {"_meta": %s}}""".formatted(writeAlias(), records.get())),
                JsonValue.EMPTY_JSON_OBJECT);
    }

    void clear() throws InterruptedException {
        api.send("DELETE", "/" + index(), null).require("delete the index " + index());
        ensureIndex();
    }

    void record(Map<EntityRef, Long> gateVersions) throws InterruptedException {
        StringBuilder lines = new StringBuilder();
        for (Map.Entry<EntityRef, Long> deletion : gateVersions.entrySet()) {
            JsonObjectBuilder target = target(deletion.getKey())
                    .add("version_type", "external")
                    .add("version", deletion.getValue())
                    .add("pipeline", "_none");
            lines.append(JSON.createObjectBuilder().add("index", target).build())
                    .append("\n{}\n");
        }
        send(lines.toString());
    }

    void remove(EntityRef entity) throws InterruptedException {
        send(JSON.createObjectBuilder().add("delete", target(entity)).build() + "\n");
    }

    /** Returns the gate version of the last delete of each entity that has one. */
    Map<EntityRef, Long> versions(List<EntityRef> entities) throws InterruptedException {
        if (entities.isEmpty()) {
            return new HashMap<>();
        }
        JsonArrayBuilder ids = JSON.createArrayBuilder();
        entities.forEach(entity -> ids.add(DocumentEncoder.id(entity)));
        List<JsonObject> entries = api.multiGet(index(), Map.of(), objectOf("ids", ids.build()), false);
        Map<EntityRef, Long> versions = new HashMap<>();
        for (int i = 0; i < entities.size(); i++) {
            JsonObject entry = entries.get(i);

            if (entry.getBoolean("found", false)) {
                versions.put(entities.get(i), new StoredDocument(entry).version());
            }
        }
        return versions;
    }

    private static JsonObjectBuilder target(EntityRef entity) {
        return JSON.createObjectBuilder().add("_id", DocumentEncoder.id(entity));
    }

    private void send(String lines) throws InterruptedException {
        if (!lines.isEmpty()) {
            api.requireItems(api.startBulk(writeAlias(), true, lines.getBytes(UTF_8)), "write to " + index());
        }
    }
}
