// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.Inventory;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.exceptions.JedisDataException;

/**
 * Keeps one value per entity in Redis or Valkey. Declare it with {@link dev.fanout.ChildSpec#selfGated}.
 *
 * <p>Each entity is a hash at {@link #key}. Its field {@code version} holds the {@link Event#gateVersion()}, and its
 * field {@code value} holds the value. A script writes both only if the version is higher than the stored one. A
 * tombstone removes the value, and the key then expires. With {@link Builder#key}, the value is a plain string at the
 * application's own key instead.
 *
 * <p>An event is acknowledged when the master has executed its write, or when {@linkplain Builder#waitForReplicas
 * replicas} have it too. Whether the write survives a crash depends on the server's persistence settings. If a server is
 * emptied or returns to an earlier state, the {@link #storeId()} changes and the child needs a rebuild. The sink is its
 * own {@link Inventory}, so {@link dev.fanout.Children#verify} can find single lost keys. It is also an {@link AuditedStore},
 * so {@link dev.fanout.ChildSpec#audit()} compares and repairs its values.
 *
 * <p>An oversized value, or a key that is not a hash or belongs to another entity, parks its entity. Every other error
 * from the server or the client is an outage and parks nothing.
 *
 * <p>The first database that uses the sink's name owns its keys, as a hash {@code name:marker{N}:owners} records. The child of
 * another database writes nothing, and shows the error {@code foreign_store}, unless both declare {@link Builder#shared}.
 *
 * <p>The sink is thread-safe. It does not close the client.
 *
 * <p>If one address leads to the current master, the sink closes the pool's idle connections after {@code READONLY}, and
 * the retry connects again. Verification scans the whole keyspace once per 250,000 entities. A database that was refused
 * does not claim an emptied store until its process restarts.
 *
 * <h2>Findings of an audit</h2>
 *
 * <ul>
 *   <li>A deleted or evicted key is {@code MISSING}. A value whose {@link Builder#ttl} has ended is no finding, and a
 *       repaired value gets a new one.
 *   <li>One of the sink's hashes is {@code EXCESS} if it has a {@code value} that it should not have. Other keys are
 *       not listed.
 *   <li>A string at the key of an earlier {@link Builder#key} function is {@code EXCESS}, unless another program has
 *       overwritten it.
 *   <li>The audit cannot see a string that another program creates among your own keys, and shows the advice
 *       {@code audit_partial}. With {@code ownsKeys("product:", key -> EntityRef.of("product", key.substring(8)))} that
 *       string is {@code EXCESS}, unless it should exist.
 *   <li>If an entity's key has another type, or belongs to another entity, the entity is {@code MISSING}, or no finding
 *       while it is parked. A repair leaves the key.
 * </ul>
 *
 * <h2>Limits in a cluster</h2>
 *
 * <ul>
 *   <li>Jedis 7 may not know a master that was just added. Give its cluster client a {@code topologyRefreshPeriod}.
 *   <li>A shard that owns no range of 128 adjacent slots may have no marker, by which the sink detects lost data.
 *   <li>Do not reshard during a rebuild's reset or a verification: {@code SCAN} can miss keys that move. After
 *       resharding or a restart of Redis, the running pass of an audit can miss excess keys, and the next one finds
 *       them.
 * </ul>
 */
public final class RedisSink implements Projection, Inventory, AuditedStore {

    private static final String VERSION = "version";
    private static final String VALUE = "value";
    private static final int LIST_WINDOW = 250_000;

    private final Client client;
    private final KeyLayout layout;
    private final BatchWriter writer;
    private final KeyLister lister;
    private final StoreMarkers markers;
    private final KeyOwners owners;
    private final OwnHashes hashes;
    private final PlainValues strings;
    private final boolean isPlain;
    private final Function<Event, @Nullable String> value;
    private final AuditedEntries audited;

    private RedisSink(Builder builder) {
        this.client = new Client(builder.jedis);
        this.layout = new KeyLayout(builder.name);
        this.markers = new StoreMarkers(client, layout);
        this.owners = new KeyOwners(client, markers, builder.name, builder.isShared);
        this.hashes = new OwnHashes(client, layout);
        this.isPlain = builder.key != null;
        this.strings = new PlainValues(
                client,
                layout,
                builder.key == null ? layout::key : builder.key,
                builder.ttl,
                builder.replicaWait != null);
        this.writer = new BatchWriter(
                client,
                layout,
                builder.value,
                builder.tombstoneTtl,
                builder.maxValueBytes,
                markers,
                owners.ownership(),
                builder.replicaWait,
                isPlain ? strings : null);
        this.lister = new KeyLister(client, layout, LIST_WINDOW, isPlain ? strings::entityKeys : hashes::written);
        this.value = builder.value;
        this.audited = isPlain
                ? new AuditedStrings(
                        client, layout, strings, builder.ownedKeys, builder.tombstoneTtl, builder.maxValueBytes)
                : new AuditedHashes(client, layout, builder.tombstoneTtl, builder.maxValueBytes);
    }

    /**
     * Starts building a sink. Building sends nothing to the server.
     *
     * @param client a pooled client for a single server, Sentinel or a cluster
     * @param name the prefix of the sink's keys, such as {@code assets} or {@code shop:assets}. Use it for one child
     *     only, because a rebuild deletes these keys
     * @return the builder
     * @throws IllegalArgumentException if the name is empty or is not valid Unicode
     */
    public static Builder builder(UnifiedJedis client, String name) {
        return new Builder(client, name);
    }

    /**
     * Reads an entity's value. This needs no running engine.
     *
     * @param entity the entity
     * @return the value; empty if the entity is unknown, is deleted or has no value
     * @throws redis.clients.jedis.exceptions.JedisException if the server cannot be read
     */
    public Optional<String> get(EntityRef entity) {
        return Optional.ofNullable(isPlain ? client.jedis.get(key(entity)) : client.jedis.hget(key(entity), VALUE));
    }

    /**
     * Returns an entity's key, {@code name:tenant:type:id}. Percent signs and braces are percent-encoded, as are colons
     * in the tenant, the type and the id.
     *
     * @param entity the entity
     * @return the key of the entity's hash, or the {@linkplain Builder#key custom key} of its string
     */
    @Override
    public String key(EntityRef entity) {
        Objects.requireNonNull(entity, "entity");
        return isPlain ? strings.key(entity) : layout.key(entity);
    }

    @Override
    public Outcome apply(Event event) {
        return writer.write(List.of(event)).getFirst();
    }

    @Override
    public List<Outcome> apply(List<Event> batch) {
        return writer.write(batch);
    }

    /**
     * Deletes this sink's hashes, and the strings that it has written, on all masters. Other keys stay.
     *
     * <p>A hash at {@code name:tenant:type:id} is the sink's if it has a decimal {@code version}, and no other field than
     * {@code value}. An account without the command HLEN cannot see other fields, so it removes these two from every
     * such hash with a decimal {@code version}.
     *
     * @throws InterruptedException if the thread is interrupted
     */
    @Override
    public void reset() throws InterruptedException {
        // First, because this write fails on a former master, whose keys may be out of date.
        client.pipelineOrRepeat(
                markers.keys(),
                (pipeline, key) -> pipeline.unlink(key),
                key -> client.onMaster(() -> client.jedis.unlink(key)));
        client.scanHashes(layout.pattern(), page -> {
            // Both forms, because the sink may have had other options before.
            hashes.removeWritten(page).stream()
                    .findFirst()
                    .ifPresent(key -> LoggerFactory.getLogger(RedisSink.class)
                            .warn(
                                    "the reset keeps hashes that have other fields beside version and value, such as {}. If the sink wrote"
                                            + " them, remove those two fields with HDEL and rebuild again",
                                    key.replaceAll("\\p{Cntrl}", "?")));
            strings.removeAll(page);
        });
    }

    /**
     * Returns an id that changes when a server is emptied, or loses writes that this sink has acknowledged. It is kept in
     * hashes named {@code name:marker{N}}, which this method creates: one on a single server, and 256 in a cluster.
     *
     * @throws InterruptedException if the thread is interrupted
     */
    @Override
    public Optional<String> storeId() throws InterruptedException {
        owners.ownership().guard();
        // Deletes no longer reach the keys of an earlier key function, so a change must ask for a rebuild.
        return Optional.of(
                markers.storeId() + (isPlain ? ":" + strings.fingerprint().hashCode() : ""));
    }

    @Override
    public Map<EntityRef, Long> held(Collection<EntityRef> entities) throws InterruptedException {
        List<EntityRef> ordered = List.copyOf(entities);
        if (isPlain) {
            return strings.held(ordered);
        }
        return versions(
                ordered,
                client.pipelineOrRepeat(
                        ordered, (pipeline, entity) -> pipeline.hget(key(entity), VERSION), this::readVersion));
    }

    /** Pairs each entity with the version that was read for it, if that is valid. */
    static Map<EntityRef, Long> versions(List<EntityRef> entities, List<@Nullable String> read) {
        Map<EntityRef, Long> versions = new HashMap<>();
        for (int i = 0; i < entities.size(); i++) {
            Long version = parse(read.get(i));
            if (version != null) {
                versions.put(entities.get(i), version);
            }
        }
        return versions;
    }

    @Override
    public List<EntityRef> list(@Nullable EntityRef after, int limit) throws InterruptedException {
        return lister.list(after, limit);
    }

    @Override
    public void reapply(Event event) {
        Outcome outcome = apply(event);
        if (outcome instanceof Outcome.Failed(RuntimeException cause)) {
            throw cause;
        }
        if (!outcome.acknowledged()) {
            throw new FanoutException("cannot repair " + event.entity() + ": "
                    + (outcome instanceof Outcome.Park(String why) ? why : outcome));
        }
    }

    @Override
    public void remove(EntityRef entity) {
        if (isPlain) {
            strings.remove(entity);
        } else {
            hashes.remove(key(entity));
        }
    }

    @Override
    public List<Entry> read(List<Key> keys) {
        return audited.read(keys);
    }

    @Override
    public Audit.Page<Key> keys(@Nullable String position, int limit) {
        return audited.keys(position, limit);
    }

    @Override
    public @Nullable String content(Event event) {
        String text = value.apply(event);
        // The encoding replaces half of a surrogate pair, as it does in a write.
        return text == null ? null : new String(text.getBytes(UTF_8), UTF_8);
    }

    @Override
    public boolean isExpired(Entry entry) {
        return AuditedStrings.isExpired(entry);
    }

    @Override
    public List<String> limitations() {
        return audited.limitations();
    }

    @Override
    public boolean canRepair() {
        return true;
    }

    @Override
    public boolean repair(Repair repair) {
        return audited.repair(repair);
    }

    private @Nullable String readVersion(EntityRef entity) {
        try {
            return client.jedis.hget(key(entity), VERSION);
        } catch (JedisDataException failure) {
            if (Client.isWrongType(failure)) {
                return null;
            }
            throw failure;
        }
    }

    /** Treats a damaged version as absent, as the script does, so that a repair overwrites it. */
    static @Nullable Long parse(@Nullable String version) {
        try {
            return version == null ? null : Long.valueOf(version);
        } catch (NumberFormatException damaged) {
            return null;
        }
    }

    /** Configures a {@link RedisSink}. */
    public static final class Builder {

        private static final int SERVER_MAX_VALUE_BYTES = 512 << 20;

        private final UnifiedJedis jedis;
        private final String name;
        private Function<Event, @Nullable String> value =
                event -> event.payload().json();
        private Duration tombstoneTtl = Duration.ofDays(1);
        private int maxValueBytes = 16 << 20;
        private @Nullable ReplicaWait replicaWait;
        private @Nullable Function<? super EntityRef, String> key;
        private AuditedStrings.@Nullable OwnedKeys ownedKeys;
        private Duration ttl = Duration.ZERO;
        private boolean isShared;

        private Builder(UnifiedJedis jedis, String name) {
            this.jedis = Objects.requireNonNull(jedis, "client");
            this.name = Objects.requireNonNull(name, "name");
            if (name.isEmpty() || !UTF_8.newEncoder().canEncode(name)) {
                throw new IllegalArgumentException(
                        "the sink's name is empty or is not valid Unicode: use a key prefix such as 'assets'");
            }
        }

        /**
         * Sets the function that computes an entity's whole value from an event. The default is the payload's JSON.
         *
         * <p>The function is not called for tombstones. If it returns null, the entity reads as absent until a later
         * event. If it throws, the event {@linkplain Outcome#failed fails}. It must be thread-safe, and may be called
         * more than once for an event. It gets no {@linkplain Event#withoutLocalHeaders() local header}.
         *
         * @param function the function
         * @return this builder
         */
        public Builder value(Function<Event, @Nullable String> function) {
            Objects.requireNonNull(function, "function");
            this.value = event -> function.apply(event.withoutLocalHeaders());
            return this;
        }

        /**
         * Stores each value as a plain string at the application's own key, so that any program can read it with {@code
         * GET}. The version stays in a separate hash under the sink's name.
         *
         * <p>An event replaces or deletes a string that its key already holds. A key of another type, or one that another
         * entity has, parks the entity. After a change of the function, rebuild the child.
         *
         * <p>A key may contain a closing brace only if it has a hash tag. Verification reports a string that another
         * program has changed or deleted as {@code STALE}, and each key of an earlier function as {@code EXCESS}, with the
         * entity type {@code _key}.
         *
         * @param function a thread-safe function that always returns the same key for an entity, of 1 to 512 characters. It
         *     gets no payload, because a tombstone has none
         * @return this builder
         */
        public Builder key(Function<? super EntityRef, String> function) {
            this.key = Objects.requireNonNull(function, "function");
            return this;
        }

        /**
         * Declares which strings belong to this sink, also if another program has written them. An {@link Audit} then reports
         * those that should not exist, and its repair deletes them. By default it lists only the keys that the sink has
         * written. This needs {@link #key}.
         *
         * @param prefix the literal start of the keys, such as {@code product:}
         * @param entity the inverse of the key function: returns the entity of a whole key that has the prefix. The audit
         *     ignores the key if this returns null or throws {@link IllegalArgumentException}
         * @return this builder
         */
        public Builder ownsKeys(String prefix, Function<String, @Nullable EntityRef> entity) {
            this.ownedKeys = new AuditedStrings.OwnedKeys(
                    Objects.requireNonNull(prefix, "prefix"), Objects.requireNonNull(entity, "entity"));
            return this;
        }

        /**
         * Lets each value expire after its last write. By default values stay. This needs {@link #key}. The entity's version
         * does not expire, so a repeated event does not restore the value, and verification accepts its absence.
         *
         * @param time the time, from 1 millisecond to 100 years
         * @return this builder
         * @throws IllegalArgumentException if the time is out of range
         */
        public Builder ttl(Duration time) {
            this.ttl = checkExpiry("ttl", Objects.requireNonNull(time, "time"));
            return this;
        }

        /**
         * Sets how long a deleted entity's version is kept. The default is one day. It must exceed the longest time for
         * which a node can pause during a write, or that write can restore the deleted value.
         *
         * @param ttl the time, from 1 millisecond to 100 years
         * @return this builder
         * @throws IllegalArgumentException if the time is out of range
         */
        public Builder tombstoneTtl(Duration ttl) {
            this.tombstoneTtl = checkExpiry("tombstoneTtl", Objects.requireNonNull(ttl, "ttl"));
            return this;
        }

        private static Duration checkExpiry(String option, Duration time) {
            if (time.compareTo(Duration.ofMillis(1)) < 0 || time.compareTo(Duration.ofDays(36_525)) > 0) {
                throw new IllegalArgumentException(option + " is " + time + ": use 1 millisecond to 100 years");
            }
            return time;
        }

        /**
         * Sets the size above which a value parks its entity. The default is 16 MiB. Keep it
         * within the server's {@code proto-max-bulk-len} and {@code client-query-buffer-limit}: above those, the server
         * closes the connection, which the sink treats as an outage.
         *
         * @param bytes the size in UTF-8, from 1 byte to 512 MiB
         * @return this builder
         * @throws IllegalArgumentException if the size is out of range
         */
        public Builder maxValueBytes(int bytes) {
            if (bytes < 1 || bytes > SERVER_MAX_VALUE_BYTES) {
                throw new IllegalArgumentException(
                        "maxValueBytes is " + bytes + ": use 1 to " + SERVER_MAX_VALUE_BYTES);
            }
            this.maxValueBytes = bytes;
            return this;
        }

        /**
         * Acknowledges a write only when replicas have received it, as {@code WAIT} reports. By default the sink does not
         * wait, and a failover can lose acknowledged writes. Too few confirmations are an outage: delivery is retried.
         *
         * @param replicas the number of replicas of each master that must confirm, 1 or more. A write survives every
         *     failover only if this includes all replicas that can be promoted
         * @param timeout how long one attempt waits, from 1 millisecond to 5 seconds. Keep it below the client's socket
         *     timeout, which is 2 seconds by default
         * @return this builder
         * @throws IllegalArgumentException if a value is out of range
         */
        public Builder waitForReplicas(int replicas, Duration timeout) {
            if (replicas < 1) {
                throw new IllegalArgumentException("waitForReplicas got " + replicas + " replicas: use 1 or more");
            }
            if (Objects.requireNonNull(timeout, "timeout").compareTo(Duration.ofMillis(1)) < 0
                    || timeout.compareTo(Duration.ofSeconds(5)) > 0) {
                throw new IllegalArgumentException(
                        "the timeout of waitForReplicas is " + timeout + ": use 1 millisecond to 5 seconds");
            }
            this.replicaWait = new ReplicaWait(replicas, timeout);
            return this;
        }

        /**
         * Declares that several databases write to the sink's keys, as shards or databases per tenant do. Each must declare it,
         * and write other entities. By default, the first database owns them, and any other writes nothing.
         *
         * @return this builder
         * @since 0.13.0
         */
        public Builder shared() {
            this.isShared = true;
            return this;
        }

        /**
         * Builds the sink.
         *
         * @return the sink
         * @throws IllegalStateException if {@link #ttl} or {@link #ownsKeys} is set without {@link #key}
         */
        public RedisSink build() {
            if (!ttl.isZero() && key == null) {
                throw new IllegalStateException(
                        "ttl(..) needs key(..), because the default hash would lose its version with its value: add a key function such as entity -> \"asset:\" + entity.id()");
            }
            if (ownedKeys != null && key == null) {
                throw new IllegalStateException(
                        "ownsKeys(..) needs key(..), because the sink already owns its default keys: add a key function, or remove ownsKeys(..)");
            }
            RedisSink sink = new RedisSink(this);
            sink.owners.registerFor(sink);
            return sink;
        }
    }
}
