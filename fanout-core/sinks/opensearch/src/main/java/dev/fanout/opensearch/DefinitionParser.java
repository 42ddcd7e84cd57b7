// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;
import static dev.fanout.opensearch.RestApi.object;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.FanoutException;
import jakarta.json.JsonArrayBuilder;
import jakarta.json.JsonObject;
import jakarta.json.JsonObjectBuilder;
import jakarta.json.JsonValue;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonReadFeature;

/** Reads a mapping or settings: alone, as the body that creates an index, or as the server returns them for an index. */
final class DefinitionParser {

    /** The client's parser takes no comments, and keeps only the last of two members with the same name. */
    private static final JsonFactory PARSERS = JsonFactory.builder()
            .enable(JsonReadFeature.ALLOW_JAVA_COMMENTS, JsonReadFeature.ALLOW_YAML_COMMENTS)
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .build();

    private static final Set<String> SECTIONS = Set.of("mappings", "settings", "aliases");

    private DefinitionParser() {}

    /** Returns the sections of a whole definition, and puts any other object into the named section. */
    static JsonObject sections(String what, String section, String text) {
        JsonObject root = parse(what, text);
        JsonObject indexes = root;
        if (!root.isEmpty()
                && root.keySet().stream()
                        .allMatch(key -> !key.matches("properties|runtime|_.*|mappings|settings")
                                && isWhole(object(indexes, key)))) {
            if (root.size() > 1) {
                throw new IllegalArgumentException(
                        "the " + what + " must describe one index, not " + root.size() + ": remove the others");
            }
            root = root.values().iterator().next().asJsonObject();
        }
        if (!isWhole(root)) {
            return JSON.createObjectBuilder().add(section, root).build();
        }
        root.forEach((key, value) -> {
            if (!SECTIONS.contains(key) || !(value instanceof JsonObject)) {
                throw new IllegalArgumentException(
                        "\"" + FanoutException.oneLine(key) + "\" is misplaced in the " + what
                                + ": a whole definition has only the objects \"mappings\", \"settings\" and \"aliases\"");
            }
        });
        if (!object(root, "aliases").isEmpty()) {
            LoggerFactory.getLogger(DefinitionParser.class)
                    .warn(
                            "the sink does not create the \"aliases\" in its {}: add them to the index, and rebuilds keep them",
                            what);
        }
        return root;
    }

    private static boolean isWhole(JsonObject object) {
        return object.containsKey("mappings") || object.containsKey("settings");
    }

    /** Removes the type name of old servers, and what a sink has added to the index that the mapping was read from. */
    static JsonObject userMapping(JsonObject given) {
        JsonObject mapping = given.size() == 1 && given.get("_doc") instanceof JsonObject typed ? typed : given;
        if (!object(mapping, "properties", DocumentEncoder.METADATA, "properties")
                .containsKey("deleted")) {
            return mapping;
        }
        Map<String, Object> meta = new LinkedHashMap<>(object(mapping, "_meta"));
        meta.keySet().removeIf(key -> key.matches("fanout(_.*)?"));
        JsonObjectBuilder user = JSON.createObjectBuilder(mapping)
                .add(
                        "properties",
                        JSON.createObjectBuilder(object(mapping, "properties")).remove(DocumentEncoder.METADATA));
        return (meta.isEmpty() ? user.remove("_meta") : user.add("_meta", JSON.createObjectBuilder(meta))).build();
    }

    private static JsonObject parse(String what, String text) {
        // Jackson skips a byte order mark only in bytes.
        try (JsonParser parser = PARSERS.createParser(ObjectReadContext.empty(), text.getBytes(UTF_8))) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                throw new StreamReadException(
                        parser,
                        parser.hasCurrentToken() ? "it does not start with {" : "it is empty; write {} for none");
            }
            JsonObject root = value(parser).asJsonObject();
            if (parser.nextToken() != null) {
                throw new StreamReadException(parser, "more text follows the object's closing }");
            }
            return root;
        } catch (JacksonException invalid) {
            String line = invalid.getLocation() == null
                    ? ""
                    : "line " + invalid.getLocation().getLineNr() + ": ";
            throw new IllegalArgumentException(
                    "the " + what + " must be a JSON object: " + line
                            + FanoutException.oneLine(invalid.getOriginalMessage()),
                    invalid);
        }
    }

    /** Copies the value at the current token. Numbers keep their digits, because the stored checksum includes them. */
    private static JsonValue value(JsonParser parser) {
        return switch (parser.currentToken()) {
            case START_OBJECT -> {
                JsonObjectBuilder object = JSON.createObjectBuilder();
                for (String key = parser.nextName(); key != null; key = parser.nextName()) {
                    parser.nextToken();
                    object.add(key, value(parser));
                }
                yield object.build();
            }
            case START_ARRAY -> {
                JsonArrayBuilder array = JSON.createArrayBuilder();
                while (parser.nextToken() != JsonToken.END_ARRAY) {
                    array.add(value(parser));
                }
                yield array.build();
            }
            case VALUE_STRING -> JSON.createValue(parser.getString());
            case VALUE_TRUE -> JsonValue.TRUE;
            case VALUE_FALSE -> JsonValue.FALSE;
            case VALUE_NULL -> JsonValue.NULL;
            default -> JSON.createValue(parser.getDecimalValue());
        };
    }
}
