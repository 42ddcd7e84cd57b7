// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.EntityRef;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.exceptions.JedisDataException;

/**
 * Lets an {@link Audit} in shadow mode read keys that the application writes itself. It never writes, and needs only the
 * commands SCAN, GET and HGETALL.
 *
 * <p>The content of a string is its text. The content of a hash is a JSON object whose values are all strings. A key of
 * another type counts as absent.
 *
 * <p>Immutable and thread-safe. It does not close the client.
 */
public final class RedisKeys implements AuditedStore {

    private final Client client;
    private final String prefix;
    private final Function<? super EntityRef, String> key;
    private final Function<String, @Nullable EntityRef> entity;
    private final boolean allowsMissing;
    private final KeyScan scan;

    private RedisKeys(
            UnifiedJedis jedis,
            String prefix,
            Function<? super EntityRef, String> key,
            Function<String, @Nullable EntityRef> entity,
            boolean allowsMissing) {
        this.client = new Client(Objects.requireNonNull(jedis, "client"));
        this.prefix = Objects.requireNonNull(prefix, "prefix");
        this.key = Objects.requireNonNull(key, "key");
        this.entity = Objects.requireNonNull(entity, "entity");
        this.allowsMissing = allowsMissing;
        this.scan = new KeyScan(client, prefix, null);
    }

    /**
     * Reads keys that consist of a prefix and an entity's id, in the default tenant.
     *
     * @param client a pooled client for a single server, Sentinel or a cluster
     * @param prefix the literal start of the keys, such as {@code product:}. Every string or hash with it is an entry
     * @param entityType the entity type of the audit's source
     * @return the store
     * @throws IllegalArgumentException if the entity type is invalid
     */
    public static RedisKeys of(UnifiedJedis client, String prefix, String entityType) {
        String type = EntityRef.of(entityType, "1").type();
        return of(
                client,
                prefix,
                entity -> prefix + entity.id(),
                key -> EntityRef.of(type, key.substring(prefix.length())));
    }

    /**
     * Reads keys of any form, such as keys with a tenant, or keys that share their prefix with other data.
     *
     * @param client a pooled client for a single server, Sentinel or a cluster
     * @param prefix the literal start of all keys; may be empty
     * @param key returns an entity's whole key
     * @param entity returns the entity of a whole key that has the prefix. The audit ignores the key if this returns null
     *     or throws {@link IllegalArgumentException}
     * @return the store
     */
    public static RedisKeys of(
            UnifiedJedis client,
            String prefix,
            Function<? super EntityRef, String> key,
            Function<String, @Nullable EntityRef> entity) {
        return new RedisKeys(client, prefix, key, entity, false);
    }

    /**
     * Accepts absent keys, for a cache whose keys expire or are filled on demand. Redis keeps no trace of an expired key,
     * so a lost one is accepted too.
     *
     * @return a copy for which the audit reports only different and excess entries
     */
    public RedisKeys allowMissing() {
        return new RedisKeys(client.jedis, prefix, key, entity, true);
    }

    @Override
    public String key(EntityRef entity) {
        return Objects.requireNonNull(key.apply(entity), "the key function returned null");
    }

    @Override
    public boolean isExpired(Entry entry) {
        return allowsMissing;
    }

    @Override
    public Audit.Page<Key> keys(@Nullable String position, int limit) {
        Audit.Page<String> page = scan.page(position, limit);
        List<Key> keys = new ArrayList<>();
        for (String id : page.items()) {
            EntityRef owner = entityOf(entity, key, id);
            if (owner != null) {
                keys.add(new Key(id, owner));
            }
        }
        return new Audit.Page<>(keys, page.next());
    }

    @Override
    public List<Entry> read(List<Key> keys) throws InterruptedException {
        List<Entry> entries = new ArrayList<>();
        List<String> others = new ArrayList<>();
        List<Client.Reply<String>> strings = client.pipeline(keys, (pipeline, each) -> pipeline.get(each.id()));
        for (int i = 0; i < keys.size(); i++) {
            String id = keys.get(i).id();
            Client.Reply<String> reply = repeatIfFailed(strings.get(i), () -> client.jedis.get(id));
            if (!reply.succeeded()) {
                others.add(id);
            } else if (reply.value() != null) {
                entries.add(new Entry(id, reply.value()));
            }
        }
        List<Client.Reply<Map<String, String>>> hashes =
                client.pipeline(others, (pipeline, id) -> pipeline.hgetAll(id));
        for (int i = 0; i < others.size(); i++) {
            String id = others.get(i);
            Map<String, String> fields = repeatIfFailed(hashes.get(i), () -> client.jedis.hgetAll(id))
                    .value();
            if (fields != null && !fields.isEmpty()) {
                entries.add(new Entry(id, json(fields)));
            }
        }
        return entries;
    }

    /** Returns the entity of a key that any program may have written, unless one of the functions rejects it. */
    static @Nullable EntityRef entityOf(
            Function<String, @Nullable EntityRef> inverse, Function<? super EntityRef, String> function, String key) {
        try {
            EntityRef entity = inverse.apply(key);
            return entity == null || function.apply(entity) == null ? null : entity;
        } catch (IllegalArgumentException notAnEntity) {
            return null;
        }
    }

    /** Returns a failed reply only for a key of another type, and throws every other failure. */
    private static <R> Client.Reply<R> repeatIfFailed(Client.Reply<R> reply, Supplier<R> command) {
        RuntimeException first = reply.failure();
        if (first == null || Client.isWrongType(first)) {
            return reply;
        }
        try {
            return new Client.Reply<>(command.get(), null);
        } catch (JedisDataException failure) {
            if (Client.isWrongType(failure)) {
                return new Client.Reply<>(null, failure);
            }
            throw failure;
        }
    }

    /** Sorts the fields, so that an unchanged hash always has the same text. */
    private static String json(Map<String, String> fields) {
        StringJoiner json = new StringJoiner(",", "{", "}");
        fields.entrySet().stream()
                .sorted(Map.Entry.comparingByKey())
                .forEach(field -> json.add(quoted(field.getKey()) + ":" + quoted(field.getValue())));
        return json.toString();
    }

    private static String quoted(String text) {
        StringBuilder json = new StringBuilder("\"");
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c < ' ' || c == '"' || c == '\\') {
                json.append(String.format("\\u%04x", (int) c));
            } else {
                json.append(c);
            }
        }
        return json.append('"').toString();
    }
}
