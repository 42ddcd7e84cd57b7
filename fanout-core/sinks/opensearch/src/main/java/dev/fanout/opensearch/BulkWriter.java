// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.opensearch.DocumentEncoder.InvalidDocumentException;
import dev.fanout.opensearch.RestApi.Call;
import dev.fanout.opensearch.RestApi.Reply;
import jakarta.json.JsonArray;
import jakarta.json.JsonObject;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Writes batches to one index.
 *
 * <p>A batch is cut into chunks of limited size, and a chunk is sent in rounds: round n holds the nth event of each
 * entity. OpenSearch continues a bulk request after a failed item, so two events of an entity in one request would let
 * the second overtake a refused first. Events of other entities may be written beyond the reported prefix; their
 * redelivery is a version conflict, which counts as applied.
 */
final class BulkWriter {

    private static final int MAX_CHUNK_EVENTS = 8_192;
    private static final int CHUNK_EVENTS_AFTER_FAILURE = 16;

    /** OpenSearch indexes a request with one thread per shard, so a large round goes as two concurrent requests. */
    private static final int SPLIT_FROM_EVENTS = 512;

    private final RestApi api;
    private final String alias;
    private final DocumentEncoder encoder;
    private final BulkOutcomes outcomes;
    private final int maxBytes;

    /**
     * Drops after a failure and doubles with each successful chunk. Otherwise each of many refused documents would
     * resend the rest of its batch. Partitions share this hint, and a lost update is harmless.
     */
    private volatile int chunkEvents = MAX_CHUNK_EVENTS;

    BulkWriter(RestApi api, String alias, DocumentEncoder encoder, BulkOutcomes outcomes, int maxBytes) {
        this.api = api;
        this.alias = alias;
        this.encoder = encoder;
        this.outcomes = outcomes;
        this.maxBytes = maxBytes;
    }

    /** An encoded event. Its outcome is null until it is known. */
    private static final class Write {
        final EntityRef entity;
        byte[] lines = {};

        @Nullable
        Outcome outcome;

        Write(EntityRef entity) {
            this.entity = entity;
        }

        boolean hasFailed() {
            return outcome != null && !outcome.acknowledged();
        }
    }

    /** Returns the outcomes of a prefix. Starts no further request once the request timeout has elapsed. */
    List<Outcome> write(List<Event> batch) throws InterruptedException {
        long deadline = System.nanoTime() + api.timeout().toNanos();
        List<Outcome> results = new ArrayList<>(batch.size());
        Write next = null;
        while (results.size() < batch.size()) {
            List<Write> chunk = new ArrayList<>();
            int limit = chunkEvents;
            long bytes = 0;
            for (int i = results.size(); i < batch.size() && chunk.size() < limit; i++) {
                next = next == null ? encode(batch.get(i)) : next;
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
        if (results.size() < batch.size() && results.get(results.size() - 1).acknowledged()) {
            // Time ran out. The engine would count a missing outcome as a failure of the next event.
            results.add(Outcome.retry(Duration.ZERO));
        }
        return results;
    }

    private Write encode(Event event) {
        Write write = new Write(event.entity());
        try {
            write.lines = encoder.encode(event);
        } catch (InvalidDocumentException invalid) {
            write.outcome = Outcome.park(String.valueOf(invalid.getMessage()));
        } catch (RuntimeException failure) {
            write.outcome = Outcome.failed(failure);
        }
        return write;
    }

    /** Appends outcomes up to the first failure, and returns whether the whole chunk was acknowledged. */
    private boolean collect(List<Write> chunk, List<Outcome> results) {
        for (Write write : chunk) {
            if (write.outcome == null) {
                return false;
            }
            results.add(write.outcome);
            if (write.hasFailed()) {
                chunkEvents = CHUNK_EVENTS_AFTER_FAILURE;
                return false;
            }
        }
        return true;
    }

    private void sendInRounds(List<Write> chunk, long deadline) throws InterruptedException {
        List<Write> round = nextRound(chunk);
        while (!round.isEmpty()) {
            send(round, deadline);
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
            if (write.outcome == null && entities.add(write.entity)) {
                round.add(write);
            }
        }
        return round;
    }

    /** Sets the outcome of at least the first write. The next round takes those that remain without one. */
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
        return api.startBulk(alias, concatenate(writes));
    }

    private void receive(List<Write> writes, Call call, long deadline) throws InterruptedException {
        Write first = writes.get(0);
        Reply reply;
        try {
            reply = api.await(call);
        } catch (OutageException outage) {
            first.outcome = Outcome.failed(outage);
            return;
        }
        if (reply.status() == 413 && writes.size() == 1) {
            first.outcome = outcomes.tooLarge(first.lines.length);
        } else if (reply.status() == 413 && !isPast(deadline)) {
            send(writes.subList(0, writes.size() / 2), deadline);
        } else if (reply.isOk()
                && reply.body().get("items") instanceof JsonArray items
                && items.size() == writes.size()) {
            for (int i = 0; i < writes.size(); i++) {
                JsonObject item = items.getJsonObject(i).getJsonObject("index");
                writes.get(i).outcome = outcomes.ofItem(new Reply(item.getInt("status"), item));
            }
        } else {
            first.outcome = outcomes.outage(reply);
        }
    }

    private static byte[] concatenate(List<Write> writes) {
        ByteBuffer body = ByteBuffer.allocate(
                writes.stream().mapToInt(write -> write.lines.length).sum());
        writes.forEach(write -> body.put(write.lines));
        return body.array();
    }

    private static boolean isPast(long deadline) {
        return System.nanoTime() - deadline > 0;
    }
}
