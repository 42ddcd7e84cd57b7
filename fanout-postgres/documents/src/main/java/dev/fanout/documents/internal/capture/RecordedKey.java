// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.capture;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A key that a trigger function records. The function declares each in a comment, which survives dumps and needs no
 * table of fanout.
 *
 * @param name the dependency's name in the recorded changes
 * @param compared the stored columns whose change makes the function record the key
 */
record RecordedKey(String name, List<String> columns, List<String> compared) {

    private static final Pattern COMMENT = Pattern.compile("-- records (\\w+): key \\((\\S*)\\), columns \\((\\S*)\\)");

    static List<RecordedKey> parse(String source) {
        return COMMENT.matcher(source)
                .results()
                .map(match -> new RecordedKey(match.group(1), decode(match.group(2)), decode(match.group(3))))
                .toList();
    }

    String comment() {
        return "-- records " + name + ": key (" + encode(columns) + "), columns (" + encode(compared) + ")\n";
    }

    boolean covers(RecordedKey needed) {
        return Set.copyOf(columns).equals(Set.copyOf(needed.columns)) && compared.containsAll(needed.compared);
    }

    /** A line break in a column's name must not end the comment. */
    private static String encode(List<String> names) {
        return names.stream()
                .map(name -> URLEncoder.encode(name, StandardCharsets.UTF_8))
                .collect(Collectors.joining(","));
    }

    private static List<String> decode(String names) {
        return Arrays.stream(names.split(","))
                .filter(name -> !name.isEmpty())
                .map(name -> URLDecoder.decode(name, StandardCharsets.UTF_8))
                .toList();
    }
}
