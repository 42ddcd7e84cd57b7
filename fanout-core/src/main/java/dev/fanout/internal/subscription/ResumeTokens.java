// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.subscription;

import dev.fanout.internal.store.Layout.PartitionSet;
import dev.fanout.internal.store.Log.Snapshot;
import dev.fanout.internal.topology.Filters;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Converts the positions of one stream, in one incarnation of one database, to and from tokens.
 *
 * <p>A token is unpadded base64url of: the format (1 byte), a hash of database, incarnation and stream (8), the latest
 * publication time (8), the set's index and each partition's position (variable-length integers), and a CRC-32 (4). It
 * is not signed: it names no tenant and grants nothing, and the work of a resume is bounded for every position.
 */
final class ResumeTokens {

    /** Stands for an unknown position. Resuming from it announces a gap. */
    static final String UNKNOWN = "0";

    /** The limit exceeds the length for 1,024 partitions. */
    private static final Pattern SYNTAX = Pattern.compile("[A-Za-z0-9_-]{1,16384}");

    private static final byte FORMAT = 1;
    private static final int MAX_VARINT_BYTES = 9;
    private static final int FIXED_BYTES = 1 + Long.BYTES + Long.BYTES + Integer.BYTES;

    private final long identity;

    ResumeTokens(Snapshot snapshot) {
        this.identity = Long.parseUnsignedLong(Filters.fingerprint(snapshot.origin() + "/" + snapshot.stream()), 16);
    }

    /** Replaces a client's text that cannot be a token, so that the result is short and safe in a header. */
    static String sanitize(String text) {
        return SYNTAX.matcher(text).matches() ? text : UNKNOWN;
    }

    String encode(StreamPosition position) {
        PartitionSet set = position.set();
        ByteBuffer bytes = ByteBuffer.allocate(FIXED_BYTES + MAX_VARINT_BYTES * (1 + set.size()));
        bytes.put(FORMAT).putLong(identity).putLong(position.latestBound());
        putVarint(bytes, set.index());
        for (int partition = set.first(); partition < set.end(); partition++) {
            putVarint(bytes, position.next(partition));
        }
        bytes.putInt(checksum(bytes));
        return Base64.getUrlEncoder().withoutPadding().encodeToString(Arrays.copyOf(bytes.array(), bytes.position()));
    }

    /** Returns null if the token is malformed or belongs elsewhere. */
    @Nullable
    StreamPosition decode(String token, Snapshot snapshot) {
        try {
            ByteBuffer bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(token));
            if (bytes.get() != FORMAT || bytes.getLong() != identity) {
                return null;
            }
            long bound = bytes.getLong();
            long index = getVarint(bytes);
            if (index >= snapshot.setSizes().size()) {
                return null;
            }
            PartitionSet set = snapshot.set((int) index);
            long[] next = new long[set.size()];
            Arrays.setAll(next, _ -> getVarint(bytes));
            long[] bounds = new long[set.size()];
            Arrays.fill(bounds, bound);
            int expected = checksum(bytes);
            return bytes.getInt() == expected && !bytes.hasRemaining() ? new StreamPosition(set, next, bounds) : null;
        } catch (IllegalArgumentException | BufferUnderflowException malformed) {
            return null;
        }
    }

    /** Returns the checksum of the bytes before the buffer's position. */
    private static int checksum(ByteBuffer bytes) {
        CRC32 crc = new CRC32();
        crc.update(bytes.slice(0, bytes.position()));
        return (int) crc.getValue();
    }

    private static void putVarint(ByteBuffer bytes, long value) {
        long rest = value;
        for (; rest >= 0x80; rest >>>= 7) {
            bytes.put((byte) (rest | 0x80));
        }
        bytes.put((byte) rest);
    }

    private static long getVarint(ByteBuffer bytes) {
        long value = 0;
        for (int i = 0; i < MAX_VARINT_BYTES; i++) {
            byte part = bytes.get();
            value |= (part & 0x7fL) << (7 * i);
            if (part >= 0) {
                return value;
            }
        }
        throw new IllegalArgumentException("the number exceeds 63 bits");
    }
}
