// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.DocumentEncoder.METADATA;
import static dev.fanout.opensearch.RestApi.JSON;
import static dev.fanout.opensearch.RestApi.object;

import jakarta.json.JsonArray;
import jakarta.json.JsonObject;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A document as a GET returns it. */
record StoredDocument(JsonObject response) {

    long version() {
        return number("_version");
    }

    long sequenceNumber() {
        return number("_seq_no");
    }

    long primaryTerm() {
        return number("_primary_term");
    }

    /** Returns null if an earlier release or another writer wrote the whole document. */
    @Nullable
    Stamp stamp() {
        if (object(response, "fields").get(Stamp.PATH) instanceof JsonArray values && values.size() == 1) {
            return Stamp.parse(values.getFirst());
        }
        JsonObject metadata = metadata();
        return metadata == null ? null : Stamp.parse(metadata.get(Stamp.FIELD));
    }

    /** Returns {@code _source} without the stamp, or null if the mapping disables it. */
    @Nullable
    JsonObject content() {
        if (!(response.get("_source") instanceof JsonObject source)) {
            return null;
        }
        JsonObject metadata = metadata();
        return metadata == null
                ? source
                : JSON.createObjectBuilder(source)
                        .add(METADATA, JSON.createObjectBuilder(metadata).remove(Stamp.FIELD))
                        .build();
    }

    boolean isTombstone() {
        JsonObject metadata = metadata();
        return metadata != null && metadata.getBoolean("deleted", false);
    }

    /**
     * Returns whether the document still has the content that the sink wrote. Needs the whole {@code _source}.
     *
     * @param sourceDiffers whether the index may store another {@code _source} than it receives. An unchanged {@code
     *     _version} is then the only evidence
     */
    boolean isIntact(Stamp stamp, boolean sourceDiffers) {
        JsonObject content = content();
        return (sourceDiffers && version() == stamp.documentVersion())
                || (content != null && Stamp.checksum(content) == stamp.checksum());
    }

    /** Returns whether this is the given document or a newer one, with the fields that the sink depends on. */
    boolean reflects(EncodedDocument written) {
        Stamp stamp = stamp();
        if (stamp == null
                || stamp.gateVersion() < written.gateVersion()
                || !Objects.equals(response.getString("_routing", null), written.routing())) {
            return false;
        }
        return stamp.gateVersion() > written.gateVersion()
                || metadata() == null
                || isTombstone() == written.isTombstone();
    }

    /** Returns whether the stamp is that of the given document. */
    boolean isFrom(EncodedDocument written) {
        Stamp stamp = stamp();
        return stamp != null && stamp.gateVersion() == written.gateVersion() && stamp.checksum() == written.checksum();
    }

    /**
     * Returns whether a document that was just created has another {@code _version} than its stamp says, because the index
     * continued that of a recently deleted one. It would then seem changed by another writer.
     */
    boolean needsNewStamp(EncodedDocument created) {
        Stamp stamp = stamp();
        return stamp != null && isFrom(created) && stamp.documentVersion() != version();
    }

    @Nullable
    JsonObject metadata() {
        return object(response, "_source").get(METADATA) instanceof JsonObject own ? own : null;
    }

    private long number(String field) {
        return response.getJsonNumber(field).longValueExact();
    }
}
