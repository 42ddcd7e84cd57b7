// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;
import static dev.fanout.opensearch.RestApi.object;

import jakarta.json.JsonArray;
import jakarta.json.JsonObject;
import jakarta.json.JsonString;
import jakarta.json.JsonValue;
import java.util.ArrayList;
import java.util.List;

/** The {@code _meta} of an index's mapping. Its keys and values are stored data. */
record IndexMeta(JsonObject all) {

    /** The marker of {@link dev.fanout.internal.ownership.StoreOwnership}. A stored index may have only the next three keys. */
    static final String OWNERS = "fanout_owners";

    /** The database that created the index, or {@link IndexOwnership#TEST}. */
    static final String CREATOR = "fanout_creator";

    /** The databases that write to an index that no known database has created. */
    static final String WRITERS = "fanout_writers";

    /** The installation of each database that has written to the index, the creator's first. */
    static final String INSTALLATIONS = "fanout_installations";

    /** The child that created the index. */
    static final String CHILD = "fanout_child";

    /** The installations that wrote to the previous generation, such as shards. */
    static final String PEERS = "fanout_peers";

    /** Set from the addition of a field until a node that delivers has seen it. */
    static final String REQUEUE = "fanout_requeue";

    /** The checksum of the settings alone. */
    static final String SETTINGS = "fanout_settings";

    /** The checksums of the definitions that were applied in place. */
    static final String APPLIED = "fanout_applied";

    /** Set if documents may hold a field that was mapped after they were written. */
    static final String UNINDEXED = "fanout_unindexed";

    /** The checksums of the definitions that have started a rebuild of this index. */
    static final String REBUILT = "fanout_rebuilt";

    /** The checksums of the definitions of earlier generations. */
    static final String REPLACED = "fanout_replaced";

    static final IndexMeta NONE = new IndexMeta(JsonValue.EMPTY_JSON_OBJECT);

    static IndexMeta of(JsonObject description) {
        return new IndexMeta(object(description, "mappings", "_meta"));
    }

    static IndexMeta read(RestApi api, String index) throws InterruptedException {
        return of(api.describe(index));
    }

    String text(String key) {
        return all.getString(key, "");
    }

    List<String> list(String key) {
        return all.get(key) instanceof JsonArray values ? values.getValuesAs(JsonString::getString) : List.of();
    }

    IndexMeta with(String key, String value) {
        return new IndexMeta(JSON.createObjectBuilder(all).add(key, value).build());
    }

    IndexMeta without(String key) {
        return new IndexMeta(JSON.createObjectBuilder(all).remove(key).build());
    }

    IndexMeta append(String key, List<String> more) {
        List<String> values = new ArrayList<>(list(key));
        values.addAll(more);
        return new IndexMeta(JSON.createObjectBuilder(all)
                .add(key, JSON.createArrayBuilder(values))
                .build());
    }

    void store(RestApi api, String index) throws InterruptedException {
        store(api, index, JsonValue.EMPTY_JSON_OBJECT).require("update the mapping of " + index);
    }

    /** Replaces the index's whole {@code _meta}, and adds fields in the same request. */
    RestApi.Reply store(RestApi api, String index, JsonObject fields) throws InterruptedException {
        return api.send(
                "PUT",
                "/" + index + "/_mapping",
                JSON.createObjectBuilder()
                        .add("_meta", all)
                        .add("properties", fields)
                        .build());
    }
}
