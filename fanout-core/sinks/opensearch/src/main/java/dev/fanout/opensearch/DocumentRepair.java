// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.AuditedStore.Repair;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.opensearch.AuditedIndex.Place;
import dev.fanout.opensearch.DocumentEncoder.InvalidDocumentException;
import dev.fanout.opensearch.RestApi.Reply;
import jakarta.json.JsonObjectBuilder;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Writes an audit's repairs to one generation. Each write fails if a delivery has changed the document since its read. */
record DocumentRepair(Indexes indexes, int generation, DocumentEncoder encoder) {

    /** Returns false if the place has changed. */
    boolean write(Place place, Repair repair) throws InterruptedException {
        EntityRef entity = place.entity();
        String content = repair.content();
        if (entity == null) {
            return content == null && delete(place);
        }
        if (content == null && Event.versionOf(repair.gateVersion()) == 0) {
            return delete(place);
        }
        Deletions deletions = indexes.deletions();
        if (content == null && deletions != null) {
            deletions.record(Map.of(entity, repair.gateVersion()));
            return delete(place);
        }
        EncodedDocument document;
        try {
            document = encoder.encode(entity, repair.gateVersion(), content);
        } catch (InvalidDocumentException invalid) {
            throw new FanoutException(
                    "the expected value of " + entity
                            + " is not a JSON object, or has the reserved field 'fanout': correct the audit's source",
                    invalid);
        }
        return encoder.keys().isCustom() ? writeCustom(place, entity, document) : writeVersioned(place, document);
    }

    /** Deliveries compare external versions, so {@code _version} must not end below the gate version. */
    private boolean writeVersioned(Place place, EncodedDocument document) throws InterruptedException {
        StoredDocument stored = place.stored();
        if (stored != null && stored.version() >= document.gateVersion()) {
            return succeeded(send(document.ifUnchanged(stored)));
        }
        Reply reply = send(document.ifBelow(document.gateVersion()));
        if (stored == null && reply.isConflict() && get(place) == null) {
            // The index keeps a deleted document's version for index.gc_deletes.
            long deleted = BulkOutcomes.currentVersion(reply).orElse(0);
            reply = send(document.ifBelow(Math.max(document.gateVersion(), deleted + 1)));
        }
        return succeeded(reply);
    }

    private boolean writeCustom(Place place, EntityRef entity, EncodedDocument document) throws InterruptedException {
        StoredDocument stored = place.stored();
        if (stored != null) {
            return succeeded(send(document.ifUnchanged(stored)));
        }
        if (!succeeded(send(document.ifAbsent()))) {
            return false;
        }
        StoredDocument created = get(place);
        if (created == null || !created.isFrom(document)) {
            return true;
        }
        // A delete that ran after the audit's read found no document to remove.
        if (indexes.documents().deleted(List.of(entity)).getOrDefault(entity, 0L) > place.deletedVersion()) {
            succeeded(send(document.deleting(created)));
            return false;
        }
        if (created.needsNewStamp(document)) {
            succeeded(send(document.ifUnchanged(created)));
        }
        return true;
    }

    private boolean delete(Place place) throws InterruptedException {
        StoredDocument stored = place.stored();
        if (stored == null) {
            return true;
        }
        EntityRef entity = place.entity();
        IndexIdentity identity = new IndexIdentity(indexes, generation);
        identity.exclude(entity == null ? place.address().id() : identity.sampleId(entity));
        JsonObjectBuilder target = place.address().ifUnchanged(stored);
        String line = RestApi.JSON.createObjectBuilder().add("delete", target).build() + "\n";
        return succeeded(send(line.getBytes(UTF_8)));
    }

    private @Nullable StoredDocument get(Place place) throws InterruptedException {
        return indexes.documents()
                .getAt(generation, List.of(place.address()), false)
                .get(place.address());
    }

    private Reply send(byte[] lines) throws InterruptedException {
        Reply reply = indexes.api.await(indexes.startBulk(generation, lines));
        Reply item =
                reply.isOk() ? Reply.ofItem(reply.body().getJsonArray("items").getJsonObject(0)) : reply;
        if (BulkOutcomes.isTooLarge(item, lines.length)) {
            throw new FanoutException(
                    "the document of " + lines.length + " bytes is too large for " + indexes.index(generation) + " ("
                            + item.summary() + "): shorten it, or raise the cluster's limit");
        }
        return item;
    }

    /** Returns false after a conflict, and throws if the index refuses the write. */
    private boolean succeeded(Reply item) {
        if (item.isConflict() || (item.isOk() && !BulkOutcomes.isDropped(item))) {
            return item.isOk();
        }
        if (!item.isOk()
                && indexes.outcomes(generation).refused(item, false)
                        instanceof Outcome.Failed(OutageException outage)) {
            throw outage;
        }
        throw new FanoutException(indexes.index(generation) + " refused or dropped the document (" + item.summary()
                + "): correct the expected value, the mapping or the ingest pipeline");
    }
}
