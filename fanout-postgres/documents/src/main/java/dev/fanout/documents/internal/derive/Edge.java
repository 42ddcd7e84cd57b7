// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** A step from the rows of a table use towards the id. */
sealed interface Edge {

    /** Returns what the step reads from the row. */
    List<Term> terms();

    default List<Integer> columns() {
        return terms().stream()
                .flatMap(term -> term.columns().stream())
                .distinct()
                .toList();
    }

    /** The row determines the id, with one term per id column. */
    record ToId(List<Term> terms) implements Edge {}

    /** The row satisfies all comparisons with one row of a bound use. */
    record ToUse(List<Comparison> comparisons) implements Edge {

        private static final double UNIQUE_KEY = 1;
        private static final double EQUALITY = 10;
        private static final double SHARED_COLUMN = 100;
        private static final double RANGE = 400;
        private static final double NO_TRIGGERS = 10_000;

        @Override
        public List<Term> terms() {
            return comparisons.stream().map(Comparison::own).toList();
        }

        TableUse source() {
            return comparisons.getFirst().source().use();
        }

        /** Drops the comparisons that a unique key makes unnecessary, so that triggers record less. */
        ToUse minimal() {
            Optional<List<Integer>> key = uniqueKey(Comparison::own);
            if (key.isPresent()) {
                return new ToUse(equalities()
                        .filter(each -> key.get().containsAll(each.own().columns()))
                        .toList());
            }
            return uniqueKey(Comparison::source).isPresent()
                    ? new ToUse(equalities().toList())
                    : this;
        }

        /** Ranks edges by how many documents a row may reach. The shortest path may join on a tenant column alone. */
        double cost() {
            double before = source().cost + (source().table.canHaveTriggers() ? 0 : NO_TRIGGERS);
            if (uniqueKey(Comparison::own).isPresent()) {
                return before + UNIQUE_KEY;
            }
            if (uniqueKey(Comparison::source).isPresent() && !isKeyPrefix()) {
                return before + UNIQUE_KEY;
            }
            if (equalities().findAny().isEmpty()) {
                return before + RANGE / comparisons.size();
            }
            boolean shared =
                    uniqueKey(Comparison::source).isEmpty() && equalities().allMatch(ToUse::hasSameNames);
            return before
                    + (shared ? SHARED_COLUMN : EQUALITY) / comparisons.size()
                    + (isKeyPrefix() ? EQUALITY : UNIQUE_KEY);
        }

        private boolean isKeyPrefix() {
            return columns().stream().allMatch(terms().getFirst().use().table::isKeyPrefix);
        }

        private static boolean hasSameNames(Comparison comparison) {
            return name(comparison.own()).equals(name(comparison.source()));
        }

        private static String name(Term term) {
            return term.use().table.column(term.columns().getFirst()).name();
        }

        private Stream<Comparison> equalities() {
            return comparisons.stream().filter(each -> each.operator().equality());
        }

        private Optional<List<Integer>> uniqueKey(Function<Comparison, Term> side) {
            List<Integer> equated = equalities()
                    .map(side)
                    .filter(Term::isColumn)
                    .map(term -> term.columns().getFirst())
                    .toList();
            return side.apply(comparisons.getFirst()).use().table.uniqueKeyWithin(equated);
        }
    }
}
