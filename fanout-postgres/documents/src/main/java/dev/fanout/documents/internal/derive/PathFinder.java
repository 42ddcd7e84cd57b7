// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Lists the paths from a bound use to the id, and shortens them. A shorter path finds at least the same ids. */
record PathFinder(Catalog catalog, Conversions conversions) {

    private static final int MAX_PATHS = 256;

    /** Each path ends with an {@link Edge.ToId}. */
    List<List<Edge>> paths(TableUse use) {
        List<List<Edge>> paths = new ArrayList<>();
        for (Edge edge : use.edges) {
            if (edge instanceof Edge.ToUse step) {
                paths(step.source()).forEach(rest -> paths.add(prepend(step, rest)));
            } else {
                paths.add(List.of(edge));
            }
        }
        if (paths.size() > MAX_PATHS) {
            throw new UnsupportedQueryException(
                    "the query's ORs and unions need more than " + MAX_PATHS + " lookups for " + use.alias);
        }
        return paths;
    }

    private List<Edge> prepend(Edge.ToUse edge, List<Edge> rest) {
        Edge.ToUse step =
                new Edge.ToUse(edge.comparisons().stream().map(this::searchable).toList());
        Edge merged = skip(step, rest.getFirst());
        return Stream.concat(
                        Stream.of(merged == null ? step : merged), rest.stream().skip(merged == null ? 0 : 1))
                .toList();
    }

    /** Moves a conversion away from the searched column, as in {@code ref = p.id::text}, so that its index applies. */
    private Comparison searchable(Comparison comparison) {
        if (!comparison.exact()) {
            return comparison;
        }
        Term source = comparison.source().unconverted();
        Term own = comparison.own().unconverted();
        if (!own.type().isLike(source.type())) {
            own = conversions.cast(comparison.own(), source.type());
        }
        return own == null ? comparison : comparison.between(own, source);
    }

    /** Merges two steps if the table between them only passes its key on. */
    private @Nullable Edge skip(Edge.ToUse step, Edge next) {
        Table table = step.source().table;
        Map<Integer, Term> known = new HashMap<>();
        for (Comparison comparison : step.comparisons()) {
            if (comparison.exact()
                    && comparison.source().isColumn()
                    && comparison.own().elements() == null) {
                int column = comparison.source().columns().getFirst();
                Term value = conversions.cast(
                        comparison.own(), catalog.type(table.column(column).type()));
                if (value != null) {
                    known.putIfAbsent(column, value);
                }
            }
        }
        List<Integer> needed = next.columns();
        boolean selective = next instanceof Edge.ToId
                || needed.size() == step.comparisons().size()
                || table.uniqueKeyWithin(needed).isPresent();
        if (!selective || !known.keySet().containsAll(needed)) {
            return null;
        }
        List<Term> terms = next.terms().stream()
                .flatMap(term -> Stream.ofNullable(substitute(term, known)))
                .toList();
        if (terms.size() < next.terms().size()) {
            return null;
        }
        if (next instanceof Edge.ToUse join) {
            List<Comparison> old = join.comparisons();
            return new Edge.ToUse(IntStream.range(0, old.size())
                    .mapToObj(i -> old.get(i).between(terms.get(i), old.get(i).source()))
                    .toList());
        }
        return new Edge.ToId(terms);
    }

    private @Nullable Term substitute(Term term, Map<Integer, Term> known) {
        IntFunction<Term> value = column -> Objects.requireNonNull(known.get(column));
        if (term.isColumn()) {
            return conversions.cast(value.apply(term.columns().getFirst()), term.type());
        }
        if (term.elements() != null
                || known.values().stream().anyMatch(each -> each.type().collatable() && each.isCollated())) {
            return null;
        }
        return known.values()
                .iterator()
                .next()
                .computed(Term.fill(term.sql(), column -> value.apply(column).sql()), term.type());
    }
}
