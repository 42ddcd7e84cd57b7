// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;

import dev.fanout.OutageException;
import dev.fanout.opensearch.RestApi.Reply;
import jakarta.json.JsonObject;
import jakarta.json.JsonObjectBuilder;
import jakarta.json.JsonValue;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Creates, switches and drops the indexes of one sink.
 *
 * <p>Generation 3 of the sink {@code assets} is the index {@code assets.g3}. Writes go through its alias {@code
 * assets.g3.write}, which disappears with the index, so a late write cannot recreate it. Searches go through the alias
 * {@code assets}, which hides tombstones and records the active generation. Every operation is idempotent, and several
 * nodes may run it at once.
 */
final class Indexes {

    private static final int NONE = -1;
    private static final JsonObject WITHOUT_TOMBSTONES = IndexDefinition.parse("filter", """
            {"bool": {"must_not": {"term": {"fanout.deleted": true}}}}""");

    private final RestApi api;
    private final String name;
    private final IndexDefinition definition;
    private final Pattern indexName;

    Indexes(RestApi api, String name, IndexDefinition definition) {
        this.api = api;
        this.name = name;
        this.definition = definition;
        this.indexName = Pattern.compile(Pattern.quote(name) + "\\.g(\\d{1,9})");
    }

    String index(int generation) {
        return name + ".g" + generation;
    }

    String writeAlias(int generation) {
        return index(generation) + ".write";
    }

    /** Returns the generation that serves searches. Creates generation 0 if there is none. */
    int ensureActive() throws InterruptedException {
        int active = active();
        if (active != NONE) {
            return active;
        }
        create(0, true);
        return 0;
    }

    /** Creates a generation's index unless it exists or was replaced. */
    void open(int generation) throws InterruptedException {
        int active = active();
        refuseReplaced(generation, active);
        if (active != generation) {
            create(generation, generation == 0);
        }
    }

    /** Recreates the serving index, which discards its versions and applies the current mapping. */
    void reset(int generation) throws InterruptedException {
        int active = active();
        refuseReplaced(generation, active);
        drop(generation);
        create(generation, active == generation || active == NONE);
    }

    /** Moves the search alias in one atomic request. */
    void activate(int generation) throws InterruptedException {
        int active = active();
        refuseReplaced(generation, active);
        if (active == generation) {
            return;
        }
        // Without a refresh, searches would miss the last second of the backfill.
        refresh(generation);
        JsonObjectBuilder remove =
                JSON.createObjectBuilder().add("index", name + ".g*").add("alias", name);
        JsonObjectBuilder add = JSON.createObjectBuilder()
                .add("index", index(generation))
                .add("alias", name)
                .add("filter", WITHOUT_TOMBSTONES);
        JsonObject actions = JSON.createObjectBuilder()
                .add(
                        "actions",
                        JSON.createArrayBuilder()
                                .add(JSON.createObjectBuilder().add("remove", remove))
                                .add(JSON.createObjectBuilder().add("add", add)))
                .build();
        requireAcknowledged(api.send("POST", "/_aliases", actions), "move the alias " + name);
    }

    void drop(int generation) throws InterruptedException {
        Reply reply = api.send("DELETE", "/" + index(generation), null);
        if (!reply.isIndexMissing()) {
            requireAcknowledged(reply, "delete the index " + index(generation));
        }
    }

    void refresh(int generation) throws InterruptedException {
        api.send("POST", "/" + index(generation) + "/_refresh", null).require("refresh " + index(generation));
    }

    private void create(int generation, boolean serving) throws InterruptedException {
        JsonObjectBuilder aliases = JSON.createObjectBuilder().add(writeAlias(generation), JsonValue.EMPTY_JSON_OBJECT);
        if (serving) {
            aliases.add(name, JSON.createObjectBuilder().add("filter", WITHOUT_TOMBSTONES));
        }
        Reply reply = api.send("PUT", "/" + index(generation), definition.withAliases(aliases));
        if (!reply.errorType().equals("resource_already_exists_exception")) {
            requireAcknowledged(reply, "create the index " + index(generation));
        }
    }

    private int active() throws InterruptedException {
        Reply reply = api.send("GET", "/" + name + "/_alias", null);
        if (reply.isIndexMissing()) {
            return NONE;
        }
        int active = NONE;
        for (String index : reply.require("read the alias " + name).keySet()) {
            Matcher own = indexName.matcher(index);
            if (!own.matches()) {
                throw new OutageException(
                        "the name '" + name + "' refers to the index '" + index + "', which this sink did not create:"
                                + " give the sink another name, or remove that index or alias",
                        null);
            }
            active = Math.max(active, Integer.parseInt(own.group(1)));
        }
        return active;
    }

    private void refuseReplaced(int generation, int active) {
        if (generation < active) {
            throw new OutageException(
                    index(generation) + " was replaced by " + index(active) + ". If this persists, the database was"
                            + " restored or the child was recreated: delete the indexes " + name
                            + ".g* and rebuild the child",
                    null);
        }
    }

    private static void requireAcknowledged(Reply reply, String action) {
        if (!reply.require(action).getBoolean("acknowledged", false)) {
            throw new OutageException("OpenSearch did not confirm in time that it could " + action, null);
        }
    }
}
