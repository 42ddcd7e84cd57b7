// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.internal.text.JsonText;
import java.util.HashMap;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;

/**
 * Encodes and decodes headers as a JSON object of strings. Does not use the application's codec, whose settings are
 * meant for payloads and may change.
 */
public final class HeaderJson {

    private HeaderJson() {}

    /** Returns the headers as JSON, or null if there are none. */
    public static @Nullable String encode(Map<String, String> headers) {
        if (headers.isEmpty()) {
            return null;
        }
        StringJoiner json = new StringJoiner(", ", "{", "}");
        headers.forEach((name, value) -> json.add(JsonText.quoted(name) + ": " + JsonText.quoted(value)));
        return json.toString();
    }

    /** Parses PostgreSQL's output for JSON that {@link #encode} wrote. Returns an empty map for null. */
    public static Map<String, String> decode(@Nullable String json) {
        return json == null ? Map.of() : JsonText.read(json, HeaderJson::object);
    }

    private static Map<String, String> object(JsonParser json) {
        Map<String, String> headers = new HashMap<>();
        for (String name = json.nextName(); name != null; name = json.nextName()) {
            json.nextToken();
            headers.put(name, json.getString());
        }
        return headers;
    }
}
