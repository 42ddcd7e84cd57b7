// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.capture;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads trigger functions of format 1, which declares no {@link RecordedKey}. Applications' schemas and migrations contain
 * such functions, where fanout's migrations cannot convert them.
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
}
