// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toMap;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.internal.call.Acknowledgements;
import dev.fanout.opensearch.ConflictResolver.Decision;
import dev.fanout.opensearch.DocumentEncoder.InvalidDocumentException;
import dev.fanout.opensearch.RestApi.Call;
import dev.fanout.opensearch.RestApi.Reply;
import jakarta.json.JsonArray;
import jakarta.json.JsonValue;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes batches to one index.
 *
 * <p>A batch is cut into chunks of limited size, and a chunk is sent in rounds: round n holds the nth event of each
 * entity. OpenSearch continues a bulk request after a failed item, so two events of an entity in one request would let
 * the second overtake a refused first. Events of other entities may be written beyond the reported prefix; {@link
 * Acknowledgements} answers their redelivery.
 *
 * <p>After a version conflict or an ingest pipeline, the response does not show what the index holds. The writer then
 * reads those documents, and sends a conditional write in the next round where the {@link ConflictResolver} asks for it.
 *
 * <p>With {@linkplain DocumentKeys#isCustom() custom keys}, an external version could overwrite the document of another
 * entity. Each write then starts with that read, and succeeds only if the document is still as it was read.
 */
final class BulkWriter {

    private static final int MAX_CHUNK_EVENTS = 8_192;
    private static final int CHUNK_EVENTS_AFTER_FAILURE = 16;

    /** OpenSearch indexes a request with one thread per shard, so a large round goes as two concurrent requests. */
    private static final int SPLIT_FROM_EVENTS = 512;

    /** Limits the resends of one event within a batch. */
    private static final int MAX_ATTEMPTS = 5;

    /** Stands for the response to a write that has not been sent. */
    private static final Reply UNSENT = new Reply(0, JsonValue.EMPTY_JSON_OBJECT);

    private final DocumentKeys keys;
    private final RestApi api;
    private final Indexes indexes;
    private final int generation;
    private final DocumentEncoder encoder;
    private final BulkOutcomes outcomes;
    private final StoredDocuments documents;
    private final ConflictResolver conflicts;
    private final int maxBytes;
    private final LongSupplier nanoTime;

    /**
     * Drops after a failure and doubles with each successful chunk. Otherwise each of many refused documents would
     * encode the rest of its batch again. Partitions share this hint, and a lost update is harmless.
     */
    private volatile int chunkEvents = MAX_CHUNK_EVENTS;

    BulkWriter(
            Indexes indexes,
            int generation,
            DocumentEncoder encoder,
            ConflictResolver conflicts,
            int maxBytes,
            LongSupplier nanoTime) {
        this.api = indexes.api;
        this.indexes = indexes;
        this.generation = generation;
        this.encoder = encoder;
        this.keys = encoder.keys();
        this.outcomes = indexes.outcomes(generation);
        this.documents = indexes.documents();
        this.conflicts = conflicts;
        this.maxBytes = maxBytes;
        this.nanoTime = nanoTime;
    }

    /** An encoded event. Its outcome is null until it is known. */
    private static final class Write {
        final Event event;
        final boolean isRepair;
        byte[] lines = {};
        int attempts;

        @Nullable
        EncodedDocument document;

        /** The last response, if it needs a further request before the write has an outcome. */
        @Nullable
        Reply unresolved;

        @Nullable
        Outcome outcome;

        Write(Event event, boolean isRepair) {
            this.event = event;
            this.isRepair = isRepair;
        }

        boolean hasFailed() {
            return outcome != null && !outcome.acknowledged();
        }
    }

    /** Returns the outcomes of a prefix. Starts no further request once the request timeout has elapsed. */
    List<Outcome> write(List<Event> batch) throws InterruptedException {
        return Acknowledgements.sendUnacknowledged(this, batch, unsent -> write(unsent, false));
    }

    /** Writes an event even if the index holds its version already. */
    Outcome repair(Event event) throws InterruptedException {
        return write(List.of(event), true).getFirst();
    }

    private List<Outcome> write(List<Event> batch, boolean isRepair) throws InterruptedException {
        long deadline = nanoTime.getAsLong() + api.timeout().toNanos();
        List<Outcome> results = new ArrayList<>(batch.size());
        Write next = null;
        while (results.size() < batch.size()) {
            List<Write> chunk = new ArrayList<>();
            int limit = chunkEvents;
            long bytes = 0;
            for (int i = results.size(); i < batch.size() && chunk.size() < limit; i++) {
                next = next == null ? encode(batch.get(i), isRepair) : next;
                bytes += next.lines.length;
                if (!chunk.isEmpty() && (bytes > maxBytes || isPast(deadline))) {
                    break;
                }
                chunk.add(next);
                boolean failed = next.hasFailed();
                next = null;
                if (failed) {
                    break;
                }
            }
            sendInRounds(chunk, deadline);
            if (!collect(chunk, results) || isPast(deadline)) {
                break;
            }
            chunkEvents = Math.min(MAX_CHUNK_EVENTS, 2 * limit);
        }
        return results;
    }

    private Write encode(Event event, boolean isRepair) {
        Write write = new Write(event, isRepair);
        try {
            write.document = encoder.encode(event);
            write.lines = write.document.ifBelow(event.gateVersion());
            write.unresolved = keys.isCustom() ? UNSENT : null;
        } catch (InvalidDocumentException invalid) {
            write.outcome = Outcome.park(String.valueOf(invalid.getMessage()));
        } catch (RuntimeException failure) {
            write.outcome = Outcome.failed(failure);
        }
        return write;
    }

    /** Appends the outcomes, and returns whether the whole chunk was acknowledged. */
    private boolean collect(List<Write> chunk, List<Outcome> results) {
        boolean acknowledged = true;
        for (Write write : chunk) {
            Outcome outcome = write.outcome == null ? Outcome.retry(Duration.ZERO) : write.outcome;
            results.add(outcome);
            acknowledged &= outcome.acknowledged();
        }
        if (!acknowledged) {
            chunkEvents = CHUNK_EVENTS_AFTER_FAILURE;
        }
        return acknowledged;
    }

    private void sendInRounds(List<Write> chunk, long deadline) throws InterruptedException {
        List<Write> round = nextRound(chunk);
        while (!round.isEmpty()) {
            // A round with unread documents only reads.
            if (round.stream().allMatch(write -> write.unresolved == null)) {
                send(round, deadline);
            }
            if (!isPast(deadline)) {
                resolve(round.stream().filter(write -> write.unresolved != null).toList(), chunk);
            }
            round = isPast(deadline) ? List.of() : nextRound(chunk);
        }
    }

    /** Returns each entity's first unsent write that precedes every failure. */
    private static List<Write> nextRound(List<Write> chunk) {
        Set<EntityRef> entities = new HashSet<>();
        List<Write> round = new ArrayList<>();
        for (Write write : chunk) {
            if (write.hasFailed()) {
                break;
            }
            if (write.outcome == null && entities.add(write.event.entity())) {
                round.add(write);
            }
        }
        return round;
    }

    /** Sends at least the first write. The next round takes those that remain without an outcome. */
    private void send(List<Write> writes, long deadline) throws InterruptedException {
        if (writes.size() < SPLIT_FROM_EVENTS) {
            receive(writes, start(writes), deadline);
            return;
        }
        List<Write> head = writes.subList(0, writes.size() / 2);
        List<Write> tail = writes.subList(head.size(), writes.size());
        Call headCall = start(head);
        Call tailCall = start(tail);
        receive(head, headCall, deadline);
        receive(tail, tailCall, deadline);
    }

    private Call start(List<Write> writes) {
        return indexes.startBulk(generation, concatenate(writes));
    }

    private void receive(List<Write> writes, Call call, long deadline) throws InterruptedException {
        Write first = writes.getFirst();
        Reply reply;
        try {
            reply = api.await(call);
        } catch (OutageException outage) {
            first.outcome = Outcome.failed(outage);
            return;
        }
        int bytes = size(writes);
        List<Write> oversized = new ArrayList<>();
        if (BulkOutcomes.isTooLarge(reply, bytes)) {
            oversized.addAll(writes);
        } else if (reply.isOk()
                && reply.body().get("items") instanceof JsonArray items
                && items.size() == writes.size()) {
            for (int i = 0; i < writes.size(); i++) {
                Reply item = Reply.ofItem(items.getJsonObject(i));
                if (!BulkOutcomes.isTooLarge(item, bytes)) {
                    accept(writes.get(i), item, reply.body().containsKey("ingest_took"));
                } else {
                    oversized.add(writes.get(i));
                }
            }
        } else {
            first.outcome = outcomes.outage(reply);
        }
        if (!oversized.isEmpty() && writes.size() == 1) {
            first.outcome = outcomes.tooLarge(reply, bytes);
        } else if (!oversized.isEmpty() && !isPast(deadline)) {
            send(oversized.subList(0, Math.max(1, oversized.size() / 2)), deadline);
        }
    }

    private void accept(Write write, Reply item, boolean usedPipeline) {
        boolean mayResend = ++write.attempts < MAX_ATTEMPTS;
        boolean isExisting = indexes.deletions() != null;
        boolean mayFollowDelete = isExisting && item.status() == 201;
        if (BulkOutcomes.isDropped(item)) {
            write.outcome = outcomes.dropped();
        } else if (!isExisting && outcomes.isMisdirected(item)) {
            write.outcome = outcomes.misdirected(item);
        } else if (item.isOk() && !usedPipeline && !mayFollowDelete) {
            write.outcome = Outcome.applied();
        } else if (item.isConflict() && !mayResend) {
            write.outcome = outcomes.contended();
        } else if (item.isOk() || item.isConflict() || (mayResend && BulkOutcomes.isStampUnmapped(item))) {
            write.unresolved = item;
        } else if (!(mayResend && BulkOutcomes.isMappingRace(item))) {
            write.outcome = outcomes.refused(item, usedPipeline);
        }
    }

    /** Gives each write an outcome, or prepares it for the next round. */
    private void resolve(List<Write> writes, List<Write> chunk) throws InterruptedException {
        if (writes.isEmpty()) {
            return;
        }
        try {
            if (writes.stream().anyMatch(write -> BulkOutcomes.isStampUnmapped(requireNonNull(write.unresolved)))) {
                indexes.mapStamp(generation);
            }
            Deletions deletions = indexes.deletions();
            if (deletions != null) {
                deletions.record(writes.stream()
                        .filter(write -> requireNonNull(write.document).isTombstone())
                        .collect(toMap(write -> write.event.entity(), write -> write.event.gateVersion())));
            }
            List<EntityRef> entities =
                    writes.stream().map(write -> write.event.entity()).toList();
            Map<EntityRef, StoredDocument> stored = documents.get(generation, entities, writes.getFirst().isRepair);
            Map<EntityRef, Long> deleted = documents.deleted(entities);
            Map<EntityRef, List<Event>> events =
                    chunk.stream().map(write -> write.event).collect(groupingBy(Event::entity));
            for (Write write : writes) {
                EntityRef entity = write.event.entity();
                if (keys.isCustom()) {
                    resolveCustom(write, stored.get(entity), deleted.getOrDefault(entity, 0L));
                } else {
                    resolve(write, stored.get(entity), events.getOrDefault(entity, List.of()));
                }
            }
        } catch (OutageException outage) {
            writes.forEach(write -> write.outcome = Outcome.failed(outage));
        } finally {
            writes.forEach(write -> write.unresolved = null);
        }
    }

    private void resolve(Write write, @Nullable StoredDocument stored, List<Event> sameEntity) {
        Reply item = requireNonNull(write.unresolved);
        EncodedDocument document = requireNonNull(write.document);
        if (item.isOk()) {
            write.outcome = stored != null && stored.reflects(document) ? Outcome.applied() : outcomes.altered();
        } else if (item.isConflict() && stored == null) {
            // The document was deleted, and the index keeps its version for index.gc_deletes.
            long deleted = BulkOutcomes.currentVersion(item).orElse(0);
            write.lines = document.ifBelow(Math.max(document.gateVersion(), deleted + 1));
        } else if (item.isConflict() && stored != null) {
            Decision decision = write.isRepair
                    ? conflicts.decideRepair(write.event, stored)
                    : conflicts.decide(write.event, document, stored, sameEntity);
            switch (decision) {
                case APPLIED -> write.outcome = Outcome.applied();
                case OVERWRITE -> write.lines = document.replacing(stored);
                case RETRY -> write.outcome = Outcome.retry(Duration.ZERO);
            }
        }
    }

    private void resolveCustom(Write write, @Nullable StoredDocument stored, long deletedVersion) {
        EncodedDocument document = requireNonNull(write.document);
        Stamp stamp = stored == null ? null : stored.stamp();
        if (stored != null && keys.belongsToAnother(write.event.entity(), stored)) {
            write.outcome = write.event.deleted() ? Outcome.applied() : outcomes.idTaken();
        } else if (deletedVersion >= document.gateVersion()) {
            long highest = Math.max(deletedVersion, stamp == null ? 0 : stamp.gateVersion());
            if (highest > document.gateVersion() || !document.isTombstone()) {
                Fanout.versionConflict(write.event, highest);
            }
            if (stored == null || (stamp != null && stamp.gateVersion() > deletedVersion)) {
                write.outcome = Outcome.applied();
            } else {
                write.lines = document.deleting(stored);
            }
        } else if (requireNonNull(write.unresolved).status() == 201
                && stored != null
                && stored.needsNewStamp(document)) {
            write.lines = document.ifUnchanged(stored);
        } else if (requireNonNull(write.unresolved).isOk()) {
            write.outcome = stored != null && stored.reflects(document) ? Outcome.applied() : outcomes.altered();
        } else if (document.isTombstone() && indexes.deletions() != null) {
            write.outcome = Outcome.retry(Duration.ZERO); // a reset or a repair has just removed the delete's version
        } else if (stored == null) {
            write.lines = document.ifAbsent();
        } else if (stamp == null
                || Decision.OVERWRITE
                        == (write.isRepair
                                ? conflicts.decideRepair(write.event, stored)
                                : conflicts.decide(write.event, document, stored, List.of()))) {
            write.lines = document.ifUnchanged(stored);
        } else {
            write.outcome = Outcome.applied();
        }
    }

    private static int size(List<Write> writes) {
        return writes.stream().mapToInt(write -> write.lines.length).sum();
    }

    private static byte[] concatenate(List<Write> writes) {
        ByteBuffer body = ByteBuffer.allocate(size(writes));
        writes.forEach(write -> body.put(write.lines));
        return body.array();
    }

    private boolean isPast(long deadline) {
        return nanoTime.getAsLong() - deadline > 0;
    }
}
