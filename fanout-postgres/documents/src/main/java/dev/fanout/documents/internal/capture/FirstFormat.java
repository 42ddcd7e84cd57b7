// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.capture;

import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps trigger functions compatible with format 1, which declares no {@link RecordedKey}. Applications' migrations
 * contain such functions, and older nodes accept a function only if it contains the hash of their own text.
 */
final class FirstFormat {

    private static final Pattern DEPENDENCY =
            Pattern.compile("(?s)(?:from \\(select (.*?) as k, |else array_remove\\(array\\[(.*?), nullif\\()"
                    + ".*?\\.document_changed\\('[^']*', '(\\w+)', v_keys\\)");

    private static final Pattern COLUMN = Pattern.compile("\\b(?:t|old)\\.\"((?:[^\"]|\"\")+)\"");

    private FirstFormat() {}

    static List<RecordedKey> parse(String source) {
        List<RecordedKey> keys = new ArrayList<>();
        Matcher match = DEPENDENCY.matcher(source);
        for (int start = 0; match.find(); start = match.end()) {
            String key = match.group(1) != null ? match.group(1) : match.group(2);
            keys.add(new RecordedKey(match.group(3), columns(key), columns(source.substring(start, match.end()))));
        }
        return keys;
    }

    private static List<String> columns(String sql) {
        return COLUMN.matcher(sql)
                .results()
                .map(match -> match.group(1).replace("\"\"", "\""))
                .toList();
    }

    /** Returns the text that an older node with the same definition looks for. */
    static String marker(TriggerScript script) {
        Sql sql = script.sql();
        TableColumns withoutVirtual = new TableColumns(script.columns().all(), Map.of());
        StringBuilder dependencies = new StringBuilder();
        script.keys().forEach((name, key) -> {
            String read = sql.fill("trigger/format1-" + script.level(), script.expressions(withoutVirtual, key));
            dependencies.append(sql.fill(
                    "trigger/format1-dependency",
                    Map.of("read", read.stripTrailing(), "definition", script.definition(), "name", name)));
        });
        String body = sql.fill(
                "trigger/format1-body",
                Map.of("dependencies", dependencies.toString(), "definition", script.definition()));
        return "version " + Keys.hash(script.settings() + body, 8);
    }
}
