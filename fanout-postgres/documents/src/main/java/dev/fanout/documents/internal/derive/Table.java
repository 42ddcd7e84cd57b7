// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A relation as the catalogs describe it.
 *
 * @param columns the columns by number
 * @param children the direct inheritance children, without partitions
 */
record Table(
        long oid,
        String qualified,
        String name,
        String kind,
        Map<Integer, Attribute> columns,
        List<Index> indexes,
        List<Long> children) {

    /** A column. It is sized if it has a type modifier, as in {@code numeric(10)}. */
    record Attribute(
            int number, String name, String quoted, long type, long collation, boolean sized, boolean notNull) {}

    /** An index with its keys as column numbers, 0 for an expression, and as SQL. */
    record Index(boolean unique, boolean usable, String method, List<Integer> columns, List<String> keys) {}

    Attribute column(int number) {
        return Objects.requireNonNull(columns.get(number));
    }

    Attribute column(String name) {
        return columns.values().stream()
                .filter(column -> column.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new UnsupportedQueryException("the query has no column " + name));
    }

    boolean isView() {
        return kind.equals("v");
    }

    boolean canHaveTriggers() {
        return kind.equals("r") || kind.equals("p");
    }

    Stream<List<Integer>> uniqueKeys() {
        return indexes.stream()
                .filter(index -> index.unique() && index.usable())
                .map(Index::columns);
    }

    Optional<List<Integer>> uniqueKeyWithin(Collection<Integer> numbers) {
        return uniqueKeys().filter(numbers::containsAll).findFirst();
    }

    /** Returns whether a column is not the last of some composite key, which is typical of a tenant column. */
    boolean isKeyPrefix(int number) {
        return uniqueKeys().anyMatch(key -> key.subList(0, key.size() - 1).contains(number));
    }
}
