// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.DocumentEncoder.METADATA;
import static dev.fanout.opensearch.RestApi.JSON;
import static dev.fanout.opensearch.RestApi.object;
import static dev.fanout.opensearch.RestApi.objectOf;

import dev.fanout.EntityRef;
import dev.fanout.opensearch.RestApi.Reply;
import jakarta.json.JsonObject;
import jakarta.json.JsonObjectBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes an id that changes when an index is recreated, restored from a snapshot or emptied.
 *
 * <p>OpenSearch's UUIDs cover the first two cases, but survive a delete by query. For that case the mapping's {@code
 * _meta} holds the ids of a few documents. Deliveries never remove a document, so if these are gone, another writer has
 * emptied the index, and a counter in {@code _meta} is raised. A marker document would not work: the search alias must
 * hide it, so a delete through the alias would leave it.
 *
 * <p>With custom keys, the sample names entities instead of ids, so a changed id or routing function also changes the id.
 * For an existing index, the sample is in the mapping of the {@link Deletions}.
 */
record IndexIdentity(Indexes indexes, int generation) {

    static final String MISSING = "missing";
    static final int SAMPLE_SIZE = 8;

    /** With fewer documents in the sample, their absence counts only if searches find nothing else. */
    private static final int SUFFICIENT_SAMPLE = 4;

    private String index() {
        return indexes.index(generation);
    }

    /** Returns the text that stands for an entity or a stray in the sample. Tenants and types have no line break. */
    String sampleId(EntityRef entity) {
        if (DocumentListing.isStray(entity)) {
            return entity.id();
        }
        return indexes.keys.isCustom()
                ? entity.tenant() + "\n" + entity.type() + "\n" + entity.id()
                : DocumentEncoder.id(entity);
    }

    /** Returns the id, or {@link #MISSING}. */
    String read() throws InterruptedException {
        Reply reply = indexes.api.send("GET", "/" + index(), null);
        if (reply.isIndexMissing()) {
            return MISSING;
        }
        JsonObject description = Indexes.description(reply, index());
        String metaIndex = indexes.metaIndex(generation);
        JsonObject holder = metaIndex.equals(index()) ? description : indexes.api.describe(metaIndex);
        JsonObject settings = object(description, "settings", "index");
        JsonObject meta = object(holder, "mappings", "_meta");
        return uuid(description) + ":"
                + object(settings, "history").getString("uuid", "") + ":"
                + checkSample(new Meta(meta));
    }

    /** Returns the first part of the id, which only the creation of the index sets. */
    static String uuid(JsonObject description) {
        return object(description, "settings", "index")
                .getString("uuid", IndexMeta.of(description).text(IndexDefinition.INDEX_ID));
    }

    /** Records the first documents, because the index may be emptied before the next {@link #read}. */
    void startSample(List<String> ids) throws InterruptedException {
        Meta meta = meta();
        if (meta != null && meta.sample().isEmpty()) {
            store(meta, meta.timesEmptied(), ids);
        }
    }

    /** Must precede the removal of a document by a repair. */
    void exclude(String id) throws InterruptedException {
        Meta meta = meta();
        if (meta != null && meta.sample().contains(id)) {
            store(
                    meta,
                    meta.timesEmptied(),
                    meta.sample().stream().filter(other -> !other.equals(id)).toList());
        }
    }

    /** The mapping's {@code _meta}, which may also hold the user's entries. */
    private record Meta(JsonObject all) {
        int timesEmptied() {
            return object(all, METADATA).getInt("emptied", 0);
        }

        List<String> sample() {
            return new IndexMeta(object(all, METADATA)).list("sample");
        }
    }

    /** Returns how often the index was emptied, and replaces sampled documents that have become tombstones. */
    private int checkSample(Meta meta) throws InterruptedException {
        List<String> live = new ArrayList<>();
        int missing = indexes.keys.isCustom() ? findEntities(meta.sample(), live) : findIds(meta.sample(), live);
        if (live.size() >= SUFFICIENT_SAMPLE) {
            return meta.timesEmptied();
        }
        boolean lost = live.isEmpty() && missing > 0;
        if (lost) {
            indexes.refresh(generation);
        }
        List<String> sample = Stream.concat(live.stream(), searchLive().stream())
                .distinct()
                .limit(SAMPLE_SIZE)
                .toList();
        if (lost && (sample.isEmpty() || missing >= SUFFICIENT_SAMPLE)) {
            store(meta, meta.timesEmptied() + 1, sample).require("update the mapping of " + index());
            return meta.timesEmptied() + 1;
        }
        if (!Set.copyOf(sample).equals(Set.copyOf(meta.sample()))) {
            store(meta, meta.timesEmptied(), sample).require("update the mapping of " + index());
        }
        return meta.timesEmptied();
    }

    /** Adds the sampled documents that are live to a list, and returns the number of missing ones. */
    private int findIds(List<String> sample, List<String> live) throws InterruptedException {
        int missing = 0;
        for (JsonObject document : get(sample)) {
            if (!document.getBoolean("found", false)) {
                missing++;
            } else if (!new StoredDocument(document).isTombstone()) {
                live.add(document.getString("_id"));
            }
        }
        return missing;
    }

    /** The same for custom keys. An id from before the keys were customized counts as missing. */
    private int findEntities(List<String> sample, List<String> live) throws InterruptedException {
        List<EntityRef> entities = sample.stream()
                .map(text -> text.split("\n", 3))
                .filter(parts -> parts.length == 3)
                .map(parts -> new EntityRef(parts[0], parts[1], parts[2]))
                .toList();
        Map<EntityRef, StoredDocument> stored =
                entities.isEmpty() ? Map.of() : indexes.documents().get(generation, entities, false);
        // Second, because a delete records its version before it removes the document.
        Map<EntityRef, Long> deleted = indexes.documents().deleted(entities);
        int missing = sample.size() - entities.size();
        for (EntityRef entity : entities) {
            StoredDocument document = stored.get(entity);
            if (document == null || !indexes.keys.isAt(entity, document.response()) || document.metadata() == null) {
                missing += deleted.containsKey(entity) ? 0 : 1;
            } else if (!document.isTombstone()) {
                live.add(sampleId(entity));
            }
        }
        return missing;
    }

    private List<JsonObject> get(List<String> ids) throws InterruptedException {
        if (ids.isEmpty()) {
            return List.of();
        }
        JsonObject request = objectOf("ids", JSON.createArrayBuilder(ids).build());
        return indexes.api.multiGet(index(), Map.of("_source", METADATA), request, false);
    }

    private List<String> searchLive() throws InterruptedException {
        if (indexes.keys.isCustom()) {
            return indexes.listing().someLive(generation, SAMPLE_SIZE).stream()
                    .map(this::sampleId)
                    .toList();
        }
        JsonObject search = JSON.createObjectBuilder()
                .add("query", Indexes.WITHOUT_TOMBSTONES)
                .add("size", SAMPLE_SIZE)
                .add("_source", false)
                .add("track_total_hits", false)
                .build();
        return indexes.api.hits(index(), search).stream()
                .filter(hit -> !hit.containsKey("_routing"))
                .map(hit -> hit.getString("_id"))
                .toList();
    }

    /** Returns null if the mapping cannot be read. That must not fail a write, and {@link #read} reports it. */
    private @Nullable Meta meta() throws InterruptedException {
        String metaIndex = indexes.metaIndex(generation);
        Reply reply = indexes.api.send("GET", "/" + metaIndex, null);
        return reply.isOk() ? new Meta(object(reply.body(), metaIndex, "mappings", "_meta")) : null;
    }

    private Reply store(Meta meta, int timesEmptied, List<String> sample) throws InterruptedException {
        JsonObjectBuilder own =
                JSON.createObjectBuilder().add("emptied", timesEmptied).add("sample", JSON.createArrayBuilder(sample));
        JsonObject mapping = JSON.createObjectBuilder()
                .add("_meta", JSON.createObjectBuilder(meta.all()).add(METADATA, own))
                .build();
        return indexes.api.send("PUT", "/" + indexes.metaIndex(generation) + "/_mapping", mapping);
    }
}
