// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import dev.fanout.opensearch.RestApi.Reply;
import jakarta.json.JsonArray;
import jakarta.json.JsonObject;
import java.time.Duration;

/**
 * Recognizes a read that failed because the shards of a new index have not started. The server makes writes and the
 * creating request wait for them, but fails the reads of other threads and nodes at once.
 */
final class StartingShards {

    static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    /**
     * The server lets the creating request wait this long. In an older index, a missing shard is an outage, and waiting
     * would delay the writes to the other shards.
     */
    private static final Duration MAX_AGE = Duration.ofSeconds(30);

    private StartingShards() {}

    /** Uses the index's age, because the cluster health API needs a further permission. */
    static boolean caused(Reply reply, String path, RestApi api) throws InterruptedException {
        if (!lacksShard(reply) || !path.matches("/[^/]+/_(search|count|mget)")) {
            return false;
        }
        String index = path.substring(1, path.lastIndexOf('/'));
        Reply description = api.send("GET", "/" + index, null);
        if (!description.isOk()) {
            return false;
        }
        long created = Long.parseLong(RestApi.object(Indexes.description(description, index), "settings", "index")
                .getString("creation_date", "0"));
        // The server's clock may be ahead.
        return Math.abs(System.currentTimeMillis() - created) < MAX_AGE.toMillis();
    }

    private static boolean lacksShard(Reply reply) {
        if (reply.body().get("docs") instanceof JsonArray documents) {
            return documents.getValuesAs(JsonObject.class).stream()
                    .anyMatch(document -> new Reply(200, document).errorType().contains("shard"));
        }
        return reply.status() == 503 && reply.errorType().equals("search_phase_execution_exception");
    }
}
