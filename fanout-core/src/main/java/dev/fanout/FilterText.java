// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.Filter.Condition;
import dev.fanout.Filter.Operator;
import dev.fanout.internal.text.JsonText;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * The JSON form of a filter. Members may come in any order, because {@code jsonb} reorders them. An unknown member is
 * rejected, because ignoring a condition would let too many events pass.
 *
 * @param types the type patterns; empty for any type
 * @param conditions the payload conditions
 */
record FilterText(List<String> types, List<Condition> conditions) {

    static String write(List<String> types, List<Condition> conditions) {
        List<String> members = new ArrayList<>();
        if (!types.isEmpty()) {
            members.add("\"type\": " + list(types.stream().map(Literals::quoted).toList()));
        }
        if (!conditions.isEmpty()) {
            members.add("\"where\": "
                    + list(conditions.stream().map(FilterText::write).toList()));
        }
        return "{" + String.join(", ", members) + "}";
    }

    private static String write(Condition condition) {
        String value = switch (condition.operator()) {
            case EQUALS -> condition.values().getFirst();
            case IN -> list(condition.values());
            case EXISTS -> "true";
        };
        String operator = condition.operator().name().toLowerCase(Locale.ROOT);
        return "{\"path\": " + Literals.quoted(condition.path()) + ", \"" + operator + "\": " + value + "}";
    }

    private static String list(List<String> values) {
        return "[" + String.join(", ", values) + "]";
    }

    /** Parses a filter; throws {@link IllegalArgumentException} if it is malformed. */
    static FilterText parse(String json) {
        try {
            return JsonText.read(json, parser -> new Parser(parser).filter());
        } catch (CodecException malformed) {
            throw new IllegalArgumentException(
                    "not a filter: " + Texts.oneLine(json, 300) + ": " + malformed.getMessage(), malformed);
        }
    }

    /** Each method starts at the first token of its value, and stops at the last. */
    private record Parser(JsonParser json) {

        FilterText filter() {
            List<String> types = new ArrayList<>();
            List<Condition> conditions = new ArrayList<>();
            members(name -> {
                switch (name) {
                    case "type" -> {
                        if (json.isExpectedStartArrayToken()) {
                            elements(() -> types.add(string()));
                        } else {
                            types.add(string());
                        }
                        JsonText.require(!types.isEmpty(), json, "a type expected; leave 'type' out for any");
                    }
                    case "where" -> {
                        if (json.isExpectedStartArrayToken()) {
                            elements(() -> conditions.add(condition()));
                        } else {
                            members(path ->
                                    conditions.add(new Condition(path, Operator.EQUALS, List.of(Literals.read(json)))));
                        }
                    }
                    default -> throw JsonText.malformed(json, "'type' or 'where' expected, not " + Texts.quoted(name));
                }
            });
            JsonText.require(json.nextToken() == null, json, "nothing more expected");
            return new FilterText(types, conditions);
        }

        private Condition condition() {
            ConditionParts conditionParts = new ConditionParts();
            members(name -> {
                switch (name) {
                    case "path" -> conditionParts.path = string();
                    case "equals" ->
                        conditionParts.compares(json, Operator.EQUALS).add(Literals.read(json));
                    case "in" -> {
                        List<String> values = conditionParts.compares(json, Operator.IN);
                        elements(() -> values.add(Literals.read(json)));
                    }
                    case "exists" -> {
                        conditionParts.compares(json, Operator.EXISTS);
                        expect(JsonToken.VALUE_TRUE, "'true' expected after 'exists'");
                    }
                    default ->
                        throw JsonText.malformed(
                                json, "'path', 'equals', 'in' or 'exists' expected, not " + Texts.quoted(name));
                }
            });
            if (conditionParts.path == null || conditionParts.operator == null) {
                throw JsonText.malformed(json, "a condition needs 'path' and one of 'equals', 'in' and 'exists'");
            }
            return new Condition(conditionParts.path, conditionParts.operator, conditionParts.values);
        }

        private String string() {
            expect(JsonToken.VALUE_STRING, "a string expected");
            return json.getString();
        }

        private void members(java.util.function.Consumer<String> each) {
            expect(JsonToken.START_OBJECT, "'{' expected");
            for (String name = json.nextName(); name != null; name = json.nextName()) {
                json.nextToken();
                each.accept(name);
            }
        }

        private void elements(Runnable each) {
            expect(JsonToken.START_ARRAY, "'[' expected");
            while (json.nextToken() != JsonToken.END_ARRAY) {
                each.run();
            }
        }

        private void expect(JsonToken token, String why) {
            JsonText.require(json.hasToken(token), json, why);
        }
    }

    private static final class ConditionParts {
        private final List<String> values = new ArrayList<>();
        private @Nullable String path;
        private @Nullable Operator operator;

        List<String> compares(JsonParser json, Operator how) {
            JsonText.require(operator == null, json, "a condition has one of 'equals', 'in' and 'exists', not two");
            operator = how;
            return values;
        }
    }
}
