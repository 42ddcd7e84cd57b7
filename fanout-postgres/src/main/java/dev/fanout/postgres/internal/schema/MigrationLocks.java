// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.schema;

import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The tables and views that migrations lock, read from their text so that an upgrade can take all locks first. A test
 * fails if a migration takes a lock that these patterns miss.
 *
 * @param altered the relations that need ACCESS EXCLUSIVE, separated by commas
 * @param extended the tables that need SHARE ROW EXCLUSIVE, separated by commas
 */
record MigrationLocks(String altered, String extended) {

    private static final String RELATION = "\\s+(?:if exists\\s+)?(?:only\\s+)?\\$\\{schema}\\.(\\w+)";

    private static final Pattern ALTERED = Pattern.compile(
            "\\b(?:(?:alter|drop|create or replace)\\s+(?:table|view)|drop trigger\\s[^;]*?\\bon)" + RELATION,
            Pattern.CASE_INSENSITIVE);

    private static final Pattern EXTENDED = Pattern.compile(
            "\\b(?:references|create\\s+(?:unique\\s+|or replace\\s+)?(?:index|trigger)\\s[^;]*?\\bon)" + RELATION,
            Pattern.CASE_INSENSITIVE);

    /** Finds the locks in the SQL that an upgrade runs, before the schema's name is substituted. */
    static MigrationLocks of(String upgrade) {
        String sql = upgrade.replaceAll("--.*", "");
        return new MigrationLocks(find(ALTERED, sql), find(EXTENDED, sql));
    }

    private static String find(Pattern pattern, String sql) {
        return pattern.matcher(sql)
                .results()
                .map(match -> match.group(1))
                .distinct()
                .collect(Collectors.joining(","));
    }
}
