// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static dev.fanout.redis.Script.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import redis.clients.jedis.util.JedisClusterCRC16;

/**
 * Derives a sink's store id from marker keys, so that the id changes when a server loses acknowledged writes.
 *
 * <p>A marker holds a random token. A server that was emptied has lost it, and gets a new one. A marker also counts the
 * pipelines that were written. If a process finds a lower count than it has seen, the server has returned to an earlier
 * state, after a failover or a restart from a snapshot, and the token is replaced too.
 *
 * <p>A cluster has one marker per 64 slots. Markers move with their slots, so resharding does not change the id.
 */
final class StoreMarkers {

    /**
     * The arguments are a new token, the token and the count that the caller has seen, and the increment. The script
     * needs no command that the write script does not, so an existing account can run it. The field {@code checked}
     * is in each marker that the script creates. A stored marker without it shows {@link KeyOwners} that a database has
     * written without an owner.
     */
    private static final Script SCRIPT = new Script("""
            local key = KEYS[1]
            local token = redis.call('HGET', key, 'token')
            local count = tonumber(redis.call('HGET', key, 'count')) or 0
            if not token or (token == ARGV[2] and count < tonumber(ARGV[3])) then
              if not token then
                redis.call('HSET', key, 'checked', 1)
              end
              token = ARGV[1]
              redis.call('HSET', key, 'token', token)
            end
            if ARGV[4] ~= '0' then
              count = count + 1
              redis.call('HSET', key, 'count', count)
            end
            return {token, count}
            """);

    private static final int SLOTS = 16_384;
    private static final int CLUSTER_MARKERS = 256;
    private static final Seen NOTHING = new Seen("", 0);

    private final Client client;
    /** The keys, by slot range. */
    private final List<String> keys;

    private final Map<String, Seen> seen = new ConcurrentHashMap<>();
    private volatile boolean inUse;

    private record Seen(String token, long count) {}

    StoreMarkers(Client client, KeyLayout layout) {
        this.client = client;
        String[] found = new String[client.cluster() == null ? 1 : CLUSTER_MARKERS];
        for (int number = 0, missing = found.length; missing > 0; number++) {
            String key = layout.marker(number);
            int range = range(bytes(key), found.length);
            if (found[range] == null) {
                found[range] = key;
                missing--;
            }
        }
        this.keys = List.of(found);
    }

    List<String> keys() {
        return keys;
    }

    /**
     * Returns a digest of all tokens, and creates those that are missing. Does not remember the counts, which may include
     * unacknowledged writes.
     */
    String storeId() throws InterruptedException {
        inUse = true;
        List<Script.Call> calls = keys.stream().map(key -> call(key, 0)).toList();
        StringBuilder tokens = new StringBuilder();
        for (Object reply : client.runInterruptibly(calls)) {
            tokens.append(parse(Objects.requireNonNull(reply)).token());
        }
        return UUID.nameUUIDFromBytes(bytes(tokens.toString())).toString();
    }

    /** Returns the calls that count these writes. Returns none if no engine asks for the id, as in a Kafka consumer. */
    List<Script.Call> increments(List<Script.Call> writes) {
        IntStream ranges =
                inUse ? writes.stream().mapToInt(write -> range(write.key(), keys.size())) : IntStream.empty();
        return ranges.distinct().mapToObj(range -> call(keys.get(range), 1)).toList();
    }

    /** Remembers the counts of increments. MUST be called only for those whose writes are acknowledged. */
    void recordAll(List<Script.Call> increments, List<Client.Reply<Object>> replies) {
        for (int i = 0; i < increments.size(); i++) {
            Object reply = replies.get(i).value();
            if (reply != null) {
                seen.merge(new String(increments.get(i).key(), UTF_8), parse(reply), StoreMarkers::later);
            }
        }
    }

    private static Seen later(Seen known, Seen now) {
        return known.token().equals(now.token()) && known.count() > now.count() ? known : now;
    }

    private static Seen parse(Object reply) {
        List<?> parts = (List<?>) reply;
        return new Seen(new String((byte[]) parts.get(0), UTF_8), (Long) parts.get(1));
    }

    private Script.Call call(String key, int increment) {
        Seen known = seen.getOrDefault(key, NOTHING);
        return SCRIPT.call(
                bytes(key),
                bytes(UUID.randomUUID().toString()),
                bytes(known.token()),
                bytes(Long.toString(known.count())),
                bytes(Integer.toString(increment)));
    }

    private static int range(byte[] key, int ranges) {
        return ranges == 1 ? 0 : JedisClusterCRC16.getSlot(key) * ranges / SLOTS;
    }
}
