// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import java.util.Collection;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The way from changed keys to ids.
 *
 * @param lookup a query of ids as text, or null if the keys are ids
 * @param width the number of columns in a key
 * @param parameters the number of the lookup's parameters
 */
public record Dependency(String name, @Nullable String lookup, int width, int parameters) {

    /** The keys are ids. */
    public static final Dependency DIRECT = new Dependency("", null, 1, 0);

    /** Any document may be affected, whatever the keys. */
    public static final Dependency ALL = new Dependency("all", null, 0, 0);

    /** Wraps a lookup that selects the columns of an id. The text is part of stored fingerprints, so it cannot change. */
    public static Dependency of(String name, String lookup, int width, int parameters, int idColumns) {
        String id = Keys.expression(
                IntStream.range(0, idColumns).mapToObj(i -> "l.c" + i).toList());
        String query = "select " + id + " as id from " + Sql.subquery(lookup) + " l ("
                + CatalogReader.aliases(idColumns, "c%s") + ") where " + id + " is not null";
        return new Dependency(name, query, width, parameters);
    }

    /** Adds the ids of another lookup with the same key, under this one's name. */
    Dependency union(Dependency other) {
        return new Dependency(name, lookup + "\nunion all " + other.lookup, width, parameters + other.parameters);
    }

    Dependency uncached() {
        return lookup == null ? this : new Dependency(name, CatalogReader.uncached(lookup), width, parameters);
    }

    public List<Object> arguments(Collection<String> keys) {
        List<List<String>> columns = Keys.columns(keys, width);
        return IntStream.range(0, parameters)
                .<Object>mapToObj(i -> columns.get(i % width))
                .toList();
    }
}
