// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;

import jakarta.json.JsonArray;
import jakarta.json.JsonArrayBuilder;
import jakarta.json.JsonNumber;
import jakarta.json.JsonObject;
import jakarta.json.JsonString;
import jakarta.json.JsonValue;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Compares a document with the one that Elasticsearch returns after restoring its {@link ExcludedVectors}. The server
 * rounds the vectors, returns encoded ones as arrays, expands their dotted names and reads other fractions as doubles.
 *
 * @param elementTypes the element type of each vector field, by dotted path
 */
record VectorComparison(JsonObject elementTypes) {

    /** A float has 24 significant bits. Cosine similarity rounds it twice more, to normalize and to restore it. */
    private static final double FLOAT_ERROR = 0x1p-21;

    /** A bfloat16 has 8 significant bits, and the weight in a sparse vector has 9. */
    private static final double SHORT_FLOAT_ERROR = 0x1p-7;

    /** A value's dotted path, and its positions in the enclosing arrays. */
    private record Location(String path, String positions) {}

    boolean matches(JsonObject stored, JsonObject sent) {
        Map<Location, List<JsonValue>> actual = new HashMap<>();
        Map<Location, List<JsonValue>> expected = new HashMap<>();
        stored.forEach((name, value) -> flatten(name, "", value, actual));
        sent.forEach((name, value) -> flatten(name, "", value, expected));
        return actual.size() == expected.size()
                && expected.entrySet().stream().allMatch(field -> {
                    String type = elementTypes.getString(field.getKey().path(), "");
                    return allMatch(actual.getOrDefault(field.getKey(), List.of()), field.getValue(), type);
                });
    }

    private void flatten(String path, String positions, JsonValue value, Map<Location, List<JsonValue>> values) {
        boolean isVector = elementTypes.containsKey(path);
        boolean isParent = elementTypes.keySet().stream().anyMatch(vector -> vector.startsWith(path + "."));
        if (isParent && value instanceof JsonObject object) {
            object.forEach((name, child) -> flatten(path + "." + name, positions, child, values));
        } else if (isParent && value instanceof JsonArray array) {
            for (int i = 0; i < array.size(); i++) {
                flatten(path, positions + "/" + i, array.get(i), values);
            }
        } else if (!isVector || !(value.equals(JsonValue.NULL) || value.equals(JsonValue.EMPTY_JSON_OBJECT))) {
            values.computeIfAbsent(new Location(path, positions), location -> new ArrayList<>())
                    .add(value);
        }
    }

    private static boolean allMatch(List<JsonValue> stored, List<JsonValue> sent, String type) {
        return stored.size() == sent.size()
                && IntStream.range(0, sent.size()).allMatch(i -> valueMatches(stored.get(i), sent.get(i), type));
    }

    /** The element type is empty outside a vector. */
    private static boolean valueMatches(JsonValue stored, JsonValue sent, String type) {
        if (stored instanceof JsonObject actual && sent instanceof JsonObject expected) {
            return actual.keySet().equals(expected.keySet())
                    && actual.entrySet().stream()
                            .allMatch(field -> valueMatches(
                                    field.getValue(), expected.getOrDefault(field.getKey(), JsonValue.NULL), type));
        }
        if (stored instanceof JsonArray actual && sent instanceof JsonArray expected) {
            return allMatch(actual, expected, type);
        }
        if (stored instanceof JsonArray actual && sent instanceof JsonString encoded && !type.isEmpty()) {
            return allMatch(actual, decode(encoded.getString(), actual.size()), type);
        }
        if (stored instanceof JsonNumber actual && sent instanceof JsonNumber expected) {
            if (type.isEmpty() && expected.isIntegral()) {
                return actual.bigDecimalValue().compareTo(expected.bigDecimalValue()) == 0;
            }
            return Math.abs(actual.doubleValue() - expected.doubleValue()) <= tolerance(expected.doubleValue(), type);
        }
        return stored.equals(sent);
    }

    private static double tolerance(double value, String type) {
        return switch (type) {
            case "float" -> Math.abs(value) * FLOAT_ERROR + Float.MIN_NORMAL;
            case "bfloat16", ExcludedVectors.SPARSE -> Math.abs(value) * SHORT_FLOAT_ERROR + Float.MIN_NORMAL;
            default -> 0;
        };
    }

    /** Decodes hexadecimal bytes, or big-endian elements of 1, 2 or 4 bytes in Base64. */
    private static JsonArray decode(String text, int elements) {
        boolean isHex = text.length() == 2 * elements && text.chars().allMatch(HexFormat::isHexDigit);
        ByteBuffer bytes = ByteBuffer.wrap(
                isHex ? HexFormat.of().parseHex(text) : Base64.getDecoder().decode(text));
        JsonArrayBuilder vector = JSON.createArrayBuilder();
        while (bytes.hasRemaining()) {
            if (bytes.capacity() == elements * Float.BYTES) {
                vector.add(bytes.getFloat());
            } else if (bytes.capacity() == elements * Short.BYTES) {
                vector.add(Float.intBitsToFloat(bytes.getShort() << Short.SIZE));
            } else {
                vector.add(bytes.get());
            }
        }
        return vector.build();
    }
}
