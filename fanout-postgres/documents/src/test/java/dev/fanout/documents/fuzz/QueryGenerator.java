// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.fuzz;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Expands {@code queries.grammar} into a random query. Each seed must use one particular production, so
 * {@link #productions()} consecutive seeds use them all.
 */
final class QueryGenerator {

    private record Production(String symbol, int weight, String template) {}

    private static final List<Production> GRAMMAR = parse(Resources.read("queries.grammar"));
    private static final Pattern CHOICE = Pattern.compile("\\{([^{}]*)}");
    private static final Pattern ALIAS = Pattern.compile("\\$([1-9LR])");
    private static final Pattern FROM_ITEM = Pattern.compile("<((?:from|table|again|join)(?: \\w+)+)>");
    private static final Pattern SYMBOL = Pattern.compile("<([a-z]+(?: \\w+)*)>");

    /** After this many aliases, each symbol takes its first production, which ends the recursion. */
    private final int aliasLimit;

    private final SplittableRandom random;
    private final Production required;
    private final Map<String, String> tableByAlias = new HashMap<>();
    private final StringBuilder script = new StringBuilder();
    private boolean usedRequired;
    private int aliases;

    private QueryGenerator(SplittableRandom random, Production required) {
        this.random = random;
        this.required = required;
        // In a small query, nothing else hides the effect of the required production.
        this.aliasLimit = random.nextInt(1, 8);
    }

    static int productions() {
        return GRAMMAR.size();
    }

    static GeneratedQuery generate(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        QueryGenerator generator;
        do {
            generator = new QueryGenerator(random, GRAMMAR.get(Math.floorMod(seed, GRAMMAR.size())));
            generator.createView(GeneratedQuery.VIEW, "query");
        } while (!generator.usedRequired);
        if (generator.script.indexOf("total_of_a") >= 0) {
            generator.use("a", "total_of_a");
        }
        return new GeneratedQuery(
                seed,
                generator.script.toString(),
                generator.tableByAlias.values().stream().distinct().sorted().toList());
    }

    private String createView(String name, String symbol) {
        String query = expand(symbol);
        script.append("create view %s as %s;\n".formatted(name, query));
        return name;
    }

    private String expand(String call) {
        String[] words = call.split(" ", -1);
        String left = words.length > 1 ? words[1] : "";
        String right = words.length > 2 ? words[2] : "";
        return switch (words[0]) {
            case "table" -> use(chooseTable(), left);
            case "again" -> use(tableByAlias.get(right), left);
            case "view" -> createView("view_" + left, "select") + " " + left;
            case "typed" -> {
                boolean tables = tableByAlias.containsKey(left) && tableByAlias.containsKey(right);
                yield fill(choose(tables ? "typed" : "match"), left, right);
            }
            default -> fill(choose(words[0]), left, right);
        };
    }

    /** Expands FROM items first, because the other symbols need to know which aliases are tables. */
    private String fill(Production production, String left, String right) {
        Map<String, String> names = new HashMap<>(Map.of("L", left, "R", right));
        String text = replace(production.template(), CHOICE, choice -> pick(List.of(choice.split("\\|", -1))));
        text = replace(text, ALIAS, alias -> names.computeIfAbsent(alias, _ -> "t" + ++aliases));
        return replace(replace(text, FROM_ITEM, this::expand), SYMBOL, this::expand);
    }

    private Production choose(String symbol) {
        if (!usedRequired && required.symbol().equals(symbol)) {
            usedRequired = true;
            return required;
        }
        List<Production> candidates =
                GRAMMAR.stream().filter(each -> each.symbol().equals(symbol)).toList();
        int total = candidates.stream().mapToInt(Production::weight).sum();
        int remaining = aliases < aliasLimit ? random.nextInt(total) : 0;
        int index = 0;
        while (remaining >= candidates.get(index).weight()) {
            remaining -= candidates.get(index++).weight();
        }
        return candidates.get(index);
    }

    /** Prefers an unused table, because the lookups of a second use can hide a wrong one. */
    private String chooseTable() {
        List<String> unused = Tables.NAMES.stream()
                .filter(table -> !tableByAlias.containsValue(table))
                .toList();
        return pick(unused.isEmpty() || random.nextInt(5) == 0 ? Tables.NAMES : unused);
    }

    private String use(String table, String alias) {
        tableByAlias.put(alias, table);
        return table + " " + alias;
    }

    private String pick(List<String> values) {
        return values.get(random.nextInt(values.size()));
    }

    private static String replace(String text, Pattern pattern, UnaryOperator<String> replacement) {
        return pattern.matcher(text).replaceAll(match -> Matcher.quoteReplacement(replacement.apply(match.group(1))));
    }

    private static List<Production> parse(String grammar) {
        List<Production> productions = new ArrayList<>();
        String symbol = "";
        for (String line : grammar.replaceAll("\\R {3,}", " ").lines().toList()) {
            if (line.startsWith("[")) {
                symbol = line.substring(1, line.length() - 1);
            } else if (!line.isBlank() && !line.startsWith("#")) {
                String[] parts = line.strip().split(" ", 2);
                productions.add(new Production(symbol, Integer.parseInt(parts[0]), parts[1]));
            }
        }
        return List.copyOf(productions);
    }
}
