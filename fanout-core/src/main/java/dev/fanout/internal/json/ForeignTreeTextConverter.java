// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import dev.fanout.Codec;
import dev.fanout.CodecException;
import java.util.Objects;

/** Converts between JSON text and the tree model of the Jackson version that the codec does not use. */
final class ForeignTreeTextConverter {

    static final String JACKSON2_NODE = "com.fasterxml.jackson.databind.JsonNode";
    static final String JACKSON3_NODE = "tools.jackson.databind.JsonNode";

    private ForeignTreeTextConverter() {}

    static String write(Object node) {
        try {
            String json = node.toString();
            // A MissingNode prints as empty text. Its own mapper writes null.
            return json.isEmpty() ? "null" : json;
        } catch (LinkageError e) {
            throw unusable(node.getClass(), e);
        }
    }

    static Object read(String json, Class<?> type) {
        try {
            return Objects.requireNonNull(
                    (Codecs.isSubclass(type, JACKSON2_NODE) ? Jackson2.CODEC : Jackson3.CODEC).decode(json, type));
        } catch (LinkageError e) {
            throw unusable(type, e);
        }
    }

    private static CodecException unusable(Class<?> type, LinkageError cause) {
        return new CodecException(
                type.getName() + " belongs to a Jackson version that cannot be loaded: use the JsonNode of the codec's"
                        + " Jackson version, or upgrade jackson-annotations",
                cause);
    }

    private static final class Jackson2 {
        static final Codec CODEC = new Jackson2Codec();
    }

    private static final class Jackson3 {
        static final Codec CODEC = new Jackson3Codec();
    }
}
