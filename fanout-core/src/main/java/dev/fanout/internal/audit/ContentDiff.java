// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.internal.store.Causes;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.json.JsonFactory;

/** Compares two contents: as JSON values if both are JSON, and otherwise as text. */
public final class ContentDiff {

    /** The most paths that a comparison returns. */
    public static final int MAX_FIELDS = 20;

    private static final int MAX_PATH = 200;

    /** MUST NOT use databind, which does not link with the older jackson-annotations of Quarkus 3.33. */
    private static final JsonFactory JSON = new JsonFactory();

    private ContentDiff() {}

    /** Returns the paths of the first differing fields; none if the contents are equal. */
    public static List<String> fields(String expected, String actual) {
        if (expected.equals(actual)) {
            return List.of();
        }
        try {
            return fieldsOfValues(parse(expected), parse(actual));
        } catch (JacksonException | NumberFormatException notJson) {
            return List.of("$");
        }
    }

    /** Compares two results of {@link #value}. */
    public static List<String> fieldsOfValues(@Nullable Object expected, @Nullable Object actual) {
        List<String> paths = new ArrayList<>();
        if (!Objects.equals(expected, actual)) {
            compare("$", expected, actual, paths);
        }
        return paths;
    }

    /** Parses JSON into maps, lists, strings, booleans and decimals. Returns other text unchanged. */
    public static @Nullable Object value(String text) {
        try {
            return parse(text);
        } catch (JacksonException | NumberFormatException notJson) {
            return text;
        }
    }

    private static @Nullable Object parse(String json) {
        try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), json)) {
            if (parser.nextToken() == null) {
                throw new StreamReadException(parser, "no value");
            }
            Object value = read(parser);
            if (parser.nextToken() != null) {
                throw new StreamReadException(parser, "more than one value");
            }
            return value;
        }
    }

    /** Reads the value that starts at the current token. The parser limits the depth. */
    private static @Nullable Object read(JsonParser parser) {
        JsonToken token = parser.currentToken();
        if (token == JsonToken.START_OBJECT) {
            Map<String, @Nullable Object> fields = new HashMap<>();
            for (String name = parser.nextName(); name != null; name = parser.nextName()) {
                parser.nextToken();
                fields.put(name, read(parser));
            }
            return fields;
        }
        if (token == JsonToken.START_ARRAY) {
            List<@Nullable Object> items = new ArrayList<>();
            while (parser.nextToken() != JsonToken.END_ARRAY) {
                items.add(read(parser));
            }
            return items;
        }
        if (token.isNumeric()) {
            return parser.getDecimalValue();
        }
        if (token.isBoolean()) {
            return parser.getBooleanValue();
        }
        return token == JsonToken.VALUE_NULL ? null : parser.getString();
    }

    private static void compare(String path, @Nullable Object expected, @Nullable Object actual, List<String> paths) {
        if (expected instanceof Map<?, ?> left && actual instanceof Map<?, ?> right) {
            Set<String> names = new TreeSet<>();
            left.keySet().forEach(name -> names.add(name.toString()));
            right.keySet().forEach(name -> names.add(name.toString()));
            for (String name : names) {
                if (left.containsKey(name) && right.containsKey(name)) {
                    compare(path + "." + name, left.get(name), right.get(name), paths);
                } else {
                    add(path + "." + name, paths);
                }
            }
        } else if (expected instanceof List<?> left && actual instanceof List<?> right && left.size() == right.size()) {
            for (int i = 0; i < left.size(); i++) {
                compare(path + "[" + i + "]", left.get(i), right.get(i), paths);
            }
        } else if (!Objects.equals(expected, actual) && !isSameNumber(expected, actual)) {
            add(path, paths);
        }
    }

    private static boolean isSameNumber(@Nullable Object expected, @Nullable Object actual) {
        return expected instanceof Number
                && actual instanceof Number
                && new BigDecimal(expected.toString()).compareTo(new BigDecimal(actual.toString())) == 0;
    }

    private static void add(String path, List<String> paths) {
        if (paths.size() < MAX_FIELDS) {
            paths.add(Causes.storable(path.substring(0, Math.min(path.length(), MAX_PATH))));
        }
    }
}
