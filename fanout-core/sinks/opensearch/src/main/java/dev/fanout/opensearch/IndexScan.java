// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;
import static dev.fanout.opensearch.RestApi.object;

import dev.fanout.Audit;
import dev.fanout.OutageException;
import jakarta.json.JsonObject;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Pages through an index, one shard after another, in the order of {@code _seq_no}.
 *
 * <p>Every document has that field, and it is unique within a shard. So the scan needs no scroll or point in time, which
 * would expire before a restarted node continues, and no field data for {@code _id}. Each search covers a window of
 * sequence numbers that adapts to their density, so the cost of a page does not grow with the index.
 *
 * <p>A shard's scan ends at the highest number that it had at the start. Otherwise it would never end under a write rate
 * above the audit's. A document that is rewritten before its turn is therefore left to the next pass.
 *
 * <p>The hits hold the doc values of the fields, and no {@code _source}.
 */
record IndexScan(RestApi api, String index, JsonObject query, List<String> fields) {

    private static final String SEQUENCE = "_seq_no";
    private static final int MAX_HITS = 1_000;

    /** The next page starts behind the number {@code after}. A window of 0 means that the shard has not been started. */
    private record Position(String uuid, int shard, long after, long end, long window) {

        static Position parse(@Nullable String text, String uuid) {
            String[] parts = text == null ? new String[0] : text.split(" ", -1);
            return parts.length == 5 && parts[0].equals(uuid)
                    ? new Position(
                            uuid,
                            Integer.parseInt(parts[1]),
                            Long.parseLong(parts[2]),
                            Long.parseLong(parts[3]),
                            Long.parseLong(parts[4]))
                    : new Position(uuid, 0, -1, -1, 0);
        }

        String format() {
            return uuid + " " + shard + " " + after + " " + end + " " + window;
        }
    }

    /** Starts again if the position belongs to another index than the described one. */
    Audit.Page<JsonObject> page(JsonObject description, @Nullable String position, int limit)
            throws InterruptedException {
        JsonObject settings = object(description, "settings", "index");
        Position at = Position.parse(position, settings.getString("uuid", ""));
        int size = Math.clamp(limit, 1, MAX_HITS);
        long end = at.window() == 0 ? highest(at.shard()) : at.end();
        long window = Math.max(at.window(), 2L * size);
        long to = Math.min(end, at.after() + window);
        List<JsonObject> hits = to <= at.after() ? List.of() : search(at.shard(), at.after(), to, "asc", size);
        long reached = hits.size() < size ? to : sequence(hits.get(size - 1));
        if (reached < end) {
            long nextWindow = (hits.size() < size ? 4 : 2) * (reached - at.after());
            return new Audit.Page<>(hits, new Position(at.uuid(), at.shard(), reached, end, nextWindow).format());
        }
        boolean isLast = at.shard() + 1 >= shards(settings);
        return new Audit.Page<>(hits, isLast ? null : new Position(at.uuid(), at.shard() + 1, -1, -1, 0).format());
    }

    /** Elastic Cloud Serverless does not offer the setting. */
    private int shards(JsonObject settings) throws InterruptedException {
        return settings.containsKey("number_of_shards")
                ? Integer.parseInt(settings.getString("number_of_shards"))
                : object(api.send("GET", "/" + index + "/_count", null).require("search " + index), "_shards")
                        .getInt("total");
    }

    private long highest(int shard) throws InterruptedException {
        List<JsonObject> hits = search(shard, -1, Long.MAX_VALUE, "desc", 1);
        return hits.isEmpty() ? -1 : sequence(hits.getFirst());
    }

    private List<JsonObject> search(int shard, long after, long to, String order, int size)
            throws InterruptedException {
        var range = Map.of("range", Map.of(SEQUENCE, Map.of("gt", after, "lte", to)));
        JsonObject search = JSON.createObjectBuilder()
                .add("size", size)
                .add("_source", false)
                .add("track_total_hits", false)
                .add("docvalue_fields", JSON.createArrayBuilder(fields))
                .add("sort", JSON.createObjectBuilder().add(SEQUENCE, order))
                .add("query", JSON.createObjectBuilder(Map.of("bool", Map.of("filter", List.of(query, range)))))
                .build();
        Map<String, String> parameters =
                Map.of("allow_partial_search_results", "false", "preference", "_shards:" + shard);
        JsonObject result =
                api.send("POST", "/" + index + "/_search", parameters, search).require("search " + index);
        if (result.getBoolean("timed_out", false)) {
            throw new OutageException("OpenSearch did not finish a search of " + index + ": check the cluster", null);
        }
        return result.getJsonObject("hits").getJsonArray("hits").getValuesAs(JsonObject.class);
    }

    private static long sequence(JsonObject hit) {
        return hit.getJsonArray("sort").getJsonNumber(0).longValueExact();
    }
}
