// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;
import static dev.fanout.opensearch.RestApi.objectOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.EntityRef;
import jakarta.json.JsonArray;
import jakarta.json.JsonObject;
import jakarta.json.JsonObjectBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Lists and removes the documents of an index, for verification and repairs.
 *
 * <p>A stray is a document that no event can reach: it lacks the {@code fanout} fields, or has another id or routing
 * than they imply. It is listed as an entity of the type {@value #STRAY}, which verification reports as excess. In an
 * existing index, only the documents with the sink's name are listed or removed.
 */
record DocumentListing(RestApi api, Indexes indexes, DocumentKeys keys) {

    private static final String STRAY = "_document";

    private static final String HAS_ENTITY = """
            {"bool": {"filter": [{"exists": {"field": "fanout.tenant"}}, {"exists": {"field": "fanout.type"}},
                                 {"exists": {"field": "fanout.id"}}]}}""";
    private static final JsonObject WITH_ENTITY = IndexDefinition.parse("query", HAS_ENTITY);
    private static final JsonObject WITHOUT_ENTITY =
            IndexDefinition.parse("query", "{\"bool\": {\"must_not\": " + HAS_ENTITY + "}}");
    private static final JsonObject SEARCH = IndexDefinition.parse("search", """
            {"_source": false, "track_total_hits": false, "seq_no_primary_term": true,
             "sort": ["fanout.tenant", "fanout.type", "fanout.id"]}""");

    /** The last page holds documents without an entity. They have no sort key, so a listing has one such page. */
    List<EntityRef> list(int generation, @Nullable EntityRef after, int limit) throws InterruptedException {
        JsonObjectBuilder search = search(WITH_ENTITY, limit);
        if (after == null) {
            indexes.refresh(generation);
        } else if (after.type().equals(STRAY)) {
            return new ArrayList<>();
        } else {
            search.add("search_after", JSON.createArrayBuilder(List.of(after.tenant(), after.type(), after.id())));
        }
        List<EntityRef> page = new ArrayList<>();
        EntityRef last = null;
        for (JsonObject hit : hits(generation, search)) {
            EntityRef entity = entity(hit);
            page.add(isStray(hit) || entity == null ? stray(hit) : entity);
            last = entity == null ? last : entity;
        }
        if (page.isEmpty()) {
            hits(generation, search(WITHOUT_ENTITY, limit)).forEach(hit -> page.add(stray(hit)));
        }
        if (last != null && !last.equals(page.getLast())) {
            page.add(last); // the next page starts after the last element, so that must be a sort key
        }
        return page;
    }

    /** Returns some entities that have a searchable document in its proper place. */
    List<EntityRef> someLive(int generation, int limit) throws InterruptedException {
        return hits(generation, search(Indexes.WITHOUT_TOMBSTONES, limit)).stream()
                .filter(hit -> !isStray(hit))
                .map(hit -> Objects.requireNonNull(entity(hit)))
                .toList();
    }

    static boolean isStray(EntityRef listed) {
        return listed.type().equals(STRAY);
    }

    private void removeCustom(int generation, EntityRef entity) throws InterruptedException {
        StoredDocument stored =
                indexes.documents().get(generation, List.of(entity), false).get(entity);
        if (stored != null && stored.metadata() != null && !keys.belongsToAnother(entity, stored)) {
            delete(generation, entity, keys.locate(entity).ifUnchanged(stored));
        }
        Deletions deletions = indexes.deletions();
        if (deletions != null) {
            deletions.remove(entity);
        }
    }

    void remove(int generation, EntityRef entity) throws InterruptedException {
        if (!isStray(entity) && keys.isCustom()) {
            removeCustom(generation, entity);
            return;
        }
        if (!isStray(entity)) {
            delete(generation, entity, JSON.createObjectBuilder().add("_id", DocumentEncoder.id(entity)));
            return;
        }
        indexes.refresh(generation);
        JsonObject byId = objectOf("term", objectOf("_id", JSON.createValue(entity.id())));
        for (JsonObject hit : hits(generation, search(byId, 1_000))) {
            if (isStray(hit)) {
                // Conditional, because a delivery may have replaced the stray with the entity's document.
                delete(generation, entity, DocumentAddress.of(hit).ifUnchanged(new StoredDocument(hit)));
            }
        }
    }

    /** MUST NOT carry an external version: such a delete creates a missing index, even with {@code require_alias}. */
    private void delete(int generation, EntityRef entity, JsonObjectBuilder target) throws InterruptedException {
        String line = JSON.createObjectBuilder().add("delete", target).build() + "\n";
        String action = "remove " + entity + " from " + indexes.index(generation);
        api.requireItems(indexes.startBulk(generation, line.getBytes(UTF_8)), action);
    }

    private JsonObjectBuilder search(JsonObject query, int size) {
        return JSON.createObjectBuilder(SEARCH).add("query", keys.own(query)).add("size", size);
    }

    private List<JsonObject> hits(int generation, JsonObjectBuilder search) throws InterruptedException {
        return api.hits(indexes.index(generation), search.build());
    }

    private boolean isStray(JsonObject hit) {
        EntityRef entity = entity(hit);
        return entity == null || !keys.isAt(entity, hit);
    }

    private static EntityRef stray(JsonObject hit) {
        return EntityRef.of(STRAY, hit.getString("_id"));
    }

    private static @Nullable EntityRef entity(JsonObject hit) {
        JsonArray key = hit.getJsonArray("sort");
        try {
            return new EntityRef(key.getString(0, ""), key.getString(1, ""), key.getString(2, ""));
        } catch (IllegalArgumentException invalid) {
            return null;
        }
    }
}
