// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.handler;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses and compares the names in the attribute {@code tables}. */
public final class TableNames {

    private static final String IDENTIFIER = "[\\p{L}_][\\p{L}\\p{N}_$]*|\"[^\"\\p{Cntrl}]+\"";
    private static final Pattern NAME = Pattern.compile("(?:(?:" + IDENTIFIER + ")\\.)?(" + IDENTIFIER + ")");
    private static final Pattern LAST_PART = Pattern.compile("(?:" + IDENTIFIER + ")$");

    private TableNames() {}

    /** Returns the sorted names. They become part of SQL statements, so this MUST accept only identifiers. */
    static List<String> parse(String attribute) {
        if (attribute.isBlank()) {
            return List.of();
        }
        List<String> names = Arrays.stream(attribute.split(",", -1))
                .map(String::strip)
                .sorted()
                .toList();
        if (names.stream().map(TableNames::inCatalog).distinct().count() < names.size()) {
            throw new IllegalArgumentException("it names a table twice; remove one of the names");
        }
        return names;
    }

    /** Omits the schema, because a handler reaches its tables only through the search_path. */
    static String inCatalog(String name) {
        Matcher matcher = NAME.matcher(name);
        if (!matcher.matches()) {
            throw new IllegalArgumentException(
                    "'" + name + "' is not a table's name; write names as in SQL, separated by commas");
        }
        String table = matcher.group(1);
        return table.startsWith("\"") ? table.substring(1, table.length() - 1) : table.toLowerCase(Locale.ROOT);
    }

    /** Returns whether a name in SQL, with any catalog or schema, may be one of the parsed names. */
    static boolean contains(List<String> names, String inSql) {
        Matcher last = LAST_PART.matcher(inSql);
        return last.find() && names.stream().map(TableNames::inCatalog).anyMatch(inCatalog(last.group())::equals);
    }

    /** Refuses two handlers with the same table, because the rebuild of one would delete the rows of the other. */
    public static void checkOneWriter(List<HandlerDefinition> handlers) {
        Map<String, String> writers = new HashMap<>();
        for (HandlerDefinition handler : handlers) {
            for (String table : handler.tables()) {
                String other = writers.putIfAbsent(inCatalog(table), handler.name());
                if (other != null) {
                    throw handler.bean()
                            .refused(
                                    "the handlers '" + other + "' and '" + handler.name() + "' both name the table "
                                            + table,
                                    "give their methods one name, or each handler its own table");
                }
            }
        }
    }
}
