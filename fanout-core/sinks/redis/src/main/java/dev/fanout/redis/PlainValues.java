// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static dev.fanout.redis.Script.bytes;
import static dev.fanout.redis.Script.text;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Stores values as plain strings at the application's keys.
 *
 * <p>Each string has a hash under the sink's name, in the same cluster slot. The hash holds the {@code version}, the
 * {@code entity} that owns the key, the {@code digest} of the value (empty if there is none) and the time at which the
 * value {@code expires}. Its name contains the string's key, so the sink finds its strings without scanning foreign keys,
 * also after the key function has changed.
 */
final class PlainValues {

    /** Starts the error of a write to a key that another entity owns. */
    static final String KEY_TAKEN = "KEYTAKEN";

    /** The entity type under which a string is listed if its entity now has another key. */
    private static final String STRAY = "_key";

    /** The keys are the hash and the string. The first argument is the entity. */
    static final String COMMON = """
            local state, key = KEYS[1], KEYS[2]
            local owner = redis.call('HGET', state, 'entity')
            local held = redis.call('HGET', state, 'version')
            local digest = redis.call('HGET', state, 'digest')
            local function now()
              local time = redis.call('TIME')
              return time[1] * 1000 + math.floor(time[2] / 1000)
            end
            local function intact(value)
              if type(value) == 'table' then return false end
              if value then return redis.sha1hex(value) == digest end
              local expires = tonumber(redis.call('HGET', state, 'expires')) or 0
              return digest == '' or (expires > 0 and expires <= now())
            end
            local function store(version, value, ttl, stateTtl)
              local expires = 0
              if not value then
                redis.call('UNLINK', key)
              elseif ttl == '0' then
                redis.call('SET', key, value)
              else
                -- A script's commands may use the time of its start, so allow for a second.
                expires = now() + ttl - 1000
                redis.call('SET', key, value, 'PX', ttl)
              end
              redis.call('HSET', state, 'entity', ARGV[1], 'version', version,
                'digest', value and redis.sha1hex(value) or '', 'expires', string.format('%.0f', expires))
              if stateTtl ~= '0' then
                redis.call('PEXPIRE', state, stateTtl)
              elseif held then
                redis.call('PERSIST', state)
              end
            end
            """;

    /**
     * The further arguments are the gate version, the expiry of the hash and of the string (0 for none), and the value, if
     * there is one. GET fails for a key of another type, before anything is written. The stored version is written again
     * only to remove a value, or to restore one that another program has changed. Replies like {@link BatchWriter#SCRIPT}.
     */
    private static final String WRITE = COMMON + """
            local version, value = ARGV[2], ARGV[5]
            if owner and owner ~= ARGV[1] then
              if value or ARGV[3] == '0' then return redis.error_reply('KEYTAKEN by ' .. owner) end
              return 1
            end
            local stored = redis.call('GET', key)
            if held and held:find('^[1-9]%d*$') and (#held > #version or (#held == #version and held > version)
                or (held == version and value and (digest == '' or intact(stored)))) then
              local conflict = held ~= version or digest ~= redis.sha1hex(value)
              return conflict and held or 0
            end
            store(version, value, ARGV[4], ARGV[3])
            return 1
            """;

    /** Returns the version, or 0 if another program has changed or deleted the string. */
    private static final Script HELD = new Script(2, COMMON + """
            if owner ~= ARGV[1] then return false end
            return intact(redis.pcall('GET', key)) and held or '0'
            """);

    /** An empty entity matches every owner. A string that another program has written stays. */
    private static final Script REMOVE = new Script(2, COMMON + """
            if ARGV[1] ~= '' and owner ~= ARGV[1] then return 0 end
            local value = redis.pcall('GET', key)
            if type(value) == 'string' and intact(value) then redis.call('UNLINK', key) end
            return redis.call('UNLINK', state)
            """);

    private static final Script OWNER = new Script("return redis.call('HGET', KEYS[1], 'entity')");

    private final Client client;
    private final KeyLayout layout;
    private final Function<? super EntityRef, String> function;
    final byte[] ttlMillis;
    private final Script write;

    PlainValues(
            Client client,
            KeyLayout layout,
            Function<? super EntityRef, String> function,
            Duration ttl,
            boolean alwaysWrites) {
        this.client = client;
        this.layout = layout;
        this.function = function;
        this.ttlMillis = bytes(Long.toString(ttl.toMillis()));
        this.write = new Script(
                2,
                alwaysWrites
                        ? WRITE.replace("return conflict", "redis.call('HSET', state, 'version', held) return conflict")
                        : WRITE);
    }

    /** Throws if the function throws, or returns a key that the sink cannot use. */
    String key(EntityRef entity) {
        String key = function.apply(entity);
        if (key == null || !isUsable(key)) {
            throw new FanoutException(
                    "the key function returned no usable key for " + entity
                            + ": return 1 to 512 characters, with '}' only after a hash tag such as {42}, and not one of the sink's own keys");
        }
        return key;
    }

    /** Returns a text that differs between most key functions. */
    String fingerprint() {
        try {
            return key(EntityRef.of("sample", "1"));
        } catch (RuntimeException unsuitableSample) {
            return ""; // The function may accept only the application's own entities.
        }
    }

    Script.Call write(Event event, byte[] stateMillis, byte @Nullable [] value) {
        String key = key(event.entity());
        List<byte[]> arguments = new ArrayList<>(List.of(
                bytes(stateKey(key)),
                bytes(key),
                bytes(layout.key(event.entity())),
                bytes(Long.toString(event.gateVersion())),
                stateMillis,
                ttlMillis));
        if (value != null) {
            arguments.add(value);
        }
        return write.call(arguments.toArray(byte[][]::new));
    }

    Map<EntityRef, Long> held(List<EntityRef> entities) {
        List<@Nullable Object> replies = client.run(entities.stream()
                .map(entity -> call(HELD, key(entity), layout.key(entity)))
                .toList());
        return RedisSink.versions(entities, replies.stream().map(Script::text).toList());
    }

    /** Translates scanned hashes to the layout's keys of their entities. */
    List<String> entityKeys(List<String> hashes) {
        List<String> keys = new ArrayList<>();
        owners(hashes)
                .forEach((key, entity) ->
                        keys.add(layout.key(key.equals(function.apply(entity)) ? entity : EntityRef.of(STRAY, key))));
        return keys;
    }

    /** Returns the string's key and its entity for each of the hashes that belongs to a string. */
    Map<String, EntityRef> owners(List<String> hashes) {
        List<String> states = states(hashes);
        List<@Nullable Object> replies = client.run(
                states.stream().map(state -> OWNER.call(bytes(state))).toList());
        Map<String, EntityRef> owners = new HashMap<>();
        for (int i = 0; i < states.size(); i++) {
            EntityRef entity = layout.entity(Objects.requireNonNullElse(text(replies.get(i)), ""));
            if (entity != null) {
                owners.put(stringKey(states.get(i)), entity);
            }
        }
        return owners;
    }

    void remove(EntityRef entity) {
        client.run(List.of(
                entity.type().equals(STRAY)
                        ? call(REMOVE, entity.id(), "")
                        : call(REMOVE, key(entity), layout.key(entity))));
    }

    /** Removes those of the scanned hashes that belong to strings, and their strings. */
    void removeAll(List<String> hashes) {
        client.run(owners(hashes).keySet().stream()
                .map(key -> call(REMOVE, key, ""))
                .toList());
    }

    private Script.Call call(Script script, String key, String owner) {
        return script.call(bytes(stateKey(key)), bytes(key), bytes(owner));
    }

    private List<String> states(List<String> hashes) {
        return hashes.stream()
                .filter(hash -> hash.startsWith(layout.versionPrefix()) && hash.contains("}"))
                .filter(hash ->
                        isUsable(stringKey(hash)) && stateKey(stringKey(hash)).equals(hash))
                .toList();
    }

    /** The part that selects the string's slot becomes the hash tag. A key that has its own tag follows in full. */
    String stateKey(String key) {
        String tag = hashTag(key);
        return layout.versionPrefix() + (tag == null ? key + "}" : tag + "}" + key);
    }

    private String stringKey(String state) {
        int end = state.indexOf('}', layout.versionPrefix().length());
        return end == state.length() - 1
                ? state.substring(layout.versionPrefix().length(), end)
                : state.substring(end + 1);
    }

    boolean isUsable(String key) {
        try {
            EntityRef.of(STRAY, key); // a listing must be able to name the key
        } catch (IllegalArgumentException invalid) {
            return false;
        }
        return !layout.isReserved(key) && (!key.contains("}") || hashTag(key) != null);
    }

    private static @Nullable String hashTag(String key) {
        int open = key.indexOf('{');
        int close = open < 0 ? -1 : key.indexOf('}', open);
        return close > open + 1 ? key.substring(open + 1, close) : null;
    }
}
