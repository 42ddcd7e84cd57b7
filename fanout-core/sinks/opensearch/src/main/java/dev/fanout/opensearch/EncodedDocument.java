// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An event's document, which can be turned into the two lines of a bulk request under several conditions.
 *
 * @param address the members {@code _id} and {@code routing} of the action line
 * @param rest the document line from the field after the stamp
 */
@SuppressWarnings("ArrayRecordComponent") // Documents are never compared, and a copy would cost time.
record EncodedDocument(
        String address, @Nullable String routing, long gateVersion, boolean isTombstone, long checksum, byte[] rest) {

    /** Returns a write that succeeds if the stored {@code _version} is below the given one. */
    byte[] ifBelow(long version) {
        return lines("\"version_type\":\"external\",\"version\":" + version, version);
    }

    /** Returns a write that succeeds unless a newer event or another writer has changed the stored document. */
    byte[] replacing(StoredDocument stored) {
        // This form keeps _version equal to the gate version, so the entity's next event needs only one request.
        if (stored.version() <= gateVersion) {
            return lines("\"version_type\":\"external_gte\",\"version\":" + gateVersion, gateVersion);
        }
        return ifUnchanged(stored);
    }

    /** Returns a write that succeeds if there is no document. */
    byte[] ifAbsent() {
        return lines("\"op_type\":\"create\"", 1);
    }

    /** Returns a write that succeeds if the document is still the one that was read. */
    byte[] ifUnchanged(StoredDocument stored) {
        return lines(unchanged(stored), stored.version() + 1);
    }

    /** Returns a delete that succeeds if the document is still the one that was read. */
    byte[] deleting(StoredDocument stored) {
        return ("{\"delete\":{" + address + "," + unchanged(stored) + "}}\n").getBytes(UTF_8);
    }

    private static String unchanged(StoredDocument stored) {
        return "\"if_seq_no\":" + stored.sequenceNumber() + ",\"if_primary_term\":" + stored.primaryTerm();
    }

    private byte[] lines(String condition, long documentVersion) {
        // A default pipeline expects the user's fields. It could fail on a tombstone, drop it or add data to it.
        String pipeline = isTombstone ? ",\"pipeline\":\"_none\"" : "";
        String stamp = new Stamp(gateVersion, documentVersion, checksum).format();
        byte[] head = ("{\"index\":{" + address + "," + condition + pipeline + "}}\n{\"" + DocumentEncoder.METADATA
                        + "\":{\"" + Stamp.FIELD + "\":\"" + stamp + "\",")
                .getBytes(UTF_8);
        byte[] lines = Arrays.copyOf(head, head.length + rest.length);
        System.arraycopy(rest, 0, lines, head.length, rest.length);
        return lines;
    }
}
