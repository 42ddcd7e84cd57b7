// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.Event;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.UnifiedJedis;

/**
 * Writes a batch as pipelined calls of one compare-and-set script, and turns the replies into outcomes.
 *
 * <p>A call that fails in the pipeline is repeated alone with EVAL, which also loads the script after a restart or a
 * failover. Writes behind a failed one may already have run. That is harmless, because each write replaces the whole
 * value and the highest version wins.
 */
final class BatchWriter {

    /**
     * The arguments are the gate version, the expiry in milliseconds (0 for none) and the value, if there is one.
     * Versions are compared by length and then as text, because a Lua number is exact only up to 2^53. HDEL comes first
     * so that a server at its memory limit still accepts deletions.
     */
    static final String SCRIPT = """
            local key, version = KEYS[1], ARGV[1]
            local held = redis.call('HGET', key, 'version')
            if held and (#held > #version or (#held == #version and held >= version))
                and held:find('^[1-9]%d*$') then
              return 0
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

    private static final byte[] SOURCE = bytes(SCRIPT);
    private static final byte[] SHA = sha1(SOURCE);
    private static final byte[] NO_EXPIRY = bytes("0");

    /** Socket writes have no timeout, so a pipeline must fit the socket buffers in case the server stops reading. */
    private static final int PIPELINE_BYTES = 128 * 1024;

    private static final int COMMAND_OVERHEAD_BYTES = 100;

    /** A slow server must not make a call reach the engine's handler timeout, which counts against the event. */
    private static final long CALL_BUDGET_NANOS = Duration.ofSeconds(10).toNanos();

    private final UnifiedJedis jedis;
    private final Client client;
    private final KeyLayout layout;
    private final Function<Event, @Nullable String> value;
    private final byte[] tombstoneMillis;
    private final int maxValueBytes;

    BatchWriter(
            UnifiedJedis jedis,
            Client client,
            KeyLayout layout,
            Function<Event, @Nullable String> value,
            Duration tombstoneTtl,
            int maxValueBytes) {
        this.jedis = jedis;
        this.client = client;
        this.layout = layout;
        this.value = value;
        this.tombstoneMillis = bytes(Long.toString(tombstoneTtl.toMillis()));
        this.maxValueBytes = maxValueBytes;
    }

    /** Returns the outcomes up to and including the first unacknowledged one. */
    List<Outcome> write(List<Event> batch) {
        long deadline = System.nanoTime() + CALL_BUDGET_NANOS;
        List<Outcome> outcomes = new ArrayList<>(batch.size());
        while (outcomes.size() < batch.size()) {
            List<byte[][]> calls = new ArrayList<>();
            Outcome refusal = prepare(batch.subList(outcomes.size(), batch.size()), calls);
            Outcome failure = send(calls, outcomes, deadline);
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
    private @Nullable Outcome prepare(List<Event> events, List<byte[][]> calls) {
        int size = 0;
        for (int i = 0; i < events.size() && size < PIPELINE_BYTES; i++) {
            Event event = events.get(i);
            String text;
            try {
                text = event.deleted() ? null : value.apply(event);
            } catch (RuntimeException failure) {
                return Outcome.failed(failure);
            }
            byte[] key = bytes(layout.key(event.entity()));
            byte[] version = bytes(Long.toString(event.gateVersion()));
            size += COMMAND_OVERHEAD_BYTES + key.length;
            if (text == null) {
                // Only a tombstone expires: verify expects a version for every entity that exists.
                calls.add(new byte[][] {key, version, event.deleted() ? tombstoneMillis : NO_EXPIRY});
                continue;
            }
            byte[] content = bytes(text);
            if (content.length > maxValueBytes) {
                return Outcome.park("the value has " + content.length + " bytes, but maxValueBytes is " + maxValueBytes
                        + ": shorten the value or raise the limit, then requeue");
            }
            size += content.length;
            calls.add(new byte[][] {key, version, NO_EXPIRY, content});
        }
        return null;
    }

    /** Adds an outcome for each acknowledged call. Returns the outcome of the first other call, if any. */
    private @Nullable Outcome send(List<byte[][]> calls, List<Outcome> outcomes, long deadline) {
        List<Client.Reply<Object>> replies;
        try {
            replies = client.pipeline(calls, (pipeline, call) -> pipeline.evalsha(SHA, 1, call));
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return Outcome.failed(new OutageException("interrupted while waiting for Redis", interrupted));
        }
        for (int i = 0; i < calls.size(); i++) {
            if (!replies.get(i).succeeded()) {
                Outcome outcome = i > 0 && isPast(deadline) ? Outcome.retry(Duration.ZERO) : sendAlone(calls.get(i));
                if (!outcome.acknowledged()) {
                    return outcome;
                }
            }
            outcomes.add(Outcome.applied());
        }
        return null;
    }

    private Outcome sendAlone(byte[][] call) {
        try {
            jedis.eval(SOURCE, 1, call);
            return Outcome.applied();
        } catch (RuntimeException failure) {
            if (Client.isWrongType(failure)) {
                return Outcome.park("WRONGTYPE: the entity's key in Redis is not a hash: delete that key, or give the"
                        + " sink a name that no other keys use, then requeue");
            }
            // All events run the same script, so any other error concerns the server, the network or the account.
            return Outcome.failed(new OutageException(describe(failure), failure));
        }
    }

    private static String describe(RuntimeException failure) {
        String message = String.valueOf(failure.getMessage());
        String remedy = switch (message.split(" ", 2)[0]) {
            case "OOM" -> "free memory or raise maxmemory";
            case "READONLY" -> "connect the client to the master";
            case "NOAUTH", "WRONGPASS", "NOPERM" -> "check the client's credentials and permissions";
            case "MOVED", "ASK" -> "use a cluster client";
            default -> "delivery resumes when the server accepts writes";
        };
        return "cannot write to Redis (" + message + "): " + remedy;
    }

    private static boolean isPast(long deadline) {
        return System.nanoTime() - deadline > 0 || Thread.currentThread().isInterrupted();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static byte[] sha1(byte[] source) {
        try {
            return bytes(
                    HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(source)));
        } catch (NoSuchAlgorithmException required) {
            throw new IllegalStateException("Redis identifies scripts by SHA-1, which this JVM lacks", required);
        }
    }
}
