// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static dev.fanout.redis.Script.bytes;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.internal.call.Acknowledgements;
import dev.fanout.internal.ownership.StoreOwnership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Writes a batch as pipelined calls of one compare-and-set script, and turns the replies into outcomes.
 *
 * <p>A refused key parks its entity, and the other writes of its pipeline stand.
 *
 * <p>Any other call that fails is repeated alone with EVAL, which also loads the script after a restart or a
 * failover. Writes behind a failed one may already have run. That is harmless, because each write replaces the whole
 * value and the highest version wins.
 */
final class BatchWriter {

    /**
     * The arguments are the gate version, the expiry in milliseconds (0 for none) and the value, if there is one.
     * Versions are compared by length and then as text, because a Lua number is exact only up to 2^53. HDEL comes first
     * so that a server at its memory limit still accepts deletions. Returns the stored version if it is higher, or equal with
     * another value, and otherwise a number.
     *
     * <p>A reset leaves a hash with other fields, so an equal version replaces its value. A rebuild would otherwise keep
     * the old value.
     */
    static final String SCRIPT = OwnHashes.HAS_OTHER_FIELDS + """
            local key, version = KEYS[1], ARGV[1]
            local held = redis.call('HGET', key, 'version')
            if held and (#held > #version or (#held == #version and held >= version))
                and held:find('^[1-9]%d*$') then
              local conflict = held ~= version or redis.call('HGET', key, 'value') ~= (ARGV[3] or false)
              if not (conflict and held == version and hasOtherFields(key)) then
                return conflict and held or 0
              end
            end
            if ARGV[3] then
              redis.call('HSET', key, 'version', version, 'value', ARGV[3])
            else
              redis.call('HDEL', key, 'value')
              redis.call('HSET', key, 'version', version)
            end
            if ARGV[2] ~= '0' then
              redis.call('PEXPIRE', key, ARGV[2])
            elseif held then
              redis.call('PERSIST', key)
            end
            return 1
            """;

    /**
     * Also writes when the version is already stored. WAIT would otherwise succeed at once for a repeated event, although
     * no replica has its first write.
     */
    private static final String ALWAYS_WRITING =
            SCRIPT.replace("return conflict", "redis.call('HSET', key, 'version', held) return conflict");

    private static final byte[] NO_EXPIRY = bytes("0");

    /** Socket writes have no timeout, so a pipeline must fit the socket buffers in case the server stops reading. */
    private static final int PIPELINE_BYTES = 128 * 1024;

    private static final int COMMAND_OVERHEAD_BYTES = 100;

    /** A slow server must not make a call reach the engine's handler timeout, which counts against the event. */
    private static final long CALL_BUDGET_NANOS = Duration.ofSeconds(10).toNanos();

    private final Client client;
    private final KeyLayout layout;
    private final Function<Event, @Nullable String> value;
    private final byte[] tombstoneMillis;
    private final int maxValueBytes;
    private final StoreMarkers markers;
    private final StoreOwnership ownership;
    private final @Nullable ReplicaWait replicaWait;
    private final Script script;
    private final @Nullable PlainValues plain;

    BatchWriter(
            Client client,
            KeyLayout layout,
            Function<Event, @Nullable String> value,
            Duration tombstoneTtl,
            int maxValueBytes,
            StoreMarkers markers,
            StoreOwnership ownership,
            @Nullable ReplicaWait replicaWait,
            @Nullable PlainValues plain) {
        this.plain = plain;
        this.client = client;
        this.layout = layout;
        this.value = value;
        this.tombstoneMillis = bytes(Long.toString(tombstoneTtl.toMillis()));
        this.maxValueBytes = maxValueBytes;
        this.markers = markers;
        this.ownership = ownership;
        this.replicaWait = replicaWait;
        this.script = new Script(replicaWait == null ? SCRIPT : ALWAYS_WRITING);
    }

    /** Returns the outcomes up to and including the first unacknowledged one. */
    List<Outcome> write(List<Event> batch) {
        return Acknowledgements.sendUnacknowledged(this, batch, this::writePipelines);
    }

    private List<Outcome> writePipelines(List<Event> batch) {
        long deadline = System.nanoTime() + CALL_BUDGET_NANOS;
        List<Outcome> outcomes = new ArrayList<>(batch.size());
        while (outcomes.size() < batch.size()) {
            List<Script.Call> calls = new ArrayList<>();
            List<Event> events = batch.subList(outcomes.size(), batch.size());
            Outcome refusal = prepare(events, calls);
            Outcome failure = send(events, calls, outcomes, deadline);
            if (failure == null) {
                failure = refusal;
            }
            if (failure == null && outcomes.size() < batch.size() && isPast(deadline)) {
                failure = Outcome.retry(Duration.ZERO);
            }
            if (failure != null) {
                outcomes.add(failure);
                break;
            }
        }
        return outcomes;
    }

    /** Adds the script arguments for one pipeline. Returns the outcome of the next event if it cannot be sent. */
    private @Nullable Outcome prepare(List<Event> events, List<Script.Call> calls) {
        int size = 0;
        for (int i = 0; i < events.size() && size < PIPELINE_BYTES; i++) {
            Event event = events.get(i);
            try {
                String text = event.deleted() ? null : value.apply(event);
                byte[] content = text == null ? null : bytes(text);
                if (content != null && content.length > maxValueBytes) {
                    return Outcome.park("the value has " + content.length + " bytes, but maxValueBytes is "
                            + maxValueBytes + ": shorten the value or raise the limit, then requeue");
                }
                Script.Call call = call(event, content);
                size += COMMAND_OVERHEAD_BYTES + call.size();
                calls.add(call);
            } catch (RuntimeException failure) {
                return Outcome.failed(failure);
            }
        }
        return null;
    }

    private Script.Call call(Event event, byte @Nullable [] content) {
        // Only a tombstone's version expires: verify expects a version for every entity that exists.
        byte[] expiry = event.deleted() ? tombstoneMillis : NO_EXPIRY;
        if (plain != null) {
            return plain.write(event, expiry, content);
        }
        byte[] key = bytes(layout.key(event.entity()));
        byte[] version = bytes(Long.toString(event.gateVersion()));
        return content == null ? script.call(key, version, expiry) : script.call(key, version, expiry, content);
    }

    /** Adds an outcome for each answered call. If the batch must end, returns the outcome of the next event. */
    private @Nullable Outcome send(List<Event> events, List<Script.Call> calls, List<Outcome> outcomes, long deadline) {
        try {
            ownership.guard();
            return sendAndConfirm(events, calls, outcomes, deadline);
        } catch (OutageException unconfirmed) {
            return Outcome.failed(unconfirmed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return Outcome.failed(new OutageException("interrupted while waiting for Redis", interrupted));
        }
    }

    private @Nullable Outcome sendAndConfirm(
            List<Event> events, List<Script.Call> calls, List<Outcome> outcomes, long deadline)
            throws InterruptedException {
        List<Client.Reply<Object>> replies = pipeline(calls);
        if (allAnswered(replies)) {
            for (int i = 0; i < replies.size(); i++) {
                RuntimeException refusal = replies.get(i).failure();
                reportConflict(events.get(i), replies.get(i).value());
                outcomes.add(refusal == null ? Outcome.applied() : outcomeOf(refusal));
            }
            return firstFailure(replies) == null ? null : Outcome.retry(Duration.ZERO);
        }
        Outcome failure = null;
        int written = 0;
        for (; written < calls.size(); written++) {
            if (replies.get(written).succeeded()) {
                reportConflict(events.get(written), replies.get(written).value());
            } else {
                Outcome outcome = written > 0 && isPast(deadline)
                        ? Outcome.retry(Duration.ZERO)
                        : sendAlone(events.get(written), calls.get(written));
                if (!outcome.acknowledged()) {
                    failure = outcome;
                    break;
                }
            }
        }
        if (written > 0) {
            // Only a fully answered pipeline is counted, and confirmed by replicas.
            RuntimeException again = firstFailure(pipeline(calls.subList(0, written)));
            if (again != null && replicaWait != null) {
                throw new OutageException(describe(again), again);
            }
        }
        outcomes.addAll(Collections.nCopies(written, Outcome.applied()));
        return failure;
    }

    /** Sends the writes, counts them in the markers, and waits for replicas if so configured. */
    private List<Client.Reply<Object>> pipeline(List<Script.Call> writes) throws InterruptedException {
        List<Script.Call> increments = markers.increments(writes);
        List<Script.Call> all = new ArrayList<>(writes);
        all.addAll(increments);
        List<Client.Reply<Object>> replies = replicaWait == null
                ? client.pipeline(all, (pipeline, call) -> call.addTo(pipeline))
                : replicaWait.send(client, all, writes.size());
        List<Client.Reply<Object>> ofWrites = replies.subList(0, writes.size());
        if (allAnswered(ofWrites)) {
            markers.recordAll(increments, replies.subList(writes.size(), all.size()));
        }
        return ofWrites;
    }

    /** Returns whether each write either succeeded or was refused because of its key. */
    static boolean allAnswered(List<Client.Reply<Object>> replies) {
        return replies.stream().allMatch(reply -> {
            RuntimeException failure = reply.failure();
            return failure == null
                    || Client.isWrongType(failure)
                    || String.valueOf(failure.getMessage()).startsWith(PlainValues.KEY_TAKEN);
        });
    }

    private static @Nullable RuntimeException firstFailure(List<Client.Reply<Object>> replies) {
        for (Client.Reply<Object> reply : replies) {
            if (!reply.succeeded()) {
                return reply.failure();
            }
        }
        return null;
    }

    private static void reportConflict(Event event, @Nullable Object reply) {
        if (reply instanceof byte[]) {
            // The scripts return only digits, so parsing fails only beyond 64 bits.
            Fanout.versionConflict(
                    event, Objects.requireNonNullElse(RedisSink.parse(Script.text(reply)), Long.MAX_VALUE));
        }
    }

    private Outcome sendAlone(Event event, Script.Call call) {
        try {
            reportConflict(event, client.runAlone(call));
            return Outcome.applied();
        } catch (RuntimeException failure) {
            return outcomeOf(failure);
        }
    }

    private Outcome outcomeOf(RuntimeException failure) {
        String message = String.valueOf(failure.getMessage());
        if (message.startsWith(PlainValues.KEY_TAKEN)) {
            return Outcome.park("another entity has the same key in Redis (" + FanoutException.oneLine(message)
                    + "): make the key function return a different key for each entity, then rebuild the child");
        }
        if (plain != null && Client.isWrongType(failure)) {
            return Outcome.park(
                    "WRONGTYPE: the entity's key in Redis is not a string: delete that key or change the key function, then requeue");
        }
        if (Client.isWrongType(failure)) {
            return Outcome.park("WRONGTYPE: the entity's key in Redis is not a hash: delete that key, or give the"
                    + " sink a name that no other keys use, then requeue");
        }
        // All events run the same script, so any other error concerns the server, the network or the account.
        return Outcome.failed(new OutageException(describe(failure), failure));
    }

    static String describe(RuntimeException failure) {
        String message = String.valueOf(failure.getMessage());
        String remedy = switch (message.split(" ", 2)[0]) {
            case "OOM" -> "free memory or raise maxmemory";
            case "READONLY" -> "the sink reconnects; if this persists, give the client the master's address";
            case "NOAUTH", "WRONGPASS", "NOPERM" -> "check the client's credentials and permissions";
            case "MOVED", "ASK" -> "use a cluster client";
            default -> "delivery resumes when the server accepts writes";
        };
        return "cannot write to Redis (" + message + "): " + remedy;
    }

    private static boolean isPast(long deadline) {
        return System.nanoTime() - deadline > 0 || Thread.currentThread().isInterrupted();
    }
}
