// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import dev.fanout.internal.text.JsonText;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Rewrites a JSON document as Debezium's {@code table.expand.json.payload} does.
 *
 * <p>Debezium infers a schema from the values. A member that is null or an empty array has no type, so it is omitted.
 * The objects of one array share a schema, so each has every member for which any of them has a value. Numbers and
 * strings keep their text here, whereas Debezium rounds decimals to a double.
 */
final class ExpandedJson {

    private static final String NULL = "null";

    /** The members that have a type, for an object or for all objects in an array. */
    private record Schema(Map<String, Schema> members) {

        Schema() {
            this(new LinkedHashMap<>());
        }

        void add(Object value) {
            if (value instanceof List<?> array) {
                array.forEach(this::add);
            } else if (value instanceof Map<?, ?> object) {
                object.forEach((name, member) -> {
                    if (!member.equals(NULL) && !member.equals(List.of())) {
                        members.computeIfAbsent(name.toString(), key -> new Schema())
                                .add(member);
                    }
                });
            }
        }

        String write(@Nullable Object value) {
            if (value instanceof List<?> array) {
                StringJoiner out = new StringJoiner(",", "[", "]");
                array.forEach(element -> out.add(write(element)));
                return out.toString();
            } else if (value instanceof Map<?, ?> object) {
                StringJoiner out = new StringJoiner(",", "{", "}");
                members.forEach((name, schema) -> out.add(name + ":" + schema.write(object.get(name))));
                return out.toString();
            }
            return String.valueOf(value);
        }
    }

    private ExpandedJson() {}

    /** The text must be valid JSON, as every stored payload is. */
    static String of(String json) {
        Object document = JsonText.read(json, parser -> read(parser, json));
        Schema schema = new Schema();
        schema.add(document);
        return schema.write(document);
    }

    /** Returns a map, a list, or the source text of a name or scalar, and moves to the token after it. */
    private static Object read(JsonParser parser, String json) {
        JsonToken token = parser.currentToken();
        String source = JsonText.takeSource(parser, json, Integer.MAX_VALUE);
        if (!token.isStructStart()) {
            return source;
        }
        Map<Object, Object> object = new LinkedHashMap<>();
        List<Object> array = new ArrayList<>();
        while (!parser.currentToken().isStructEnd()) {
            if (token == JsonToken.START_OBJECT) {
                object.put(read(parser, json), read(parser, json));
            } else {
                array.add(read(parser, json));
            }
        }
        parser.nextToken();
        return token == JsonToken.START_OBJECT ? object : array;
    }
}
