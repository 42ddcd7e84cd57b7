// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.OutageException;
import jakarta.json.JsonArray;
import jakarta.json.JsonException;
import jakarta.json.JsonObject;
import jakarta.json.JsonObjectBuilder;
import jakarta.json.JsonString;
import jakarta.json.JsonValue;
import java.io.StringReader;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The user's mapping and settings, with the fields and settings that the sink depends on. */
final class IndexDefinition {

    /** A key of {@code _meta}. It is outside {@code _meta.fanout}, which {@link IndexIdentity} replaces in every release. */
    static final String CHECKSUM = "fanout_definition";

    /** A key of {@code _meta} with a random value, for a server that hides the index's UUID. */
    static final String INDEX_ID = "fanout_index";

    /** Subfields count towards the server's limit of 1,000 fields. */
    private static final int MAX_FIELDS_WITH_SUBFIELDS = 250;

    private static final String DURABILITY = "index.translog.durability";
    private static final String GC_DELETES = "index.gc_deletes";

    /** Stored, so that the sink can read it if the mapping disables or filters {@code _source}. */
    private static final String STAMP = """
            "stamp": {"type": "keyword", "index": false, "doc_values": false, "store": true}""";

    /** Adds the stamp to an index of an earlier release. */
    static final JsonObject STAMP_MAPPING =
            parse("mapping", "{\"properties\": {\"fanout\": {\"properties\": {" + STAMP + "}}}}");

    private static final JsonObject METADATA = parse("metadata", """
            {"properties": {"tenant": {"type": "keyword"}, "type": {"type": "keyword"},
                            "id": {"type": "keyword", "index": false}, "deleted": {"type": "boolean"},
            """ + STAMP + "}}");

    /** Adds the sink's fields, with the name of the sink, to an index that the application manages. */
    static final JsonObject EXISTING_INDEX_MAPPING = parse(
            "mapping",
            "{\"properties\": {\"fanout\": {\"properties\": "
                    + JSON.createObjectBuilder(METADATA.getJsonObject("properties"))
                            .add(DocumentKeys.SINK, JSON.createObjectBuilder().add("type", "keyword"))
                            .build()
                    + "}}}");

    private final JsonObject mapping;
    private final JsonObject settings;
    private final String checksum;
    private final Set<String> fields = new HashSet<>();

    IndexDefinition(String mappingJson, String settingsJson, DocumentKeys keys) {
        JsonObject whole = DefinitionParser.sections("mapping", "mappings", mappingJson);
        JsonObject declared = DefinitionParser.userMapping(RestApi.object(whole, "mappings"));
        if (!(declared.getOrDefault("properties", JsonValue.EMPTY_JSON_OBJECT) instanceof JsonObject properties)) {
            throw new IllegalArgumentException("\"properties\" in the mapping must be a JSON object");
        }
        if (properties.keySet().stream().anyMatch(DocumentEncoder::isReserved)) {
            throw new IllegalArgumentException("the mapping declares the reserved field 'fanout': rename the field");
        }
        unsupported(declared, keys).ifPresent(problem -> {
            throw new IllegalArgumentException("the mapping " + problem);
        });
        collectFields("", declared);
        Map<String, JsonValue> flat = new LinkedHashMap<>();
        flatten("", RestApi.object(whole, "settings"), flat);
        JsonObject separate = DefinitionParser.sections("settings", "settings", settingsJson);
        if (declared.isEmpty() && !RestApi.object(separate, "mappings").isEmpty()) {
            throw new IllegalArgumentException("the settings contain \"mappings\": pass them as the mapping instead");
        }
        flatten("", RestApi.object(separate, "settings"), flat);
        // The server returns these, but refuses them.
        flat.keySet()
                .removeIf(key -> key.matches("index\\.(uuid|creation_date|provided_name|history\\.uuid|version\\..*)"));
        fix(flat, DURABILITY, "request", "an acknowledged write must survive a crash");
        // Deletes are tombstone documents. Only a repair really deletes, and it must forget the version at once.
        fix(flat, GC_DELETES, "-1", "the sink keeps tombstone documents instead");
        JsonObjectBuilder all = JSON.createObjectBuilder();
        flat.forEach(all::add);
        settings = all.build();
        checksum = UUID.nameUUIDFromBytes((canonical(declared) + canonical(settings)).getBytes(UTF_8))
                .toString();
        mapping = JSON.createObjectBuilder(declared)
                .add("properties", JSON.createObjectBuilder(properties).add(DocumentEncoder.METADATA, METADATA))
                .build();
    }

    /** Ignores the order of keys, and the quotes of a number or boolean. Indexes store its checksum, so it MUST NOT change. */
    private static String canonical(JsonValue value) {
        return switch (value) {
            case JsonObject object -> {
                Map<String, String> sorted = new TreeMap<>();
                object.forEach((key, member) -> sorted.put(key, canonical(member)));
                yield sorted.toString();
            }
            case JsonArray array ->
                array.stream().map(IndexDefinition::canonical).toList().toString();
            case JsonString text -> '"' + text.getString() + '"';
            default -> '"' + value.toString() + '"';
        };
    }

    String checksum() {
        return checksum;
    }

    private String settingsChecksum() {
        return UUID.nameUUIDFromBytes(canonical(settings).getBytes(UTF_8)).toString();
    }

    /** Returns whether an index was created with these settings. Without their checksum, compares it with a trial index. */
    boolean hasSettings(JsonObject index, JsonObject trial) {
        String stored = IndexMeta.of(index).text(IndexMeta.SETTINGS);
        if (!stored.isEmpty()) {
            return stored.equals(settingsChecksum());
        }
        Map<String, JsonValue> actual = new TreeMap<>();
        Map<String, JsonValue> wanted = new TreeMap<>();
        flatten("", RestApi.object(index, "settings"), actual);
        flatten("", RestApi.object(trial, "settings"), wanted);
        return Stream.concat(actual.keySet().stream(), wanted.keySet().stream())
                .filter(key ->
                        settings.containsKey(key) || key.matches("index\\.(number_of_shards|(analysis|sort)\\..*)"))
                .allMatch(key -> Objects.equals(actual.get(key), wanted.get(key)));
    }

    JsonObject mapping() {
        return mapping;
    }

    /** Checks an index's mapping, and also its settings, with which Elasticsearch can disable {@code _source}. */
    static Optional<String> unsupportedIndex(JsonObject description, DocumentKeys keys) {
        return unsupported(RestApi.object(description, "mappings"), keys)
                .or(() -> keys.isCustom() && SourceChanges.isDisabled(description)
                        ? Optional.of(
                                "stores no _source, so the sink cannot tell whose a document is: remove index.mapping.source.mode")
                        : Optional.empty());
    }

    /** Throws if a text names one of Elasticsearch's columnar index modes, which refuse the sink's own fields. */
    static void refuseColumnarMode(String index, String text) {
        if (text.toLowerCase(Locale.ROOT).contains("columnar")) {
            throw new OutageException(
                    "'" + index
                            + "' has a columnar index mode, which the sink does not support: use an index with index.mode=standard",
                    null);
        }
    }

    /** Returns why the sink cannot work with a mapping, and the remedy. */
    static Optional<String> unsupported(JsonObject mapping, DocumentKeys keys) {
        if (keys.isCustom() && hidesMetadata(RestApi.object(mapping, "_source"))) {
            return Optional.of(
                    "omits 'fanout' from _source, so the sink cannot tell whose a document is: keep that field in \"_source\"");
        }
        if (!keys.isRouted() && is(RestApi.object(mapping, "_routing").get("required"), true)) {
            return Optional.of(
                    "requires routing, which the sink does not set: set routing(..), or remove \"_routing\"");
        }
        if (is(mapping.get("enabled"), false)) {
            return Optional.of("indexes no field, so the alias cannot hide tombstones: replace \"enabled\": false with"
                    + " \"dynamic\": false");
        }
        return Optional.empty();
    }

    private static boolean hidesMetadata(JsonObject source) {
        return is(source.get("enabled"), false)
                || (source.get("includes") instanceof JsonArray includes
                        && !includes.isEmpty()
                        && !matchesMetadata(includes))
                || (source.get("excludes") instanceof JsonArray excludes && matchesMetadata(excludes));
    }

    private static boolean matchesMetadata(JsonArray patterns) {
        return patterns.getValuesAs(JsonString::getString).stream()
                .map(pattern -> Pattern.quote(pattern).replace("*", "\\E.*\\Q"))
                .anyMatch(pattern -> Stream.of("fanout", "fanout.tenant", "fanout.type", "fanout.id")
                        .anyMatch(field -> field.matches(pattern)));
    }

    /** OpenSearch also accepts a boolean as a string. */
    private static boolean is(@Nullable JsonValue value, boolean expected) {
        return String.valueOf(value).replace("\"", "").equals(String.valueOf(expected));
    }

    RestApi.Reply create(RestApi api, String index, JsonObjectBuilder aliases, JsonObject records)
            throws InterruptedException {
        refuseColumnarMode(index, String.valueOf(settings.get("index.mode")));
        JsonObjectBuilder meta = JSON.createObjectBuilder(RestApi.object(mapping, "_meta"))
                .addAll(JSON.createObjectBuilder(records))
                .add(CHECKSUM, checksum)
                .add(IndexMeta.SETTINGS, settingsChecksum())
                .add(INDEX_ID, UUID.randomUUID().toString());
        JsonObjectBuilder all = JSON.createObjectBuilder();
        if (!settings.containsKey(DefaultFields.SETTING)) {
            all.add("index.query_string.lenient", true); // the server's default until the sink lists the fields
        }
        boolean hasOwnList = settings.containsKey(DefaultFields.SETTING)
                && !String.valueOf(settings.get(DefaultFields.SETTING)).contains(DefaultFields.MARKER);
        boolean hasLowerLimit =
                String.valueOf(settings.get("index.mapping.total_fields.limit")).matches("\"?\\d{1,3}\"?");
        JsonObject created = hasOwnList || hasLowerLimit || fields.size() > MAX_FIELDS_WITH_SUBFIELDS
                ? mapping
                : DefaultFields.withSubfields(mapping);
        return api.createIndex(
                index,
                JSON.createObjectBuilder()
                        .add("mappings", JSON.createObjectBuilder(created).add("_meta", meta))
                        .add("settings", all.addAll(JSON.createObjectBuilder(settings)))
                        .add("aliases", aliases)
                        .build(),
                JSON.createObjectBuilder(settings)
                        .remove(DURABILITY)
                        .remove(GC_DELETES)
                        .build());
    }

    /** Returns whether the user's mapping has a field with this dotted path. */
    boolean declares(String field) {
        return fields.contains(field);
    }

    static JsonObject parse(String what, String json) {
        try (var reader = JSON.createReader(new StringReader(json))) {
            return reader.readObject();
        } catch (JsonException invalid) {
            throw new IllegalArgumentException(
                    "the " + what + " must be a JSON object: " + invalid.getMessage(), invalid);
        }
    }

    private void collectFields(String prefix, JsonValue field) {
        if (field instanceof JsonObject object && object.get("properties") instanceof JsonObject properties) {
            properties.forEach((name, child) -> {
                fields.add(prefix + name);
                collectFields(prefix + name + ".", child);
            });
        }
    }

    /** OpenSearch accepts a setting as nested objects or as a dotted name, with or without the prefix. */
    private static void flatten(String prefix, JsonObject settings, Map<String, JsonValue> flat) {
        settings.forEach((name, value) -> {
            String key = prefix + name;
            if (value instanceof JsonObject nested) {
                flatten(key + ".", nested, flat);
            } else {
                flat.put(key.startsWith("index.") ? key : "index." + key, value);
            }
        });
    }

    private static void fix(Map<String, JsonValue> settings, String key, String value, String why) {
        JsonValue given = settings.put(key, JSON.createValue(value));
        if (given != null
                && !(given instanceof JsonString text && text.getString().equalsIgnoreCase(value))) {
            throw new IllegalArgumentException("remove " + key + " from the settings: " + why);
        }
    }
}
