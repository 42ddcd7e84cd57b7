// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;
import static java.nio.charset.StandardCharsets.UTF_8;

import jakarta.json.JsonObject;
import jakarta.json.JsonObjectBuilder;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A document's id and routing. Its {@link #key()} names the document in an audit's findings. */
record DocumentAddress(String id, @Nullable String routing) {

    private static final String ROUTING = "?routing=";

    /** Returns the address of a search hit, or of a document that a GET has found. */
    static DocumentAddress of(JsonObject document) {
        return new DocumentAddress(document.getString("_id"), document.getString("_routing", null));
    }

    static DocumentAddress parse(String key) {
        int end = key.lastIndexOf(ROUTING);
        if (end < 0) {
            return new DocumentAddress(key, null);
        }
        String routing = URLDecoder.decode(key.substring(end + ROUTING.length()), UTF_8);
        return new DocumentAddress(key.substring(0, end), routing.isEmpty() ? null : routing);
    }

    /** Returns the id, and the routing as in a URL if there is one or the id looks as if there were. */
    String key() {
        return routing == null && !id.contains(ROUTING)
                ? id
                : id + ROUTING + URLEncoder.encode(Objects.requireNonNullElse(routing, ""), UTF_8);
    }

    /** Returns the id and the routing, as bulk and multi-get requests name them. */
    JsonObjectBuilder toJson() {
        JsonObjectBuilder json = JSON.createObjectBuilder().add("_id", id);
        return routing == null ? json : json.add("routing", routing);
    }

    /** Returns the target of a bulk action that succeeds if the document is still the one that was read. */
    JsonObjectBuilder ifUnchanged(StoredDocument stored) {
        return toJson().add("if_seq_no", stored.sequenceNumber()).add("if_primary_term", stored.primaryTerm());
    }

    /** A GET also finds a document with the same id and another routing, if both routings select one shard. */
    boolean holds(StoredDocument stored) {
        return equals(of(stored.response()));
    }
}
