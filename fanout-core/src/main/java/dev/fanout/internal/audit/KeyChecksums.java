// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.AuditedStore;
import dev.fanout.EntityRef;
import java.util.Arrays;

/**
 * Compares two sets of keys in constant memory: those whose entries a pass has compared, and those that the store lists.
 *
 * <p>Each key belongs to one of 65,536 buckets, which adds the 64-bit hashes of the compared keys and subtracts those of the listed
 * ones. A bucket whose sum is zero has no listed key that was not compared, so the source need not be asked about its keys. A
 * concurrent insert or delete, or a key that is counted twice, only causes lookups for its bucket.
 */
final class KeyChecksums {

    private static final int BUCKET_BITS = 16;

    private final long[] sums = new long[1 << BUCKET_BITS];

    void addCompared(AuditedStore.Key key) {
        long hash = hash(key);
        sums[bucket(hash)] += hash;
    }

    void addListed(AuditedStore.Key key) {
        long hash = hash(key);
        sums[bucket(hash)] -= hash;
    }

    /** Returns whether both sets are equal. */
    boolean isBalanced() {
        return Arrays.stream(sums).allMatch(sum -> sum == 0);
    }

    /** Returns whether the sets differ in a key's bucket. */
    boolean differsAt(AuditedStore.Key key) {
        return sums[bucket(hash(key))] != 0;
    }

    private static int bucket(long hash) {
        return (int) (hash >>> (Long.SIZE - BUCKET_BITS));
    }

    /** Ends with the finalizer of SplitMix64, because the FNV hashes of similar keys can have equal sums. */
    private static long hash(AuditedStore.Key key) {
        long hash = Observation.add(Observation.FNV_OFFSET, key.id());
        EntityRef entity = key.entity();
        if (entity != null) {
            hash = Observation.add(Observation.add(Observation.add(hash, entity.tenant()), entity.type()), entity.id());
        }
        hash = (hash ^ (hash >>> 30)) * 0xbf58476d1ce4e5b9L;
        hash = (hash ^ (hash >>> 27)) * 0x94d049bb133111ebL;
        return hash ^ (hash >>> 31);
    }
}
