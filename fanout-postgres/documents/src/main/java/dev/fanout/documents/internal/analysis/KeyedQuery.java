// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.analysis;

import dev.fanout.documents.internal.analysis.CatalogReader.Relation;
import dev.fanout.documents.internal.derive.QueryTree;
import dev.fanout.documents.internal.sql.Column;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.jdbc.internal.QueryText;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A copy of a query whose id is computed from a key, as in {@code 'parcel-' || id}, that can use the key's index.
 *
 * <p>Each outermost SELECT gets the column {@code fanout_wanted}, which compares the key with the one in the requested id.
 * PostgreSQL moves a filter on that column to the table. The column is true for every row with that id, and the load still
 * compares the id itself, so the result is that of the original. The copy starts from PostgreSQL's own text of the query, in
 * which keywords are upper case and each operation is in parentheses.
 *
 * @param from a FROM item that refers to {@code fanout_ids} of {@code load-by-id.sql}
 * @param view the view that was copied, or null for a query
 * @param text the text that was copied
 */
public record KeyedQuery(String from, @Nullable String view, String text) {

    private static final String STRING = "(?:'[^']*+')++";
    private static final String NAME = "(?:(?:\"[^\"]*+\")++|[a-z_][a-z0-9_]*+)";
    private static final String CASTS = "(?:[()\\s]|::text|::character varying(?!\\())*+";
    private static final Pattern COMPUTED_ID = Pattern.compile(
            "%3$s(?<concat>concat\\(%3$s)?(?:(?<prefix>%1$s)%3$s(?:\\|\\||,)%3$s)?(?<key>%2$s(?:\\.%2$s)?)%3$s(?:(?:\\|\\||,)%3$s(?<suffix>%1$s)%3$s)?(?:AS %2$s)?"
                    .formatted(STRING, NAME, CASTS));
    private static final Pattern SELECT_LIST = Pattern.compile(
            "(?s)\\bSELECT(?: DISTINCT(?: ON _+)?)?(.*?)(?=\\s+(?:FROM|WHERE|UNION|INTERSECT|EXCEPT)\\b|;$)");

    /** The templates that parse a key, by the oid of its type. */
    private static final Map<String, String> PARSERS =
            Map.of("20", "integer", "21", "integer", "23", "integer", "2950", "uuid", "25", "text", "1043", "text");

    /** Returns null if the id is not computed in this way, or if the copy would not read the same rows as the view. */
    static @Nullable KeyedQuery of(Relation view, boolean temporary, List<Column> id, Sql sql, Connection tx)
            throws SQLException {
        String text =
                id.stream().anyMatch(column -> column.category().equals("S")) ? read(view.qualified(), sql, tx) : null;
        try {
            return text == null ? null : copy(view, temporary, id, text, sql, tx);
        } catch (RuntimeException unknownFormat) {
            // A later PostgreSQL may store queries differently. The original query still loads the same documents.
            return null;
        }
    }

    private static @Nullable KeyedQuery copy(
            Relation view, boolean temporary, List<Column> id, String text, Sql sql, Connection tx)
            throws SQLException {
        CatalogReader catalog = new CatalogReader(sql, tx);
        List<Column> columns = catalog.columns(view);
        List<String> names = columns.stream().map(Column::name).toList();
        List<QueryTree> trees = selects(catalog.tree(Long.toString(view.oid())).getFirst());
        List<MatchResult> lists = SELECT_LIST.matcher(outermost(text)).results().toList();
        StringBuilder copy = new StringBuilder(text);
        boolean computed = false;
        for (int arm = lists.size() - 1; arm >= 0 && lists.size() == trees.size(); arm--) {
            List<String> targets = targets(text, lists.get(arm));
            List<String> conditions = new ArrayList<>(List.of("true"));
            for (int i = 0; i < id.size() && targets.size() == names.size(); i++) {
                int position = names.indexOf(id.get(i).name());
                QueryTree target = trees.get(arm).nodes("targetList").get(position);
                String condition =
                        id.get(i).category().equals("S") ? condition(targets.get(position), target, i, sql) : null;
                if (condition != null) {
                    computed = conditions.add(condition);
                }
            }
            copy.insert(lists.get(arm).end(), ", (" + String.join(" and ", conditions) + ") as fanout_wanted");
        }
        String from = CatalogReader.uncached(Sql.subquery(QueryText.withoutParameters(copy.toString())));
        return computed && runs(from, id.size(), catalog, tx)
                ? new KeyedQuery(from, temporary ? null : view.qualified(), text)
                : null;
    }

    /** A replaced view takes effect at once, seconds before the definition is analyzed again. */
    public boolean isCurrent(Sql sql, Connection tx) throws SQLException {
        return view == null || text.equals(read(view, sql, tx));
    }

    private static @Nullable String read(String view, Sql sql, Connection tx) throws SQLException {
        return sql.column(tx, "keyed/read-view", view).stream()
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    private static List<QueryTree> selects(QueryTree query) {
        return query.nodes("setOperations").isEmpty()
                ? List.of(query)
                : query.nodes("rtable").stream()
                        .flatMap(item -> item.nodes("subquery").stream())
                        .toList();
    }

    /** Overwrites all that is in quotes, parentheses or brackets with underscores. */
    private static String outermost(String text) {
        char[] masked = QueryText.mask(text).replace('"', '_').toCharArray();
        for (int i = 0, depth = 0; i < masked.length; i++) {
            char c = masked[i];
            boolean inside = depth > 0;
            depth += c == '(' || c == '[' ? 1 : c == ')' || c == ']' ? -1 : 0;
            masked[i] = inside || depth > 0 ? '_' : c;
        }
        return new String(masked);
    }

    private static List<String> targets(String text, MatchResult list) {
        return Pattern.compile("[^,]+")
                .matcher(list.group(1))
                .results()
                .map(target -> text.substring(list.start(1) + target.start(), list.start(1) + target.end()))
                .toList();
    }

    private static @Nullable String condition(String target, QueryTree tree, int idColumn, Sql sql) {
        Matcher id = COMPUTED_ID.matcher(target);
        List<QueryTree> keys = tree.find("VAR");
        String parser = keys.size() == 1 ? PARSERS.get(keys.getFirst().text("vartype")) : null;
        if (parser == null || !id.matches()) {
            return null;
        }
        String prefix = Objects.toString(id.group("prefix"), "''");
        String suffix = Objects.toString(id.group("suffix"), "''");
        if (parser.equals("text") && (prefix + suffix).equals("''''")) {
            return null;
        }
        String part = sql.fill(
                "keyed/cut", Map.of("id", "fanout_ids.fanout_" + idColumn, "prefix", prefix, "suffix", suffix));
        String key = id.group("key");
        String equal = key + " = " + (parser.equals("text") ? part : sql.fill("keyed/" + parser, Map.of("text", part)));
        // Unlike ||, concat() gives an id to a row without a key.
        return id.group("concat") == null ? equal : "(" + equal + " or " + key + " is null and " + part + " = '')";
    }

    /** The copy fails if the role may read only the view, or if the query groups by the computed id. */
    private static boolean runs(String from, int width, CatalogReader catalog, Connection tx) throws SQLException {
        return Sql.attempt(tx, Failures::isTransient, false, _ -> {
            String ids = CatalogReader.aliases(width, "null::text as fanout_%s");
            catalog.tryQuery("(select d.* from (select " + ids + " offset 0) fanout_ids, lateral " + from + " d)", 0);
            return true;
        });
    }
}
