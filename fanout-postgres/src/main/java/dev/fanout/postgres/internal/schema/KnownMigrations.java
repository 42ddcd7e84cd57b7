// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.schema;

import dev.fanout.postgres.internal.jdbc.Statements;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Describes this release's migrations to code outside the package. */
public final class KnownMigrations {

    private static final Pattern CREATED = Pattern.compile(
            "(?m)^create (?:or replace |unlogged )?(?:table|view|sequence|function) \\$\\{schema}\\.(\\w+)");

    private KnownMigrations() {}

    /** Returns the version of the last migration. */
    public static int latest() {
        return Migration.count();
    }

    /** Returns the query for the objects that an upgrade by another role than the tables' owner has left to that role. */
    public static String misownedObjects(String template) {
        String install = new Definitions(Statements::raw).expand(Migration.rawText(Migration.all()));
        Stream<String> created = CREATED.matcher(install).results().map(match -> match.group(1));
        return template.replace(
                "${objects}",
                Stream.concat(Stream.of(Migrations.HISTORY), created).distinct().collect(Collectors.joining(",")));
    }

    /** Returns the checksum of each migration. Version 1 is at index 0. */
    public static List<Integer> checksums() {
        return Migration.all().stream().map(Migration::checksum).toList();
    }
}
