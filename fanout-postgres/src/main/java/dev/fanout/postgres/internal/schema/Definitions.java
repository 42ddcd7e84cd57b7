// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.schema;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The current SQL functions and views, read from one file per feature in {@code definition/}.
 *
 * <p>A migration does not contain a definition. It names one in a line <code>${define:name}</code>, and the
 * definition is installed once, after the last missing migration. The file's text may need a column that a later
 * migration adds, so it cannot run any earlier. A migration's own statements therefore must not depend on that text.
 *
 * <p>A line <code>${grant:select, insert on target like model}</code> grants those privileges to the roles that have
 * them on the model. It runs in its place, or after the definitions if it names one of them.
 */
public final class Definitions {

    /** All files, in the order of installation: a view or an SQL function must follow the objects that it uses. */
    public static final List<String> FILES = List.of(
            "sequences.sql",
            "restores.sql",
            "required-version.sql",
            "partitions.sql",
            "append.sql",
            "emit.sql",
            "relay.sql",
            "queues.sql",
            "failures.sql",
            "timers.sql",
            "rate-limits.sql",
            "rollups.sql",
            "erasure.sql",
            "document-changes.sql",
            "monitoring.sql",
            "documents.sql",
            "audits.sql");

    /** A statement ends at the semicolon that only comments separate from the next one, or from the file's end. */
    private static final Pattern DEFINITION = Pattern.compile("(?ms)^create or replace (?:function|view) \\S+?\\.(\\w+)"
            + ".*?;(?=(?:\\s|--[^\\n]*+)*+(?:^create or replace |\\z))");

    private static final Pattern DEFINE = Pattern.compile("(?m)^\\$\\{define:(\\w+)}$");

    private static final Pattern GRANT = Pattern.compile(
            "(?m)^\\$\\{grant:((?:(?:select|insert|update|delete|usage|execute)(?:, )?)+) on (\\w+) like (\\w+)}$");

    private final Map<String, String> statements = new LinkedHashMap<>();
    private final String grantTemplate;

    /** Reads the files with a function that returns a resource by its path below the module's resource folder. */
    public Definitions(UnaryOperator<String> resources) {
        for (String file : FILES) {
            DEFINITION
                    .matcher(resources.apply("definition/" + file))
                    .results()
                    .forEach(match -> statements.merge(match.group(1), match.group() + "\n", String::concat));
        }
        grantTemplate = resources.apply("script/grant-like.sql");
    }

    /** Returns the statements by name, in the order of installation. A function's overloads share an entry. */
    public Map<String, String> statements() {
        return new LinkedHashMap<>(statements);
    }

    /**
     * Returns the SQL to run for the text of all missing migrations. Skips a name that the files lack, because a later
     * migration drops that object.
     */
    public String expand(String migrations) {
        List<String> named = namedIn(migrations);
        StringBuilder last = new StringBuilder();
        statements.forEach((name, sql) -> {
            if (named.contains(name)) {
                last.append('\n').append(sql);
            }
        });
        String first = GRANT.matcher(migrations).replaceAll(line -> {
            String grant = grantTemplate
                    .replace("${privileges}", line.group(1))
                    .replace("${target}", line.group(2))
                    .replace("${model}", line.group(3));
            if (!named.contains(line.group(2)) && !named.contains(line.group(3))) {
                return Matcher.quoteReplacement(grant);
            }
            last.append('\n').append(grant);
            return "";
        });
        return DEFINE.matcher(first).replaceAll("-- The definition of $1 follows the last migration.") + last;
    }

    /** Returns the names of the definitions that migrations ask to install. */
    static List<String> namedIn(String migrations) {
        return DEFINE.matcher(migrations).results().map(line -> line.group(1)).toList();
    }
}
