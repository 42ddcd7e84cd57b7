// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.derive;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A node of a parsed query as PostgreSQL stores it ({@code pg_node_tree}). An absent field reads as empty. */
public final class QueryTree {

    private static final Pattern TOKEN = Pattern.compile("(?s)[(){}]|(?:[^ \\n\\t(){}\\\\]++|\\\\.)++");

    private final String type;
    private final Map<String, String> texts = new LinkedHashMap<>();
    private final Map<String, List<QueryTree>> nodes = new LinkedHashMap<>();

    private QueryTree(String type) {
        this.type = type;
    }

    /** Returns the first node of a text. */
    public static QueryTree parse(String text) {
        Deque<String> tokens = new ArrayDeque<>();
        for (Matcher token = TOKEN.matcher(text); token.find(); ) {
            tokens.add(token.group());
        }
        List<QueryTree> found = new ArrayList<>();
        value(tokens, found);
        return found.getFirst();
    }

    /** Consumes one value, adds the nodes in it to {@code found}, and returns its first token. */
    private static String value(Deque<String> tokens, List<QueryTree> found) {
        String first = tokens.remove();
        if (first.equals("(")) {
            while (!tokens.element().equals(")")) {
                // A null keeps its place, because lists of columns are read by position.
                if (value(tokens, found).equals("<>")) {
                    found.add(new QueryTree(""));
                }
            }
            tokens.remove();
        } else if (first.equals("{")) {
            QueryTree node = new QueryTree(tokens.remove());
            while (!tokens.element().equals("}")) {
                String field = tokens.remove().substring(1);
                List<QueryTree> children = new ArrayList<>();
                StringBuilder text = new StringBuilder(value(tokens, children));
                while (!tokens.element().startsWith(":") && !tokens.element().equals("}")) {
                    text.append(' ').append(value(tokens, children));
                }
                node.texts.put(field, text.toString());
                node.nodes.put(field, children);
            }
            tokens.remove();
            found.add(node);
        }
        return first;
    }

    public boolean is(String name) {
        return type.equals(name);
    }

    public String text(String field) {
        return texts.getOrDefault(field, "");
    }

    public int number(String field) {
        return texts.containsKey(field) ? Integer.parseInt(text(field)) : 0;
    }

    String type() {
        return type;
    }

    /** Returns an object id, which can exceed an {@code int}. */
    long oid(String field) {
        return texts.containsKey(field) ? Long.parseLong(text(field)) : 0;
    }

    /** Returns a name without its escapes. */
    String name(String field) {
        return text(field).replaceAll("(?s)\\\\(.)", "$1");
    }

    boolean has(String field) {
        return !nodes(field).isEmpty();
    }

    /** Returns the first node of a field that must have one. */
    QueryTree node(String field) {
        return nodes(field).getFirst();
    }

    public boolean flag(String field) {
        return text(field).equals("true");
    }

    public List<QueryTree> nodes(String field) {
        return nodes.getOrDefault(field, List.of());
    }

    public List<QueryTree> children() {
        return nodes.values().stream().flatMap(List::stream).toList();
    }

    /** Returns the nodes of a type, from this one down. Does not look into subqueries. */
    public List<QueryTree> find(String name) {
        List<QueryTree> found = new ArrayList<>();
        if (is(name)) {
            found.add(this);
        }
        children().stream().filter(child -> !child.is("QUERY")).forEach(child -> found.addAll(child.find(name)));
        return found;
    }
}
