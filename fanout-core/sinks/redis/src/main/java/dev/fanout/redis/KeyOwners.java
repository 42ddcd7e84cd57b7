// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static dev.fanout.redis.Script.bytes;

import dev.fanout.OutageException;
import dev.fanout.internal.ownership.ManagedStore;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Keeps the owners of a sink's keys in a hash. It is not one of the {@link StoreMarkers}, because a rebuild deletes those. It is in
 * the slot of the first, so that one script reads both, and a flush removes both.
 */
final class KeyOwners extends ManagedStore {

    /** Returns the owners, and whether a database may have written without being among them. */
    private static final Script READ = new Script(2, """
            local owners = redis.call('HGET', KEYS[1], 'owners')
            local used = redis.call('HGET', KEYS[2], 'token') and not redis.call('HGET', KEYS[2], 'checked')
            return {owners or '', used and 1 or 0}
            """);

    /** The arguments are the owners that the caller has read, and the new ones. */
    private static final Script REPLACE = new Script("""
            if (redis.call('HGET', KEYS[1], 'owners') or '') ~= ARGV[1] then
              return 0
            end
            redis.call('HSET', KEYS[1], 'owners', ARGV[2])
            return 1
            """);

    private final Client client;
    private final StoreMarkers markers;
    private final byte[] firstMarker;
    private final byte[] key;
    private volatile boolean isTest;

    KeyOwners(Client client, StoreMarkers markers, String name, boolean isShared) {
        super("the Redis keys of '" + name + "'", isShared);
        this.client = client;
        this.markers = markers;
        this.firstMarker = bytes(markers.keys().getFirst());
        this.key = bytes(markers.keys().getFirst() + ":owners");
    }

    @Override
    protected Marker readMarker(String database) {
        List<?> reply = (List<?>) run(READ.call(key, firstMarker));
        return new Marker(
                Objects.requireNonNull(Script.text(reply.get(0))), reply.get(1).equals(1L) ? Use.OTHER : Use.NONE);
    }

    @Override
    protected boolean writeMarker(Marker read, String owners, boolean replacesAll) {
        return run(REPLACE.call(key, bytes(read.owners()), bytes(owners))).equals(1L);
    }

    /** The rest of an id depends on the key function, which may have changed. */
    @Override
    protected boolean hasId(String storeId) throws InterruptedException {
        try {
            return storeId.startsWith(markers.storeId());
        } catch (JedisException failure) {
            throw outage(failure);
        }
    }

    private Object run(Script.Call call) {
        try {
            return Objects.requireNonNull(client.runAlone(call));
        } catch (JedisException failure) {
            throw outage(failure);
        }
    }

    private static OutageException outage(JedisException failure) {
        return new OutageException(BatchWriter.describe(failure), failure);
    }

    @Override
    protected boolean isTest() {
        return isTest;
    }

    @Override
    public Optional<String> beginTest() {
        isTest = true;
        return Optional.empty();
    }

    @Override
    public void beginTestIfUnused() {
        isTest = true;
    }

    @Override
    public void resetAfterTest() {
        ownership().forgetRefusals();
    }
}
