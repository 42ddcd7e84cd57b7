// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;
import static dev.fanout.opensearch.RestApi.object;

import jakarta.json.JsonObject;
import jakarta.json.JsonObjectBuilder;
import jakarta.json.JsonValue;
import java.util.Map;
import java.util.Set;

/**
 * The vector fields that an index does not store in {@code _source}, as is the default from Elasticsearch 9.2. A read
 * can ask for them, and then gets the rounded values of the vector index.
 *
 * @param elementTypes the element type of each field, by dotted path
 * @param isNested whether a vector is inside a field of the type {@code nested}
 */
record ExcludedVectors(JsonObject elementTypes, boolean isNested) {

    static final ExcludedVectors NONE = new ExcludedVectors(JsonValue.EMPTY_JSON_OBJECT, false);
    static final String SPARSE = "sparse_vector";

    private static final Set<String> TYPES = Set.of("dense_vector", "rank_vectors", SPARSE);
    private static final String SETTING = "exclude_source_vectors";
    private static final String EXCLUDE = "_source_exclude_vectors";
    private static final String MARKER = " vectors=";

    /** Sends a request only if the mapping has vectors. The description lacks settings that have their default. */
    static ExcludedVectors read(RestApi api, String index, JsonObject description) throws InterruptedException {
        JsonObjectBuilder fields = JSON.createObjectBuilder();
        boolean isNested = collect("", object(description, "mappings"), false, fields);
        ExcludedVectors vectors = new ExcludedVectors(fields.build(), isNested);
        if (!vectors.any()) {
            return NONE;
        }
        Map<String, String> query = Map.of("include_defaults", "true", "filter_path", "*.*.index.mapping." + SETTING);
        JsonObject sections = Indexes.description(api.send("GET", "/" + index, query, null), index);
        boolean excluded = sections.keySet().stream()
                .anyMatch(section -> object(sections, section, "index", "mapping")
                        .getString(SETTING, "")
                        .equals("true"));
        return excluded ? vectors : NONE;
    }

    boolean any() {
        return !elementTypes.isEmpty();
    }

    /** Returns the parameters that make a read include the vectors. Other servers would refuse them. */
    Map<String, String> parameters() {
        if (isNested) {
            // A real-time read may come from the translog, and then lacks the vectors of nested objects.
            return Map.of(EXCLUDE, "false", "realtime", "false", "refresh", "true");
        }
        return any() ? Map.of(EXCLUDE, "false") : Map.of();
    }

    /** Returns the end of an entry's revision, which carries the fields to {@link #explains}. */
    String evidence() {
        return any() ? MARKER + elementTypes : "";
    }

    /** Returns whether the stored text differs from the expected one only by the index's rounding. */
    static boolean explains(String revision, String stored, String expected) {
        int marker = revision.indexOf(MARKER);
        if (marker < 0) {
            return false;
        }
        JsonObject types = IndexDefinition.parse("revision", revision.substring(marker + MARKER.length()));
        try {
            return new VectorComparison(types)
                    .matches(IndexDefinition.parse("document", stored), IndexDefinition.parse("document", expected));
        } catch (IllegalArgumentException invalidJsonOrVector) {
            return false;
        }
    }

    /** Adds the vector fields of a mapping, and returns whether one of them is nested. */
    private static boolean collect(String prefix, JsonObject mapping, boolean inNested, JsonObjectBuilder fields) {
        boolean isNested = false;
        for (String name : object(mapping, "properties").keySet()) {
            JsonObject field = object(mapping, "properties", name);
            String type = field.getString("type", "");
            if (TYPES.contains(type)) {
                fields.add(prefix + name, type.equals(SPARSE) ? SPARSE : field.getString("element_type", "float"));
                isNested |= inNested;
            }
            isNested |= collect(prefix + name + ".", field, inNested || type.equals("nested"), fields);
        }
        return isNested;
    }
}
