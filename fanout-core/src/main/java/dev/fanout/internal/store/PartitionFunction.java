// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.EntityRef;
import java.nio.charset.StandardCharsets;

/**
 * Assigns entities to partitions. Uses only tenant, type and id, so an entity has one partition in each set.
 *
 * <p>The hash is part of the stored format and can never change. It is 64-bit FNV-1a (Fowler, Noll, Vo;
 * draft-eastlake-fnv) over the UTF-8 bytes of {@code tenant NUL type NUL id}, followed by the MurmurHash3 finalizer
 * (Appleby, {@code fmix64}) because the low bits of FNV-1a are weak. The partition is the unsigned remainder. A stream
 * that is partitioned by tenant hashes only the tenant, in the same way. {@code PartitionFunctionTest} has test
 * vectors.
 */
public final class PartitionFunction {

    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    private PartitionFunction() {}

    /** Returns an entity's partition in the stream's current partition set. */
    public static int partition(EntityRef entity, Layout.Stream stream) {
        return stream.partition(entity, stream.currentSet());
    }

    static long hash(String tenant) {
        return fmix64(fnv(FNV_OFFSET, tenant));
    }

    /** Returns an entity's 64-bit hash, which is the same in every process. */
    public static long hash(EntityRef entity) {
        long hash = FNV_OFFSET;
        hash = fnv(hash, entity.tenant());
        hash = fnv(hash, "\0");
        hash = fnv(hash, entity.type());
        hash = fnv(hash, "\0");
        hash = fnv(hash, entity.id());
        return fmix64(hash);
    }

    private static long fnv(long hash, String text) {
        long h = hash;
        for (byte b : text.getBytes(StandardCharsets.UTF_8)) {
            h = (h ^ (b & 0xff)) * FNV_PRIME;
        }
        return h;
    }

    private static long fmix64(long hash) {
        long h = hash;
        h ^= h >>> 33;
        h *= 0xff51afd7ed558ccdL;
        h ^= h >>> 33;
        h *= 0xc4ceb9fe1a85ec53L;
        h ^= h >>> 33;
        return h;
    }
}
