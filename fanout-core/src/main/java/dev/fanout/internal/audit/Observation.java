// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.AuditedStore;
import dev.fanout.AuditedStore.Entry;
import dev.fanout.Audits.Kind;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One comparison of an entry with its expected content.
 *
 * @param found the entry; without content and revision if the store has none
 * @param kind how it differs; null if it is right, or its expected content is unknown
 */
record Observation(
        AuditedStore.Key key,
        Entry found,
        Expected expected,
        @Nullable Kind kind,
        List<String> fields) {

    static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    boolean isRight() {
        return expected.known() && kind == null;
    }

    /** Returns whether the entry is wrong for another reason than a parked event. */
    boolean isSuspect() {
        return kind != null && !expected.isParked();
    }

    /** Returns a hash of both sides. It includes their versions, so a value that changes and changes back differs. */
    long digest() {
        long hash = (FNV_OFFSET ^ expected.entityVersion()) * FNV_PRIME;
        hash = (hash ^ expected.gate()) * FNV_PRIME;
        return add(add(add(hash, expected.content()), found.content()), found.revision());
    }

    /** Continues an FNV-1a hash with a text. */
    static long add(long start, @Nullable String text) {
        long hash = (start ^ (text == null ? -1 : text.length())) * FNV_PRIME;
        for (int i = 0; text != null && i < text.length(); i++) {
            hash = (hash ^ text.charAt(i)) * FNV_PRIME;
        }
        return hash;
    }
}
