// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.RestApi.JSON;
import static dev.fanout.opensearch.RestApi.object;

import jakarta.json.JsonObject;
import jakarta.json.JsonObjectBuilder;
import jakarta.json.JsonValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Separates the added fields from the other differences between two mappings that the server has normalized. */
final class MappingDiff {

    /** The paths of the added fields that the index has accepted so far without indexing them. */
    final List<String> ignoredSoFar = new ArrayList<>();

    /** The value of {@code properties} that adds the fields. */
    final JsonObject added;

    private boolean hasOtherChanges;

    MappingDiff(JsonObject wanted, JsonObject actual) {
        added = compare("", wanted, actual, "true");
    }

    boolean hasOtherChanges() {
        return hasOtherChanges;
    }

    private JsonObject compare(String prefix, JsonObject wanted, JsonObject actual, String inherited) {
        String dynamic = actual.getBoolean("enabled", true) ? actual.getString("dynamic", inherited) : "false";
        JsonObject fields = object(wanted, "properties");
        JsonObject found = object(actual, "properties");
        hasOtherChanges |= !parameters(wanted).equals(parameters(actual))
                || (!dynamic.equals("true") && !fields.keySet().containsAll(found.keySet()));
        JsonObjectBuilder missing = JSON.createObjectBuilder();
        for (String name : fields.keySet()) {
            if (DocumentEncoder.isReserved(prefix + name)) {
                continue;
            }
            if (found.get(name) instanceof JsonObject existing) {
                JsonObject inner = compare(prefix + name + ".", object(fields, name), existing, dynamic);
                if (!inner.isEmpty()) {
                    missing.add(name, JSON.createObjectBuilder(existing).add("properties", inner));
                }
            } else {
                missing.add(name, object(fields, name));
                if (!dynamic.matches("true|strict")) {
                    ignoredSoFar.add(prefix + name);
                }
            }
        }
        return missing.build();
    }

    /** The server omits the type of an object once it has fields. */
    private static Map<String, JsonValue> parameters(JsonObject field) {
        Map<String, JsonValue> parameters = new HashMap<>(field);
        parameters.keySet().removeAll(List.of("properties", "_meta"));
        parameters.remove("type", JSON.createValue("object"));
        if (DefaultFields.hasSubfield(field)) {
            parameters.remove("fields"); // an index of an earlier release lacks it
        }
        return parameters;
    }
}
