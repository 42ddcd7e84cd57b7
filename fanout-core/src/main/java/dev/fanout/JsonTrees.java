// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.internal.text.JsonText;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** Reads JSON into mutable maps and lists. A codec would read decimals as doubles, which lose digits. */
final class JsonTrees {

    private JsonTrees() {}

    static Map<String, Object> readObject(String json) {
        return JsonText.read(json, parser -> {
            if (!parser.isExpectedStartObjectToken()) {
                throw new CodecException("the payload is not a JSON object: use Upcaster.of or Upcaster.ofJson", null);
            }
            return object(parser);
        });
    }

    private static @Nullable Object value(JsonParser json) {
        return switch (json.currentToken()) {
            case START_OBJECT -> object(json);
            case START_ARRAY -> array(json);
            case VALUE_STRING -> json.getString();
            case VALUE_TRUE, VALUE_FALSE -> json.getBooleanValue();
            case VALUE_NULL -> null;
            default -> number(new BigDecimal(json.getString()));
        };
    }

    private static Map<String, Object> object(JsonParser json) {
        Map<String, Object> members = new LinkedHashMap<>();
        for (String name = json.nextName(); name != null; name = json.nextName()) {
            json.nextToken();
            members.put(name, value(json));
        }
        return members;
    }

    private static List<Object> array(JsonParser json) {
        List<Object> elements = new ArrayList<>();
        while (json.nextToken() != JsonToken.END_ARRAY) {
            elements.add(value(json));
        }
        return elements;
    }

    private static Number number(BigDecimal exact) {
        if (exact.scale() == 0 && exact.unscaledValue().bitLength() < Long.SIZE) {
            return exact.longValue();
        }
        return exact;
    }
}
