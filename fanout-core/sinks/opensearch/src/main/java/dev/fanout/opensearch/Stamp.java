// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import jakarta.json.JsonArray;
import jakarta.json.JsonNumber;
import jakarta.json.JsonObject;
import jakarta.json.JsonString;
import jakarta.json.JsonValue;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The value of {@code fanout.stamp}, which records what the sink wrote. A document's {@code _version} cannot do that,
 * because every other writer raises it too, and a reindex resets it.
 *
 * <p>The stamp is one string, so tools that read numbers as doubles keep it intact. Its format and the checksum are
 * stored data and must not change.
 *
 * @param gateVersion the gate version of the event
 * @param documentVersion the {@code _version} that the write produced
 * @param checksum the {@linkplain #checksum(JsonObject) checksum} of the document as it was sent
 */
record Stamp(long gateVersion, long documentVersion, long checksum) {

    static final String FIELD = "stamp";
    static final String PATH = DocumentEncoder.METADATA + "." + FIELD;

    /** Returns null unless the value is a stamp. */
    static @Nullable Stamp parse(@Nullable JsonValue value) {
        if (!(value instanceof JsonString text)) {
            return null;
        }
        String[] parts = text.getString().split(":", -1);
        try {
            return parts.length == 3
                    ? new Stamp(
                            Long.parseLong(parts[0]), Long.parseLong(parts[1]), Long.parseUnsignedLong(parts[2], 16))
                    : null;
        } catch (NumberFormatException malformed) {
            return null;
        }
    }

    String format() {
        return gateVersion + ":" + documentVersion + ":" + Long.toHexString(checksum);
    }

    /**
     * Sums a hash of each value and its path. The result ignores the order of fields and the notation of fractions,
     * which OpenSearch changes when it rewrites a document. The checksum of a document is the sum of the checksums of
     * its top-level fields. It detects accidents, not forgery.
     */
    static long checksum(JsonObject document) {
        return sum(0, document);
    }

    /** The position of a field. It computes the field's share of a checksum without building the document. */
    record Path(long seed) {

        static final Path ROOT = new Path(0);

        Path field(String name) {
            return new Path(hash(seed, name));
        }

        long checksum(JsonValue value) {
            return hash(seed, value);
        }

        long checksum(String value) {
            return hashString(seed, value);
        }
    }

    private static long sum(long path, JsonObject object) {
        long sum = 0;
        for (Map.Entry<String, JsonValue> field : object.entrySet()) {
            sum += hash(hash(path, field.getKey()), field.getValue());
        }
        return sum;
    }

    private static long hash(long path, JsonValue value) {
        return switch (value) {
            case JsonObject object -> hash(path, "{") + sum(path, object);
            case JsonArray array -> {
                long hash = hash(path, "[");
                for (JsonValue element : array) {
                    hash = mix(hash + hash(hash, element));
                }
                yield hash;
            }
            case JsonString text -> hashString(path, text.getString());
            case JsonNumber number
            when !number.isIntegral() -> mix(path + Double.doubleToLongBits(number.doubleValue()));
            default -> hash(path + 2, value.toString());
        };
    }

    private static long hashString(long path, String value) {
        return hash(path + 1, value);
    }

    /** FNV-1a over the characters. */
    private static long hash(long seed, String text) {
        long hash = mix(seed ^ 0xcbf29ce484222325L);
        for (int i = 0; i < text.length(); i++) {
            hash = (hash ^ text.charAt(i)) * 0x100000001b3L;
        }
        return mix(hash);
    }

    /** The finalizer of SplitMix64. */
    private static long mix(long value) {
        long mixed = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
        return mixed ^ (mixed >>> 31);
    }
}
