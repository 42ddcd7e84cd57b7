// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.OutageException;
import dev.fanout.opensearch.RestApi.Reply;
import jakarta.json.JsonArray;
import jakarta.json.JsonArrayBuilder;
import jakarta.json.JsonObject;
import jakarta.json.JsonObjectBuilder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads and removes stored documents for drills, verification and repairs. */
final class StoredDocuments {

    private static final JsonObject LISTING = IndexDefinition.parse("query", """
            {"_source": false, "track_total_hits": false, "query": {"exists": {"field": "fanout.id"}},
             "sort": ["fanout.tenant", "fanout.type", "fanout.id"]}""");

    private final RestApi api;
    private final Indexes indexes;

    StoredDocuments(RestApi api, Indexes indexes) {
        this.api = api;
        this.indexes = indexes;
    }

    /** Returns the document, or its version if the mapping disables {@code _source}. */
    Optional<?> read(int generation, EntityRef entity) throws InterruptedException {
        JsonObject stored = get(generation, List.of(entity), true).get(entity);
        if (stored == null) {
            return Optional.empty();
        }
        if (!(stored.get("_source") instanceof JsonObject source)) {
            return Optional.of(Event.versionOf(version(stored)));
        }
        boolean deleted = source.get(DocumentEncoder.METADATA) instanceof JsonObject metadata
                && metadata.getBoolean("deleted", false);
        return deleted ? Optional.empty() : Optional.of(source);
    }

    Map<EntityRef, Long> versions(int generation, List<EntityRef> entities) throws InterruptedException {
        Map<EntityRef, Long> versions = new HashMap<>();
        get(generation, entities, false).forEach((entity, stored) -> versions.put(entity, version(stored)));
        return versions;
    }

    List<EntityRef> list(int generation, @Nullable EntityRef after, int limit) throws InterruptedException {
        JsonObjectBuilder search = JSON.createObjectBuilder(LISTING).add("size", limit);
        if (after == null) {
            indexes.refresh(generation);
        } else {
            search.add("search_after", JSON.createArrayBuilder(List.of(after.tenant(), after.type(), after.id())));
        }
        String index = indexes.index(generation);
        JsonObject result = api.send(
                        "POST",
                        "/" + index + "/_search",
                        Map.of("allow_partial_search_results", "false"),
                        search.build())
                .require("search " + index);
        List<EntityRef> entities = new ArrayList<>();
        for (JsonObject hit : result.getJsonObject("hits").getJsonArray("hits").getValuesAs(JsonObject.class)) {
            JsonArray key = hit.getJsonArray("sort");
            entities.add(new EntityRef(key.getString(0), key.getString(1), key.getString(2)));
        }
        return entities;
    }

    /** MUST NOT carry an external version: such a delete creates a missing index, even with {@code require_alias}. */
    void remove(int generation, EntityRef entity) throws InterruptedException {
        String line = "{\"delete\":{\"_id\":" + JSON.createValue(DocumentEncoder.id(entity)) + "}}\n";
        String action = "remove " + entity + " from " + indexes.index(generation);
        JsonObject item = api.await(api.startBulk(indexes.writeAlias(generation), line.getBytes(UTF_8)))
                .require(action)
                .getJsonArray("items")
                .getJsonObject(0)
                .getJsonObject("delete");
        if (item.containsKey("error")) {
            new Reply(item.getInt("status"), item).require(action);
        }
    }

    /** Reads in real time, so it sees writes that no refresh has made searchable yet. */
    private Map<EntityRef, JsonObject> get(int generation, List<EntityRef> entities, boolean withSource)
            throws InterruptedException {
        Map<EntityRef, JsonObject> found = new HashMap<>();
        if (entities.isEmpty()) {
            return found;
        }
        JsonArrayBuilder ids = JSON.createArrayBuilder();
        entities.forEach(entity -> ids.add(DocumentEncoder.id(entity)));
        String index = indexes.index(generation);
        JsonArray documents = api.send(
                        "POST",
                        "/" + index + "/_mget",
                        withSource ? Map.of() : Map.of("_source", "false"),
                        JSON.createObjectBuilder().add("ids", ids).build())
                .require("read from " + index)
                .getJsonArray("docs");
        for (int i = 0; i < entities.size(); i++) {
            JsonObject document = documents.getJsonObject(i);
            Reply item = new Reply(200, document);
            if (document.containsKey("error") && !item.isIndexMissing()) {
                throw new OutageException("OpenSearch could not read from " + index + ": " + item.errorType(), null);
            }
            if (document.getBoolean("found", false)) {
                found.put(entities.get(i), document);
            }
        }
        return found;
    }

    private static long version(JsonObject stored) {
        return stored.getJsonNumber("_version").longValueExact();
    }
}
