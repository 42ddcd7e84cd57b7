// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;
import static dev.fanout.opensearch.RestApi.object;
import static dev.fanout.opensearch.RestApi.objectOf;

import dev.fanout.OutageException;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.internal.problem.ProblemKind;
import jakarta.json.JsonArray;
import jakarta.json.JsonObject;
import jakarta.json.JsonObjectBuilder;
import jakarta.json.JsonValue;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Keeps the sink's own fields out of searches that name no field. The setting cannot exclude a field, so it lists the others.
 * With a list, the server no longer skips a field that cannot run the query: a number fails on a word, and a keyword on
 * {@code phrase_prefix}. The list therefore names text fields, and a new index gives each keyword a text subfield.
 */
final class DefaultFields {

    static final String SETTING = "index.query.default_field";

    /** Names no field. It marks a list that the sink maintains. */
    static final String MARKER = "fanout.managed";

    private static final Set<String> TEXT = Set.of("text", "match_only_text", "search_as_you_type", "annotated_text");

    private static final Set<String> KEYWORD =
            Set.of("keyword", "constant_keyword", "wildcard", "flattened", "flat_object");

    /** Indexes the same terms as a keyword that has only {@link #PLAIN} parameters. */
    private static final JsonObject SUBFIELD = IndexDefinition.parse("subfield", """
            {"fanout": {"type": "text", "analyzer": "keyword", "norms": false}}""");

    private static final Set<String> PLAIN =
            Set.of("type", "index", "doc_values", "store", "copy_to", "eager_global_ordinals", "meta");

    private DefaultFields() {}

    /** Adds the text subfield to each plain keyword in a mapping or a field. */
    static JsonObject withSubfields(JsonObject field) {
        JsonObjectBuilder result = JSON.createObjectBuilder(field);
        if (is(Set.of("keyword"), field) && PLAIN.containsAll(field.keySet())) {
            result.add("fields", SUBFIELD);
        } else if (field.get("properties") instanceof JsonObject properties) {
            JsonObjectBuilder members = JSON.createObjectBuilder();
            properties.forEach((name, member) -> members.add(
                    name,
                    member instanceof JsonObject inner && !DocumentEncoder.isReserved(name)
                            ? withSubfields(inner)
                            : member));
            result.add("properties", members);
        }
        return result.build();
    }

    static boolean hasSubfield(JsonObject field) {
        return object(field, "fields").keySet().equals(SUBFIELD.keySet());
    }

    /** Follows the mapping. Leaves a list of the user alone, and the setting of an index that this release has not created. */
    static void update(RestApi api, String index) throws InterruptedException {
        try {
            JsonObject description = api.describe(index);
            JsonValue current =
                    object(description, "settings", "index", "query").get("default_field");
            Set<String> fields = new TreeSet<>(Set.of(MARKER));
            collect("", object(description, "mappings", "properties"), fields, fields);
            JsonArray wanted = JSON.createArrayBuilder(fields).build();
            if (current == null
                    ? !IndexMeta.of(description).text(IndexMeta.SETTINGS).isEmpty()
                    : current.toString().contains(MARKER) && !current.equals(wanted)) {
                api.send("PUT", "/" + index + "/_settings", objectOf(SETTING, wanted));
            }
        } catch (OutageException outage) {
            // The next check repeats this.
        }
    }

    /** Collects a keyword only if no text field indexes its value. */
    private static void collect(String prefix, JsonObject properties, Set<String> texts, Set<String> keywords) {
        for (String name : properties.keySet()) {
            String path = prefix + name;
            if (DocumentEncoder.isReserved(path)) {
                continue;
            }
            JsonObject field = object(properties, name);
            Map<String, JsonObject> forms = new HashMap<>(Map.of(path, field));
            object(field, "fields").forEach((sub, form) -> forms.put(path + "." + sub, form.asJsonObject()));
            boolean hasText = forms.values().stream().anyMatch(form -> is(TEXT, form));
            forms.forEach((key, form) -> {
                if (is(hasText ? TEXT : KEYWORD, form) && !key.contains("^")) { // ^ starts a boost
                    (hasText ? texts : keywords).add(key);
                }
            });
            collect(path + ".", object(field, "properties"), texts, keywords);
        }
    }

    private static boolean is(Set<String> types, JsonObject field) {
        return types.contains(field.getString("type", ""))
                && !String.valueOf(field.get("index")).contains("false");
    }

    private static List<Problem> keywordProblems(String name, JsonObject serving) {
        Set<String> keywords = new TreeSet<>();
        collect("", object(serving, "mappings", "properties"), new TreeSet<>(), keywords);
        return keywords.isEmpty()
                ? List.of()
                : List.of(ProblemKind.KEYWORDS_SEARCHED.problem(
                        name,
                        "a phrase_prefix search of '" + name
                                + "' that names no field fails on keyword fields such as '"
                                + keywords.iterator().next() + "'",
                        "Set \"lenient\": true in such a query, or set the index's " + SETTING
                                + ", or run `fanout rebuild CHILD --beside`."));
    }

    static List<Problem> problems(String name, JsonObject serving) {
        JsonValue listed = object(serving, "settings", "index", "query").get("default_field");
        if (serving.isEmpty() || listed != null) {
            return String.valueOf(listed).contains(MARKER) ? keywordProblems(name, serving) : List.of();
        }
        String cause = "a search of '" + name
                + "' that names no field also matches the entity type and the tenant in the field 'fanout'";
        String remedy = "Set the index's " + SETTING + " to your text fields, or to [\"" + MARKER
                + "\"] to let the sink list them.";
        return List.of(new Problem("metadata_searched", name, Severity.WARNING, cause, remedy));
    }
}
