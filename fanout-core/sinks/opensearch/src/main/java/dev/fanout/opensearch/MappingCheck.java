// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;
import static dev.fanout.opensearch.RestApi.object;

import dev.fanout.OutageException;
import dev.fanout.StartRefusedException;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.internal.ownership.ManagedStore;
import dev.fanout.opensearch.RestApi.Reply;
import jakarta.json.JsonArray;
import jakarta.json.JsonObject;
import jakarta.json.JsonValue;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the server accepts the declared mapping and settings, and that the serving index has them.
 *
 * <p>The server validates a definition only by creating an index, so the check creates an empty trial index and deletes it.
 * Its name starts like a generation's, so the same templates and permissions apply. It ends with the definition's
 * checksum, so nodes that meet each other's trial index have the same definition.
 */
final class MappingCheck {

    private static final int SEARCHED = 10_000;
    private static final Duration WAIT_AT_START = Duration.ofSeconds(5);
    private static final Duration RETRY_REFUSED = Duration.ofMinutes(1);

    private final RestApi api;
    private final String name;
    private final IndexDefinition definition;

    /** Kept, so that the periodic check creates at most one trial index. */
    private volatile @Nullable Reply lastTrial;

    private volatile List<Problem> problems = List.of();
    private volatile ManagedStore.@Nullable Child child;

    /** Documents that a strict mapping has refused. The second requeue covers the refusals that were in flight. */
    private int requeues;

    private long nextRebuild = System.nanoTime();
    private String refusal = "";

    MappingCheck(RestApi api, String name, IndexDefinition definition) {
        this.api = api;
        this.name = name;
        this.definition = definition;
    }

    void bind(ManagedStore.Child bound) {
        child = bound;
    }

    List<Problem> problems() {
        return problems;
    }

    /** Returns the server's refusal, or its description of an index with the declared definition. */
    Reply trial() throws InterruptedException {
        String index = name + ".g0.trial-" + definition.checksum();
        Reply reply = definition.create(api, index, JSON.createObjectBuilder(), JsonValue.EMPTY_JSON_OBJECT);
        if (!reply.isRefusal()) {
            reply.require("create the trial index " + index);
            Reply read = api.send("GET", "/" + index, null);
            api.send("DELETE", "/" + index, null);
            reply = new Reply(200, object(read.body(), index));
        }
        lastTrial = reply;
        return reply;
    }

    /**
     * Compares the serving index with the declaration, and adds the fields that it lacks. A failure keeps the last result, and
     * never stops delivery.
     *
     * @param mayRebuild whether other differences start a rebuild
     */
    synchronized void update(boolean mayRebuild) throws InterruptedException {
        try {
            Reply reply = api.send("GET", "/" + name, null);
            JsonObject serving = Indexes.description(reply, name);
            if (child != null && !IndexMeta.of(serving).text(IndexMeta.REQUEUE).isEmpty()) {
                requeues = 2;
                IndexMeta.of(serving).with(IndexMeta.REQUEUE, "").store(api, name);
            }
            problems = serving.isEmpty() || reply.body().size() != 1
                    ? List.of()
                    : compare(reply.body().keySet().iterator().next(), serving, mayRebuild);
        } catch (OutageException outage) {
            // Deliveries and storeId() report it.
        }
        if (child != null && requeues > 0) {
            child.requeueParked();
            requeues--;
        }
    }

    /** Adds the new fields before this node delivers, because the server guesses the type of one that an old node writes first. */
    synchronized void addFields(Predicate<IndexMeta> mayChange) throws InterruptedException {
        Reply reply = api.get("/" + name, WAIT_AT_START);
        for (String index : reply.body().keySet()) {
            JsonObject serving = object(reply.body(), index);
            if (index.startsWith(name + ".g")
                    && !isApplied(IndexMeta.of(serving))
                    && mayChange.test(IndexMeta.of(serving))) {
                addFields(index, serving, diff(serving));
            }
        }
    }

    boolean isApplied(IndexMeta meta) {
        return meta.text(IndexDefinition.CHECKSUM).equals(definition.checksum())
                || meta.list(IndexMeta.APPLIED).contains(definition.checksum());
    }

    /** Returns whether an index has the declared definition, apart from fields that can be added. */
    boolean fits(JsonObject index) throws InterruptedException {
        return isApplied(IndexMeta.of(index))
                || (!diff(index).hasOtherChanges()
                        && definition.hasSettings(index, knownTrial().body()));
    }

    private MappingDiff diff(JsonObject index) throws InterruptedException {
        return new MappingDiff(object(knownTrial().body(), "mappings"), object(index, "mappings"));
    }

    /** Replicas that start together share the trial index, and one can delete it before another has read it. */
    private Reply knownTrial() throws InterruptedException {
        Reply known = lastTrial;
        for (int attempt = 0; known == null || (known.isOk() && known.body().isEmpty() && attempt < 3); attempt++) {
            known = trial();
        }
        return known;
    }

    private List<Problem> compare(String index, JsonObject before, boolean mayRebuild) throws InterruptedException {
        String checksum = IndexMeta.of(before).text(IndexDefinition.CHECKSUM);
        if (isApplied(IndexMeta.of(before))) {
            return List.of();
        }
        Reply trial = knownTrial();
        // A validation_exception means that the cluster has reached its limit of shards.
        if (trial.status() == 400 && !trial.errorType().equals("validation_exception")) {
            return problem(
                    "are refused by the server: " + trial.errorReason(),
                    "Correct them and deploy again. Until then, the index keeps serving and a rebuild is refused.");
        }
        JsonObject wanted = object(trial.body(), "mappings");
        JsonObject serving = addFields(index, before, new MappingDiff(wanted, object(before, "mappings")));
        JsonObject actual = object(serving, "mappings");
        IndexMeta meta = IndexMeta.of(serving);
        MappingDiff rest = new MappingDiff(wanted, actual);
        JsonObject analysis = object(trial.body(), "settings", "index", "analysis");
        boolean isSame = checksum.isEmpty()
                ? holds(definition.mapping(), wanted, actual)
                        && holds(analysis, analysis, object(serving, "settings", "index", "analysis"))
                : !wanted.isEmpty()
                        && rest.added.isEmpty()
                        && !rest.hasOtherChanges()
                        && meta.all()
                                .entrySet()
                                .containsAll(
                                        object(definition.mapping(), "_meta").entrySet())
                        && definition.hasSettings(serving, trial.body());
        if (isSame && meta.text(IndexMeta.UNINDEXED).isEmpty()) {
            if (!checksum.isEmpty()) {
                // A rollback to this definition then accepts the fields that a later one has added.
                meta.append(IndexMeta.APPLIED, List.of(definition.checksum())).store(api, index);
            }
            return List.of();
        }
        return problem(
                isSame
                        ? "add a field that stored documents may hold unindexed"
                        : "differ from its index, and are not in effect",
                (mayRebuild ? rebuildOnce(index, meta) : "")
                        + "Deploy them to every node, then run `fanout rebuild CHILD --beside`.");
    }

    /** Returns the index's description afterwards. The mark precedes the search, so a crash cannot hide unindexed values. */
    private JsonObject addFields(String index, JsonObject serving, MappingDiff diff) throws InterruptedException {
        IndexMeta meta = IndexMeta.of(serving).with(IndexMeta.REQUEUE, child == null ? "true" : "");
        boolean mustSearch =
                !diff.ignoredSoFar.isEmpty() && meta.text(IndexMeta.UNINDEXED).isEmpty();
        if (diff.added.isEmpty()
                || !(mustSearch ? meta.with(IndexMeta.UNINDEXED, "true") : meta)
                        .store(api, index, diff.added)
                        .isOk()) {
            return serving;
        }
        requeues = child == null ? 0 : 2;
        if (mustSearch && !SourceChanges.of(serving).any() && !mayHold(index, diff.ignoredSoFar)) {
            IndexMeta.read(api, index).with(IndexMeta.UNINDEXED, "").store(api, index);
        }
        return api.describe(index);
    }

    /** No query finds a value that is not indexed, so this reads the documents, and gives up on a large index. */
    private boolean mayHold(String index, List<String> fields) throws InterruptedException {
        api.send("POST", "/" + index + "/_refresh", null).require("refresh " + index);
        JsonObject search = JSON.createObjectBuilder()
                .add("size", SEARCHED)
                .add("_source", JSON.createArrayBuilder(fields))
                .build();
        Reply reply = api.search(index, search);
        return !(object(reply.body(), "hits").get("hits") instanceof JsonArray hits)
                || hits.size() == SEARCHED
                || hits.stream()
                        .anyMatch(hit -> !object(hit.asJsonObject(), "_source").isEmpty());
    }

    /**
     * Returns what to tell the operator. The definition of an earlier generation starts no rebuild, or the old and new nodes of a
     * rolling deploy would take turns. If an old node creates the next index, that index lacks the record, and the rebuild repeats.
     */
    private String rebuildOnce(String index, IndexMeta meta) throws InterruptedException {
        if (meta.list(IndexMeta.REBUILT).contains(definition.checksum())
                || meta.list(IndexMeta.REPLACED).contains(definition.checksum())) {
            return "They have had their automatic rebuild. If it is not running: ";
        }
        if (child != null && System.nanoTime() - nextRebuild >= 0) {
            nextRebuild = System.nanoTime() + RETRY_REFUSED.toNanos();
            try {
                child.rebuildBeside();
                refusal = "";
                IndexMeta.read(api, index)
                        .append(IndexMeta.REBUILT, List.of(definition.checksum()))
                        .store(api, index);
            } catch (StartRefusedException refused) {
                refusal = "The automatic rebuild was refused: " + refused.getMessage() + ". ";
            }
        }
        return refusal;
    }

    /**
     * Checks an index of an earlier release, which has no checksum. Compares only the declared values, as the server has
     * normalized them in the trial index, so that dynamic fields and changed defaults do not count.
     */
    private static boolean holds(
            @Nullable JsonValue declared, @Nullable JsonValue normalized, @Nullable JsonValue actual) {
        if (declared instanceof JsonObject keys && normalized instanceof JsonObject expected) {
            return actual instanceof JsonObject found
                    && keys.keySet().stream()
                            .filter(key -> !key.equals(DocumentEncoder.METADATA))
                            .allMatch(key -> holds(keys.get(key), expected.get(key), found.get(key)));
        }
        // The server omits the type of an object once it has fields.
        return normalized == null || normalized.equals(actual == null ? JSON.createValue("object") : actual);
    }

    private List<Problem> problem(String what, String remedy) {
        String cause = "the declared mapping or settings of '" + name + "' " + what;
        return List.of(new Problem("mapping_changed", name, Severity.WARNING, cause, remedy));
    }
}
