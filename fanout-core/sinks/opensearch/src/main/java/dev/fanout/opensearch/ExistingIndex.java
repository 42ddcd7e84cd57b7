// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;
import static dev.fanout.opensearch.RestApi.object;

import dev.fanout.FanoutException;
import dev.fanout.OutageException;
import dev.fanout.opensearch.RestApi.Call;
import dev.fanout.opensearch.RestApi.Reply;
import jakarta.json.JsonObject;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * An index or alias that the application manages, as the only generation. The sink adds its own fields to the mapping. It
 * never creates or deletes the index, and changes no setting or alias.
 */
final class ExistingIndex extends Indexes {

    /** Keeps each request of a reset within the request timeout. */
    private static final int DELETES_PER_REQUEST = 5_000;

    private static final Pattern INDEX = Pattern.compile("(?!_|\\.+$)[\\w.@-]{1,255}");

    private final String target;
    private final Deletions deletions;
    private volatile boolean isAlias;

    ExistingIndex(RestApi api, String name, IndexDefinition definition, DocumentKeys keys, String target) {
        super(api, name, definition, keys);
        this.target = target;
        this.deletions = new Deletions(api, name, super::records);
    }

    static String checkName(String indexOrAlias) {
        if (!INDEX.matcher(indexOrAlias).matches()) {
            throw new IllegalArgumentException("invalid index '" + FanoutException.oneLine(indexOrAlias)
                    + "': name one index or alias, with letters, digits, '.', '-', '_' and '@'");
        }
        return indexOrAlias;
    }

    @Override
    String index(int generation) {
        return target;
    }

    @Override
    Deletions deletions() {
        return deletions;
    }

    /** A write could create a missing index, but the read before it fails first. */
    @Override
    Call startBulk(int generation, byte[] lines) {
        return api.startBulk(target, isAlias, lines);
    }

    @Override
    int active() {
        return 0;
    }

    @Override
    void startOver() throws InterruptedException {
        reset(0);
    }

    @Override
    int ensureActive() throws InterruptedException {
        return serving();
    }

    @Override
    int serving() throws InterruptedException {
        check(0);
        return 0;
    }

    @Override
    void open(int generation) throws InterruptedException {
        refuseOther(generation);
        check(generation);
    }

    @Override
    void activate(int generation) {
        refuseOther(generation);
    }

    @Override
    void drop(int generation) {}

    @Override
    void check(int generation) throws InterruptedException {
        Reply reply = api.send("GET", "/" + target, null);
        if (reply.isIndexMissing()) {
            throw unusable("does not exist: create it, or correct existingIndex(..) or the property existing-index");
        }
        JsonObject members = reply.require("read " + target);
        JsonObject description = description(reply, target);
        if (members.size() != 1 || description.containsKey("data_stream")) {
            throw unusable(
                    "is not a single index, so a delete could miss a document: use an index, or an alias of one index");
        }
        JsonObject alias = object(description, "aliases", target);
        if (alias.containsKey("filter") || alias.containsKey("index_routing") || alias.containsKey("search_routing")) {
            throw unusable(
                    "is an alias with a filter or routing, which could hide documents from the sink: use a plain alias or the index");
        }
        if (object(description, "settings", "index", "translog")
                .getString("durability", "")
                .equalsIgnoreCase("async")) {
            throw unusable("can lose acknowledged writes in a crash: set index.translog.durability to request");
        }
        JsonObject mapping = object(description, "mappings");
        IndexDefinition.refuseColumnarMode(
                target, object(description, "settings", "index").getString("mode", ""));
        Optional<String> problem = IndexDefinition.unsupportedIndex(description, keys);
        if (problem.isPresent()) {
            throw unusable("has a mapping that " + problem.get());
        }
        isAlias = !members.containsKey(target);
        if (!object(mapping, "properties", DocumentEncoder.METADATA, "properties", DocumentKeys.SINK)
                .getString("type", "")
                .equals("keyword")) {
            mapStamp(generation);
        }
        deletions.ensureIndex();
    }

    @Override
    void mapStamp(int generation) throws InterruptedException {
        api.send("PUT", "/" + target + "/_mapping", IndexDefinition.EXISTING_INDEX_MAPPING)
                .require("add the field " + DocumentEncoder.METADATA + " to " + target);
    }

    @Override
    Reply tryCreate() throws InterruptedException {
        return deletions.create();
    }

    /** Deletes only the documents that carry the sink's name. */
    @Override
    void reset(int generation) throws InterruptedException {
        check(generation);
        tryCreate().require("create a replacement, so " + deletions.index() + " is kept");
        JsonObject request = JSON.createObjectBuilder()
                .add("query", keys.own(IndexDefinition.parse("query", "{\"match_all\": {}}")))
                .add("max_docs", DELETES_PER_REQUEST)
                .build();
        JsonObject result;
        do {
            refresh(generation);
            result = api.send("POST", "/" + target + "/_delete_by_query", Map.of("conflicts", "proceed"), request)
                    .require("delete the sink's documents from " + target);
            if (result.getBoolean("timed_out", false)
                    || !result.getJsonArray("failures").isEmpty()) {
                throw unusable("did not delete all of the sink's documents: check its health and its blocks");
            }
        } while (result.getInt("total") > 0);
        deletions.clear();
    }

    private void refuseOther(int generation) {
        if (generation != 0) {
            throw new FanoutException("the sink does not own '" + target + "', so it has no generation " + generation
                    + " for a blue/green rebuild or a drill: rebuild in place, or fill another index with a new child");
        }
    }

    private OutageException unusable(String problem) {
        return new OutageException("'" + target + "' " + problem, null);
    }
}
