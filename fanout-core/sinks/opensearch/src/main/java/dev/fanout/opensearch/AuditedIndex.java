// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.DocumentEncoder.METADATA;
import static dev.fanout.opensearch.RestApi.JSON;
import static dev.fanout.opensearch.RestApi.object;
import static dev.fanout.opensearch.RestApi.objectOf;

import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import jakarta.json.JsonArray;
import jakarta.json.JsonObject;
import jakarta.json.JsonObjectBuilder;
import jakarta.json.JsonValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One generation of a sink, as an audit sees it. Documents are read in real time; only the listing searches.
 *
 * <p>An entry's content is its {@code _source} without the field {@code fanout}. That field stays if it does not name the
 * entity, because searches filter by it. A document of another entity or sink counts as absent.
 */
final class AuditedIndex implements AuditedStore {

    private static final List<String> ENTITY_FIELDS = List.of("tenant", "type", "id");
    private static final List<String> ENTITY_PATHS =
            ENTITY_FIELDS.stream().map(field -> METADATA + "." + field).toList();
    private static final String DELETED_PATH = METADATA + ".deleted";
    private static final JsonObject WITHOUT_SINK = IndexDefinition.parse("query", """
            {"bool": {"must_not": {"exists": {"field": "fanout.sink"}}}}""");

    private final RestApi api;
    private final Indexes indexes;
    private final int generation;
    private final String index;
    private final DocumentEncoder encoder;
    private final DocumentKeys keys;

    AuditedIndex(Indexes indexes, int generation, DocumentEncoder encoder) {
        this.api = indexes.api;
        this.indexes = indexes;
        this.generation = generation;
        this.index = indexes.index(generation);
        this.encoder = encoder;
        this.keys = encoder.keys();
    }

    /**
     * What is at a key.
     *
     * @param entity the entity whose place the key is; null for a foreign document or a second copy
     * @param stored the document that a GET of the address returns, whoever owns it
     * @param deletedVersion the gate version of the entity's last delete in an existing index, or 0
     */
    record Place(
            DocumentAddress address,
            @Nullable EntityRef entity,
            @Nullable StoredDocument stored,
            long deletedVersion) {}

    @Override
    public String key(EntityRef entity) {
        return keys.locate(entity).key();
    }

    @Override
    public @Nullable String content(Event event) {
        return encoder.content(event);
    }

    @Override
    public boolean isEquivalent(Entry entry, String expected) {
        return isExplained(entry, expected);
    }

    static boolean isExplained(Entry entry, String expected) {
        String revision = entry.revision();
        String content = entry.content();
        return revision != null
                && content != null
                && (SourceChanges.explains(revision, content, expected)
                        || ExcludedVectors.explains(revision, content, expected));
    }

    @Override
    public Audit.Page<Key> keys(@Nullable String position, int limit) throws InterruptedException {
        JsonObject description = describe();
        if (description.isEmpty()) {
            return new Audit.Page<>(List.of(), null);
        }
        if (position == null) {
            indexes.refresh(generation);
        }
        Audit.Page<JsonObject> page = new IndexScan(api, index, keys.own(Indexes.WITHOUT_TOMBSTONES), ENTITY_PATHS)
                .page(description, position, limit);
        List<Key> listed = new ArrayList<>();
        for (JsonObject hit : page.items()) {
            DocumentAddress address = DocumentAddress.of(hit);
            listed.add(new Key(address.key(), keys.entity(address, indexedMetadata(hit))));
        }
        return new Audit.Page<>(listed, page.next());
    }

    @Override
    public List<Entry> read(List<Key> wanted) throws InterruptedException {
        JsonObject description = describe();
        SourceChanges changes = SourceChanges.of(description);
        ExcludedVectors vectors = comparedVectors(description);
        return entries(places(wanted, vectors), changes, vectors);
    }

    @Override
    public List<String> limitations() throws InterruptedException {
        List<String> limitations = new ArrayList<>();
        if (SourceChanges.of(describe()).any()) {
            limitations.add(
                    "it does not see an edit that keeps a document's _version and stamp, because " + index
                            + " has an ingest pipeline or a filtered, synthetic or derived _source (build the whole document in the mapper instead)");
        }
        long unowned = keys.sink() == null ? 0 : countUnowned();
        if (unowned > 0) {
            limitations.add("it does not see whether the documents that no sink has written are excess, and " + index
                    + " has " + unowned
                    + " (search for those without the field fanout.sink, and delete the obsolete ones)");
        }
        return limitations;
    }

    private long countUnowned() throws InterruptedException {
        return api.send("POST", "/" + index + "/_count", objectOf("query", WITHOUT_SINK))
                .require("count the documents of " + index)
                .getJsonNumber("count")
                .longValue();
    }

    @Override
    public boolean canRepair() {
        return true;
    }

    @Override
    public boolean repair(Repair repair) throws InterruptedException {
        JsonObject description = describe();
        SourceChanges changes = SourceChanges.of(description);
        ExcludedVectors vectors = comparedVectors(description);
        Place place = places(List.of(repair.key()), vectors).getFirst();
        List<Entry> entries = entries(List.of(place), changes, vectors);
        String revision = entries.isEmpty() ? null : entries.getFirst().revision();
        StoredDocument stored = place.stored();
        return Objects.equals(revision, repair.found().revision())
                && (stored == null || isOwn(place, stored))
                && new DocumentRepair(indexes, generation, encoder).write(place, repair);
    }

    /** Returns nothing if the sink's own index is missing. */
    private JsonObject describe() throws InterruptedException {
        if (indexes.deletions() != null) {
            indexes.check(generation);
            return indexes.describe(generation);
        }
        JsonObject description = indexes.describe(generation);
        indexes.refuseForeign(generation, description);
        return description;
    }

    /** If the index changes documents in other ways too, the stamp's checksum covers the vectors. */
    private ExcludedVectors comparedVectors(JsonObject description) throws InterruptedException {
        return SourceChanges.of(description).any()
                ? ExcludedVectors.NONE
                : ExcludedVectors.read(api, index, description);
    }

    private List<Place> places(List<Key> wanted, ExcludedVectors vectors) throws InterruptedException {
        List<DocumentAddress> addresses =
                wanted.stream().map(key -> DocumentAddress.parse(key.id())).toList();
        Map<DocumentAddress, EntityRef> entities = new HashMap<>();
        for (int i = 0; i < wanted.size(); i++) {
            EntityRef entity = wanted.get(i).entity();
            if (entity != null && keys.locate(entity).equals(addresses.get(i))) {
                entities.put(addresses.get(i), entity);
            }
        }
        Map<DocumentAddress, StoredDocument> stored = indexes.documents().getWhole(generation, addresses, vectors);
        Map<EntityRef, Long> deleted = indexes.documents().deleted(List.copyOf(entities.values()));
        List<Place> places = new ArrayList<>();
        for (DocumentAddress address : addresses) {
            EntityRef entity = entities.get(address);
            places.add(new Place(
                    address, entity, stored.get(address), entity == null ? 0 : deleted.getOrDefault(entity, 0L)));
        }
        return places;
    }

    private List<Entry> entries(List<Place> places, SourceChanges changes, ExcludedVectors vectors)
            throws InterruptedException {
        Map<String, JsonObject> indexed = changes.isFiltered() && !keys.isCustom() ? searchUnstamped(places) : Map.of();
        List<Entry> entries = new ArrayList<>();
        for (Place place : places) {
            StoredDocument stored = place.stored();
            String deleted = place.deletedVersion() == 0 ? "" : " deleted=" + place.deletedVersion();
            if (stored != null && place.address().holds(stored) && isOwn(place, stored)) {
                String revision = stored.primaryTerm() + ":" + stored.sequenceNumber() + deleted + vectors.evidence();
                entries.add(entry(
                        place,
                        stored,
                        revision,
                        changes,
                        indexed.get(place.address().id())));
            } else if (!deleted.isEmpty()) {
                entries.add(new Entry(place.address().key(), null, deleted));
            }
        }
        return entries;
    }

    /** Returns whether the audit may judge, replace or delete a document. */
    private boolean isOwn(Place place, StoredDocument stored) {
        JsonObject metadata = Objects.requireNonNullElse(stored.metadata(), JsonValue.EMPTY_JSON_OBJECT);
        String sink = metadata.getString(DocumentKeys.SINK, null);
        EntityRef entity = place.entity();
        if (entity != null) {
            return (sink == null || sink.equals(keys.sink())) && !keys.belongsToAnother(entity, stored);
        }
        // A delivery may have put an entity's document where the listing saw a foreign one.
        EntityRef named = keys.entity(place.address(), metadata);
        return Objects.equals(sink, keys.sink())
                && place.address().holds(stored)
                && (named == null || !keys.locate(named).equals(place.address()));
    }

    private Entry entry(
            Place place, StoredDocument stored, String revision, SourceChanges changes, @Nullable JsonObject indexed) {
        String key = place.address().key();
        EntityRef entity = place.entity();
        Stamp stamp = stored.stamp();
        JsonObject metadata = indexed != null ? indexed : stored.metadata();
        boolean isStamped = changes.isFiltered() && stamp != null && entity != null;
        if ((metadata != null && metadata.getBoolean("deleted", false))
                || (stamp != null
                        && entity != null
                        && changes.isFiltered()
                        && stamp.checksum() == encoder.metadataChecksum(entity, true))) {
            return new Entry(key, null, revision);
        }
        JsonObject source = object(stored.response(), "_source");
        JsonObjectBuilder content = JSON.createObjectBuilder(source).remove(METADATA);
        if (entity == null || (metadata == null && keys.sink() != null)) {
            return new Entry(key, content.build().toString(), revision);
        }
        JsonObject named = Objects.requireNonNullElse(metadata, JsonValue.EMPTY_JSON_OBJECT);
        if (!names(named, entity, isStamped)) {
            return new Entry(key, content.add(METADATA, named).build().toString(), revision);
        }
        String evidence = "";
        if (changes.any() && stamp != null && stamp.documentVersion() == stored.version()) {
            evidence = changes.evidence(stamp.checksum() - encoder.metadataChecksum(entity, false));
        } else if (changes.any() && stamp == null && !keys.isCustom()) {
            evidence = changes.evidence(null);
        }
        return new Entry(key, content.build().toString(), revision + evidence);
    }

    private static boolean names(JsonObject metadata, EntityRef entity, boolean mayBeFiltered) {
        List<String> parts = List.of(entity.tenant(), entity.type(), entity.id());
        for (int i = 0; i < parts.size(); i++) {
            if (!parts.get(i).equals(metadata.getString(ENTITY_FIELDS.get(i), mayBeFiltered ? parts.get(i) : ""))) {
                return false;
            }
        }
        return true;
    }

    /** Returns the indexed metadata by id. Without a stamp or {@code _source}, only that shows who wrote a document. */
    private Map<String, JsonObject> searchUnstamped(List<Place> places) throws InterruptedException {
        List<String> ids = new ArrayList<>();
        for (Place place : places) {
            StoredDocument stored = place.stored();
            if (place.entity() != null && stored != null && stored.stamp() == null) {
                ids.add(place.address().id());
            }
        }
        Map<String, JsonObject> indexed = new HashMap<>();
        if (ids.isEmpty()) {
            return indexed;
        }
        JsonObject search = JSON.createObjectBuilder(
                        Map.of("size", 2 * ids.size(), "_source", false, "query", Map.of("ids", Map.of("values", ids))))
                .add("docvalue_fields", JSON.createArrayBuilder(ENTITY_PATHS).add(DELETED_PATH))
                .build();
        for (JsonObject hit : api.hits(index, search)) {
            if (!hit.containsKey("_routing")) {
                indexed.put(hit.getString("_id"), indexedMetadata(hit));
            }
        }
        return indexed;
    }

    private static JsonObject indexedMetadata(JsonObject hit) {
        JsonObjectBuilder metadata = JSON.createObjectBuilder();
        object(hit, "fields").forEach((path, values) -> {
            if (path.startsWith(METADATA + ".") && values instanceof JsonArray array && array.size() == 1) {
                metadata.add(path.substring(METADATA.length() + 1), array.getFirst());
            }
        });
        return metadata.build();
    }
}
