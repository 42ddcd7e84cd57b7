// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import java.sql.SQLException;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A lookup of the form {@code select id from table where key = any(?)}, however it is spelled. */
record SimpleLookup(long table, String id, String key) {

    private static final String NAME = "(?:\\w+|\"[^\"]+\")";

    private static final Pattern FORM = Pattern.compile(
            ("(?i)select\\s+(?:distinct\\s+)?(?:#\\.)?(?<id>#)\\s+from\\s+(?<table>#(?:\\.#)?)(?:\\s+(?:as\\s+)?#)?"
                            + "\\s+where\\s+(?:#\\.)?(?<key>#)\\s*=\\s*any\\s*\\(\\?(?:::[\\w\". ]+\\[])?\\);?")
                    .replace("#", NAME));

    /** Returns false if in doubt, which only costs a second query per batch of changes. */
    static boolean equivalent(CatalogReader catalog, @Nullable String first, @Nullable String second)
            throws SQLException {
        if (first == null || second == null || first.equals(second)) {
            return Objects.equals(first, second);
        }
        Optional<SimpleLookup> parsed = parse(catalog, first);
        return parsed.isPresent() && parsed.equals(parse(catalog, second));
    }

    private static Optional<SimpleLookup> parse(CatalogReader catalog, String lookup) throws SQLException {
        Matcher match = FORM.matcher(lookup.strip());
        return match.matches()
                ? catalog.relation(match.group("table"))
                        .map(table ->
                                new SimpleLookup(table.oid(), unquote(match.group("id")), unquote(match.group("key"))))
                : Optional.empty();
    }

    private static String unquote(String name) {
        return name.startsWith("\"") ? name.substring(1, name.length() - 1) : name.toLowerCase(Locale.ROOT);
    }
}
