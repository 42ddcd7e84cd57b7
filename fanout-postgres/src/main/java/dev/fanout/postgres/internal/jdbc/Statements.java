// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Loads and caches the SQL statements, one resource file each, with the schema name substituted. Thread-safe.
 *
 * <p>A statement is sent without the file's comments and prefixed with its name, so that an entry in {@code
 * pg_stat_activity} or the server log identifies its file.
 *
 * <p><code>${include:name argument}</code> inserts {@code sql/fragment/name.sql}, with the optional argument in place
 * of <code>${argument}</code>.
 */
public final class Statements {

    private static final String FOLDER = "/dev/fanout/postgres/";
    private static final Pattern INCLUDE = Pattern.compile("\\$\\{include:([a-z-]+) ?([^}]*)}");

    private final SchemaName schema;
    private final Map<String, String> loaded = new ConcurrentHashMap<>();

    public Statements(SchemaName schema) {
        this.schema = schema;
    }

    /**
     * Returns a statement.
     *
     * @param name the file's path below {@code sql/}, without the extension: {@code log/publish}
     * @return the SQL, tagged with the name
     */
    public String get(String name) {
        return loaded.computeIfAbsent(name, this::load);
    }

    /** Joins the named statements for one round trip. Parameter indexes continue across the statements. */
    public String chain(String... names) {
        String key = String.join(";", names);
        String known = loaded.get(key);
        if (known == null) {
            // Not computeIfAbsent: get() modifies the same map.
            known = Arrays.stream(names).map(this::get).collect(Collectors.joining(";\n"));
            loaded.put(key, known);
        }
        return known;
    }

    /** Returns a resource with its comments intact and the schema name substituted. */
    public String text(String path) {
        return raw(path).replace("${schema}", schema.quoted()).replace("${name}", schema.value());
    }

    private String load(String name) {
        String body = INCLUDE.matcher(withoutComments(name))
                .replaceAll(include -> Matcher.quoteReplacement(
                        withoutComments("fragment/" + include.group(1)).replace("${argument}", include.group(2))));
        String bare = body.endsWith(";") ? body.substring(0, body.length() - 1) : body;
        return "/* fanout " + name.substring(name.indexOf('/') + 1) + " */ " + bare;
    }

    private String withoutComments(String name) {
        return text("sql/" + name + ".sql")
                .lines()
                .filter(line -> !line.isBlank() && !line.stripLeading().startsWith("--"))
                .collect(Collectors.joining("\n"))
                .strip();
    }

    /** Returns a resource unchanged, as needed for checksums. */
    public static String raw(String path) {
        try (InputStream file = Statements.class.getResourceAsStream(FOLDER + path)) {
            if (file == null) {
                throw new IllegalStateException("the jar of fanout-postgres lacks " + path + ": was it repackaged?");
            }
            return new String(file.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
