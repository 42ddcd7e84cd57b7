// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads JSON into mutable maps and lists. A codec would read decimals as doubles, which lose digits. */
final class JsonTrees {

    private JsonTrees() {}

    static Map<String, Object> readObject(String json) {
        JsonReader reader = new JsonReader(json);
        if (reader.peek() != '{') {
            throw new CodecException("the payload is not a JSON object: use Upcaster.of or Upcaster.ofJson", null);
        }
        return object(reader);
    }

    private static @Nullable Object value(JsonReader reader) {
        return switch (reader.peek()) {
            case '{' -> object(reader);
            case '[' -> array(reader);
            case '"' -> reader.string();
            default -> literal(reader.literal());
        };
    }

    private static Map<String, Object> object(JsonReader reader) {
        Map<String, Object> members = new LinkedHashMap<>();
        reader.expect('{');
        if (!reader.take('}')) {
            do {
                String name = reader.string();
                reader.expect(':');
                members.put(name, value(reader));
            } while (reader.take(','));
            reader.expect('}');
        }
        return members;
    }

    private static List<Object> array(JsonReader reader) {
        List<Object> elements = new ArrayList<>();
        reader.expect('[');
        if (!reader.take(']')) {
            do {
                elements.add(value(reader));
            } while (reader.take(','));
            reader.expect(']');
        }
        return elements;
    }

    private static @Nullable Object literal(String text) {
        return switch (text) {
            case "null" -> null;
            case "true" -> true;
            case "false" -> false;
            default -> number(new BigDecimal(text));
        };
    }

    private static Number number(BigDecimal exact) {
        if (exact.scale() == 0 && exact.unscaledValue().bitLength() < Long.SIZE) {
            return exact.longValue();
        }
        return exact;
    }
}
