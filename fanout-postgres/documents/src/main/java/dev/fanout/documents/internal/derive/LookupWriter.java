// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/** Writes the query for one path. The keys have the alias {@code k}, and the tables {@code t1}, {@code t2} and so on. */
final class LookupWriter {

    private final Catalog catalog;
    private final Conversions conversions;
    private final Table table;
    private final List<Edge> path;
    private final List<Integer> key;
    private final List<String> from = new ArrayList<>();
    private final List<String> conditions = new ArrayList<>();
    private final Set<String> indexes = new LinkedHashSet<>();

    LookupWriter(Catalog catalog, Conversions conversions, Table table, List<Edge> path) {
        this.catalog = catalog;
        this.conversions = conversions;
        this.table = table;
        this.path = path;
        this.key = path.getFirst().columns();
    }

    /** Can be called once. */
    Lookup write() {
        String query = keyIsId() ? null : query();
        return new Lookup(
                table.oid(),
                key.stream().map(number -> table.column(number).name()).toList(),
                query,
                List.copyOf(indexes));
    }

    private boolean keyIsId() {
        return path.getFirst() instanceof Edge.ToId id
                && id.terms().size() == key.size()
                && id.terms().stream()
                        .allMatch(term -> term.isColumn()
                                && term.type().isLike(term.unconverted().type()));
    }

    private String query() {
        boolean simple = startsWithSimpleEquality();
        if (!simple) {
            String arrays = key.stream().map(this::parameter).collect(Collectors.joining(", "));
            String names =
                    key.stream().map(number -> table.column(number).quoted()).collect(Collectors.joining(", "));
            from.add("unnest(" + arrays + ") k (" + names + ")");
        }
        int last = path.size() - 1;
        for (int i = 0; i < last; i++) {
            join((Edge.ToUse) path.get(i), i, simple && i == 0);
        }
        List<String> id = new ArrayList<>();
        path.get(last).terms().forEach(term -> id.add(render(term, last)));
        return "select " + String.join(", ", id) + " from " + String.join(", ", from)
                + (conditions.isEmpty() ? "" : " where " + String.join(" and ", conditions));
    }

    /** Returns whether the first step can take the form {@code column = any(?)}. */
    private boolean startsWithSimpleEquality() {
        if (!(path.getFirst() instanceof Edge.ToUse step) || step.comparisons().size() > 1) {
            return false;
        }
        Comparison only = step.comparisons().getFirst();
        return only.exact()
                && only.own().isColumn()
                && only.own().type().isLike(keyType(key.getFirst()))
                && only.source().elements() == null;
    }

    private void join(Edge.ToUse step, int position, boolean simple) {
        TableUse source = step.source();
        from.add((source.only ? "only " : "") + source.table.qualified() + " t" + (position + 1));
        IndexAdvisor advisor = new IndexAdvisor(catalog, source.table);
        for (Comparison comparison : step.comparisons()) {
            if (addOverlap(comparison, position, advisor)) {
                continue;
            }
            String searched = operand(comparison.source(), comparison, position + 1);
            if (simple) {
                conditions.add(searched + " = any(" + parameter(key.getFirst()) + ")");
            } else {
                String own = operand(comparison.own(), comparison, position);
                String operator = " " + comparison.operator().sql().replace("?", "??") + " ";
                conditions.add(comparison.ownFirst() ? own + operator + searched : searched + operator + own);
            }
            advisor.search(comparison.source(), comparison.operator().name());
        }
        advisor.missingIndex().ifPresent(indexes::add);
    }

    /** Writes {@code x = any(array)} as an overlap, which a GIN index can serve. Returns false for other comparisons. */
    private boolean addOverlap(Comparison comparison, int position, IndexAdvisor advisor) {
        Term source = comparison.source();
        Term.Elements elements = source.elements();
        if (elements == null
                || !comparison.operator().equality()
                || source.origin() == null
                || elements.array().type().is("int2vector", "oidvector")
                || elements.array().type().element() != source.type().oid()
                || !comparison.own().type().isLike(source.type())) {
            return false;
        }
        Term own = Objects.requireNonNull(conversions.cast(comparison.own(), source.type()));
        conditions.add(operand(elements.array(), comparison, position + 1) + " operator(pg_catalog.&&) array["
                + operand(own, comparison, position) + "]");
        advisor.search(elements.array(), "&&");
        return true;
    }

    private String operand(Term term, Comparison comparison, int position) {
        return render(term, position) + conversions.collate(term, comparison.collation());
    }

    /** Adds a FROM item if the term ranges over an array. */
    private String render(Term term, int position) {
        String alias = "e" + from.size();
        Term.Elements elements = term.elements();
        if (elements != null) {
            from.add("lateral (select " + Term.fill(elements.call(), number -> column(term, number, position)) + ") "
                    + alias + " (element)");
        }
        String element = alias + ".element"
                + (elements != null && elements.array().type().element() != 0
                        ? baseCast(elements.array().type().element())
                        : "");
        return Term.fill(term.sql(), number -> number == Term.ELEMENT ? element : column(term, number, position));
    }

    private String column(Term term, int number, int position) {
        Table.Attribute column = term.use().table.column(number);
        if (position > 0) {
            return "t" + position + "." + column.quoted() + baseCast(column.type());
        }
        return "k." + column.quoted()
                + (travelsAsText(number) ? "::" + keyType(number).name() : "");
    }

    /** A domain over an enum has no operators. */
    private String baseCast(long type) {
        SqlType base = catalog.type(type);
        return base.oid() == type ? "" : "::" + base.name();
    }

    private String parameter(int number) {
        return "?::" + (travelsAsText(number) ? "text" : keyType(number).name()) + "[]";
    }

    /** {@code unnest} would flatten arrays and composites, and an array of boxes has another delimiter. */
    private boolean travelsAsText(int number) {
        return keyType(number).category().matches("[ACG]");
    }

    private SqlType keyType(int number) {
        return catalog.type(table.column(number).type());
    }
}
