// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;
import static dev.fanout.opensearch.RestApi.objectOf;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import jakarta.json.JsonArrayBuilder;
import jakarta.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Gatherers;

/** Reads documents by id. It reads in real time, so it sees writes that no refresh has made searchable yet. */
record StoredDocuments(RestApi api, Indexes indexes, DocumentKeys keys) {

    /** Limits the memory for whole documents. */
    private static final int DOCUMENTS_PER_REQUEST = 100;

    /** Returns the document, or its version if the mapping disables {@code _source}. */
    Optional<?> read(int generation, EntityRef entity) throws InterruptedException {
        DocumentAddress address = keys.locate(entity);
        ExcludedVectors vectors = ExcludedVectors.read(api, indexes.index(generation), indexes.describe(generation));
        StoredDocument stored = getWhole(generation, List.of(address), vectors).get(address);
        if (stored == null || stored.isTombstone() || keys.belongsToAnother(entity, stored)) {
            return Optional.empty();
        }
        JsonObject content = stored.content();
        Stamp stamp = stored.stamp();
        return Optional.of(
                content != null ? content : Event.versionOf(stamp == null ? stored.version() : stamp.gateVersion()));
    }

    /** Returns the gate version of each stored entity, or 0 if another writer has changed its document. */
    Map<EntityRef, Long> versions(int generation, List<EntityRef> entities) throws InterruptedException {
        boolean sourceDiffers = indexes.sourceDiffers(generation);
        Map<EntityRef, Long> versions = new HashMap<>();
        for (List<EntityRef> part : perRequest(entities)) {
            get(generation, part, true).forEach((entity, stored) -> {
                if (!keys.belongsToAnother(entity, stored)) {
                    versions.put(entity, version(stored, sourceDiffers));
                }
            });
            deleted(part).forEach(versions::putIfAbsent);
        }
        return versions;
    }

    /** Returns the gate versions of the deletes that left no tombstone document. */
    Map<EntityRef, Long> deleted(List<EntityRef> entities) throws InterruptedException {
        Deletions deletions = indexes.deletions();
        return deletions == null ? Map.of() : deletions.versions(entities);
    }

    private long version(StoredDocument stored, boolean sourceDiffers) {
        Stamp stamp = stored.stamp();
        if (stamp != null) {
            return stored.isIntact(stamp, sourceDiffers) ? stamp.gateVersion() : 0;
        }
        if (keys.isCustom()) {
            return 0;
        }
        // Earlier releases wrote no stamp, but always the other metadata.
        JsonObject content = stored.content();
        return sourceDiffers || (content != null && content.containsKey(DocumentEncoder.METADATA))
                ? stored.version()
                : 0;
    }

    /** Returns the documents that exist, either whole or with only the sink's fields. */
    Map<EntityRef, StoredDocument> get(int generation, List<EntityRef> entities, boolean whole)
            throws InterruptedException {
        List<DocumentAddress> addresses = entities.stream().map(keys::locate).toList();
        Map<DocumentAddress, StoredDocument> stored = getAt(generation, addresses, whole);
        Map<EntityRef, StoredDocument> found = new HashMap<>();
        for (int i = 0; i < entities.size(); i++) {
            StoredDocument document = stored.get(addresses.get(i));
            if (document != null) {
                found.put(entities.get(i), document);
            }
        }
        return found;
    }

    Map<DocumentAddress, StoredDocument> getAt(int generation, List<DocumentAddress> addresses, boolean whole)
            throws InterruptedException {
        if (whole) {
            return getWhole(generation, addresses, ExcludedVectors.NONE);
        }
        Map<String, String> query = Map.of("stored_fields", Stamp.PATH, "_source", DocumentEncoder.METADATA);
        return request(api, indexes.index(generation), query, addresses, keys.sink() == null);
    }

    Map<DocumentAddress, StoredDocument> getWhole(
            int generation, List<DocumentAddress> addresses, ExcludedVectors vectors) throws InterruptedException {
        Map<String, String> query = new HashMap<>(vectors.parameters());
        query.putAll(Map.of("stored_fields", Stamp.PATH, "_source", "true"));
        return fetch(api, indexes.index(generation), query, addresses, keys.sink() == null);
    }

    /** Reads whole documents in several requests. If the index may be missing, it then counts as empty. */
    static Map<DocumentAddress, StoredDocument> fetch(
            RestApi api, String index, Map<String, String> query, List<DocumentAddress> addresses, boolean mayBeMissing)
            throws InterruptedException {
        Map<DocumentAddress, StoredDocument> found = new HashMap<>();
        for (List<DocumentAddress> part : perRequest(addresses)) {
            found.putAll(request(api, index, query, part, mayBeMissing));
        }
        return found;
    }

    private static <T> List<List<T>> perRequest(List<T> all) {
        return all.stream().gather(Gatherers.windowFixed(DOCUMENTS_PER_REQUEST)).toList();
    }

    private static Map<DocumentAddress, StoredDocument> request(
            RestApi api, String index, Map<String, String> query, List<DocumentAddress> addresses, boolean mayBeMissing)
            throws InterruptedException {
        JsonArrayBuilder targets = JSON.createArrayBuilder();
        addresses.forEach(address -> targets.add(address.toJson()));
        List<JsonObject> documents = api.multiGet(index, query, objectOf("docs", targets.build()), mayBeMissing);
        Map<DocumentAddress, StoredDocument> found = new HashMap<>();
        for (int i = 0; i < addresses.size(); i++) {
            JsonObject document = documents.get(i);
            if (document.getBoolean("found", false)) {
                found.put(addresses.get(i), new StoredDocument(document));
            }
        }
        return found;
    }
}
