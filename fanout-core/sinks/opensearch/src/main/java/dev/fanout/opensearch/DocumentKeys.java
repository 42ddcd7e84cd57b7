// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;
import static dev.fanout.opensearch.RestApi.objectOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import jakarta.json.JsonArray;
import jakarta.json.JsonObject;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Determines where an entity's document is, and whose a stored document is.
 *
 * @param idFunction the application's id, if any
 * @param routingFunction the application's routing, if any
 * @param sink the sink's name if it writes to an existing index, where its documents carry that name
 */
record DocumentKeys(
        @Nullable Function<? super EntityRef, String> idFunction,
        @Nullable Function<? super EntityRef, String> routingFunction,
        @Nullable String sink) {

    static final String SINK = "sink";

    /** Whether an entity's place may hold another document, so that a write must first read it. */
    boolean isCustom() {
        return idFunction != null || routingFunction != null || sink != null;
    }

    boolean isRouted() {
        return routingFunction != null;
    }

    String id(EntityRef entity) {
        return idFunction == null ? DocumentEncoder.id(entity) : checked("id", idFunction.apply(entity), entity);
    }

    @Nullable
    String routing(EntityRef entity) {
        return routingFunction == null ? null : checked("routing", routingFunction.apply(entity), entity);
    }

    DocumentAddress locate(EntityRef entity) {
        return new DocumentAddress(id(entity), routing(entity));
    }

    /** Returns the entity whose default id a document has, or else the one that its metadata names, if that is valid. */
    @Nullable
    EntityRef entity(DocumentAddress address, JsonObject metadata) {
        String[] parts = address.id().split(":", 3);
        if (idFunction == null && parts.length == 3) {
            EntityRef entity =
                    valid(DocumentEncoder.unescaped(parts[0]), DocumentEncoder.unescaped(parts[1]), parts[2]);
            if (entity != null && id(entity).equals(address.id())) {
                return entity;
            }
        }
        return valid(metadata.getString("tenant", ""), metadata.getString("type", ""), metadata.getString("id", ""));
    }

    private @Nullable EntityRef valid(String tenant, String type, String id) {
        try {
            EntityRef entity = new EntityRef(tenant, type, id);
            locate(entity); // the application's functions may accept only its own entities
            return entity;
        } catch (IllegalArgumentException invalid) {
            return null;
        }
    }

    boolean isAt(EntityRef entity, JsonObject hit) {
        return hit.getString("_id").equals(id(entity))
                && Objects.equals(hit.getString("_routing", null), routing(entity));
    }

    /** Returns whether a document at the entity's place was written for another entity or by another sink. */
    boolean belongsToAnother(EntityRef entity, StoredDocument stored) {
        JsonObject owner = stored.metadata();
        return isCustom()
                && owner != null
                && !(entity.tenant().equals(owner.getString("tenant", ""))
                        && entity.type().equals(owner.getString("type", ""))
                        && entity.id().equals(owner.getString("id", ""))
                        && (sink == null || sink.equals(owner.getString(SINK, sink))));
    }

    /** Restricts a query to the documents for which the sink is responsible. */
    JsonObject own(JsonObject query) {
        if (sink == null) {
            return query;
        }
        JsonObject term = objectOf("term", objectOf(DocumentEncoder.METADATA + "." + SINK, JSON.createValue(sink)));
        JsonArray filters = JSON.createArrayBuilder().add(query).add(term).build();
        return objectOf("bool", objectOf("filter", filters));
    }

    private static String checked(String what, @Nullable String value, EntityRef entity) {
        if (value == null || value.isEmpty() || value.getBytes(UTF_8).length > DocumentEncoder.MAX_ID_BYTES) {
            throw new FanoutException(
                    "the " + what + " function returned no usable value for " + entity + ": return 1 to 512 bytes");
        }
        return value;
    }
}
