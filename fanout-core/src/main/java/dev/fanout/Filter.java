// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A declarative filter on event type and payload, which can be stored and displayed. Immutable.
 *
 * <pre>{@code
 * Filter.type("asset.*").where("payload.kind").in("class", "record")
 * }</pre>
 *
 * <p>An event passes if its type matches a pattern and every condition holds. A pattern is an exact type ({@code
 * asset.renamed}) or a prefix that ends in {@code .*} ({@code asset.*} matches types that start with {@code asset.},
 * but not {@code asset}). Write a literal asterisk as {@code \*}. The payload is parsed once for all conditions, and
 * only if the type matches.
 *
 * <p>A path selects nested members of JSON objects: {@code payload.owner.name}. A key that contains a dot, white space
 * or other punctuation is a JSON string in brackets: {@code payload.labels["app.version"]}.
 *
 * <p>Only values of the same JSON type can be equal. Strings are case-sensitive, and numbers compare by value ({@code
 * 1} equals {@code 1.0} and {@code 10e-1}). {@code true}, {@code false} and {@code null} equal only themselves. An
 * object or array equals nothing and is not searched, but it exists, as does the value {@code null}.
 *
 * <p>No condition holds for a missing path, so the default tombstone, whose payload is {@code null}, passes none. If a
 * child filters by payload and must receive deletions, include the filtered members in the tombstone with {@link
 * Append#deleted(String, Object)}.
 */
public final class Filter {

    private static final int MAX_TYPES = 256;
    private static final int MAX_CONDITIONS = 64;
    private static final int MAX_VALUES = 1024;
    private static final String ANY_SUFFIX = ".*";
    private static final Pattern UNESCAPED_ASTERISK = Pattern.compile("(?<!\\\\)\\*");

    private final Set<String> types;
    private final Set<String> prefixes;
    private final List<Condition> conditions;
    private final PayloadConditions payload;

    /** How a condition compares. */
    public enum Operator {
        /** The value at the path equals the given value. */
        EQUALS,
        /** The value at the path equals one of the given values. */
        IN,
        /** The path has a value, which may be {@code null}. */
        EXISTS
    }

    /**
     * A condition on the payload.
     *
     * @param path the path from {@code payload} through object members
     * @param operator the comparison
     * @param values the values as sorted JSON text: one for {@link Operator#EQUALS}, several for {@link Operator#IN},
     *     none for {@link Operator#EXISTS}. Numbers are in canonical form, so equal values have equal text
     */
    public record Condition(String path, Operator operator, List<String> values) {

        /**
         * Checks path and values, and puts the values in order.
         *
         * @throws IllegalArgumentException if the path or a value is malformed, or there are too many or too few
         */
        public Condition {
            Objects.requireNonNull(operator, "operator");
            Objects.requireNonNull(values, "values");
            path = FilterPath.canonical(Objects.requireNonNull(path, "path"));
            values = List.copyOf(
                    new TreeSet<>(values.stream().map(Literals::canonical).toList()));
            if (operator == Operator.IN && values.size() == 1) {
                operator = Operator.EQUALS;
            }
            checkNumber(path, operator, values.size());
        }

        private static void checkNumber(String path, Operator operator, int values) {
            boolean fits = switch (operator) {
                case EQUALS -> values == 1;
                case IN -> values > 0 && values <= MAX_VALUES;
                case EXISTS -> values == 0;
            };
            if (!fits) {
                throw new IllegalArgumentException("condition on " + Texts.oneLine(path, 200) + " has " + values
                        + " values; "
                        + (operator == Operator.EXISTS
                                ? "exists takes none"
                                : operator == Operator.EQUALS ? "equals takes one" : "in takes 1 to " + MAX_VALUES));
            }
        }

        /** Returns the condition in readable form. */
        @Override
        public String toString() {
            return switch (operator) {
                case EQUALS -> path + " = " + values.getFirst();
                case IN -> path + " in (" + String.join(", ", values) + ")";
                case EXISTS -> path + " exists";
            };
        }
    }

    Filter(Collection<String> types, Collection<String> prefixes, List<Condition> conditions) {
        this.types = sorted(types);
        this.prefixes = sorted(prefixes);
        this.conditions = List.copyOf(conditions);
        if (types.size() + prefixes.size() > MAX_TYPES) {
            throw new IllegalArgumentException("filter names " + (types.size() + prefixes.size()) + " types; at most "
                    + MAX_TYPES + " are allowed: use a prefix such as 'asset.*'");
        }
        if (conditions.size() > MAX_CONDITIONS) {
            throw new IllegalArgumentException(
                    "filter has " + conditions.size() + " conditions; at most " + MAX_CONDITIONS + " are allowed");
        }
        this.payload = new PayloadConditions(this.conditions);
    }

    private static Set<String> sorted(Collection<String> texts) {
        return Collections.unmodifiableSet(new TreeSet<>(texts));
    }

    /**
     * Creates a filter that matches any of the given type patterns.
     *
     * @param pattern a type, or a prefix that ends in {@code .*}
     * @param more further patterns
     * @return the filter
     * @throws IllegalArgumentException if a pattern is malformed
     */
    public static Filter type(String pattern, String... more) {
        return ofTypes(
                Stream.concat(Stream.of(pattern), Stream.of(Objects.requireNonNull(more, "more")))
                        .toList(),
                List.of());
    }

    /**
     * Creates a filter that matches any of the given event types.
     *
     * @param type an event type
     * @param more further event types
     * @return the filter
     * @since 0.9.0
     */
    public static Filter of(EventType<?> type, EventType<?>... more) {
        Stream<EventType<?>> all = Stream.concat(Stream.of(type), Stream.of(more));
        return new Filter(all.map(EventType::name).toList(), List.of(), List.of());
    }

    /**
     * Creates a filter that matches every type, for filtering by payload only.
     *
     * @return the filter
     */
    public static Filter anyType() {
        return new Filter(List.of(), List.of(), List.of());
    }

    /**
     * Parses the output of {@link #json()}, or the short form, which has one type and maps paths to required values:
     * <code>{"type": "work.assigned", "where": {"payload.lang": "typescript"}}</code>.
     *
     * @param json the JSON text
     * @return the filter
     * @throws IllegalArgumentException if the text is malformed
     */
    public static Filter parse(String json) {
        FilterText text = FilterText.parse(Objects.requireNonNull(json, "json"));
        List<Condition> conditions = text.conditions();
        return text.types().isEmpty()
                ? new Filter(List.of(), List.of(), conditions)
                : ofTypes(text.types(), conditions);
    }

    private static Filter ofTypes(List<String> patterns, List<Condition> conditions) {
        List<String> types = new ArrayList<>();
        List<String> prefixes = new ArrayList<>();
        for (String pattern : patterns) {
            Objects.requireNonNull(pattern, "type");
            boolean prefix = pattern.endsWith(ANY_SUFFIX);
            String name = typeName(pattern, prefix);
            (prefix ? prefixes : types).add(prefix ? name + "." : name);
        }
        return new Filter(types, prefixes, conditions);
    }

    /** An asterisk that belongs to the name must be escaped, so that a mistyped wildcard is an error. */
    private static String typeName(String pattern, boolean prefix) {
        String name = prefix ? pattern.substring(0, pattern.length() - ANY_SUFFIX.length()) : pattern;
        if (UNESCAPED_ASTERISK.matcher(name).find()) {
            throw invalidPattern(pattern, "write \\* for an asterisk that is part of the type");
        }
        try {
            return Names.checkPrintable("event type", name.replace("\\*", "*"));
        } catch (IllegalArgumentException malformed) {
            throw invalidPattern(pattern, malformed.getMessage());
        }
    }

    private static IllegalArgumentException invalidPattern(String pattern, @Nullable String why) {
        return new IllegalArgumentException("invalid type pattern " + Texts.quoted(pattern)
                + ": write a type such as 'asset.renamed', a prefix such as 'asset.*', or use anyType() (" + why + ")");
    }

    private static String escaped(String name) {
        return name.replace("*", "\\*");
    }

    /**
     * Starts a payload condition, which must hold in addition to the existing ones.
     *
     * @param path the path from {@code payload} through object members, such as {@code payload.owner.name}
     * @return a builder that completes the condition
     * @throws IllegalArgumentException if the path is malformed
     */
    @CheckReturnValue
    public Where where(String path) {
        return new Where(this, new Condition(path, Operator.EXISTS, List.of()).path());
    }

    /** Completes a condition on a path. */
    public static final class Where {
        private final Filter before;
        private final String path;

        private Where(Filter before, String path) {
            this.before = before;
            this.path = path;
        }

        /**
         * Requires the value at the path to equal the given value.
         *
         * @param value text, a number, a boolean, or null for the JSON value {@code null}
         * @return the filter
         * @throws IllegalArgumentException if the value is anything else
         */
        @CheckReturnValue
        public Filter equalTo(@Nullable Object value) {
            return before.and(new Condition(path, Operator.EQUALS, List.of(Literals.of(value))));
        }

        /**
         * Requires the value at the path to equal one of the given values.
         *
         * @param values texts, numbers, booleans, or nulls for the JSON value {@code null}
         * @return the filter
         * @throws IllegalArgumentException if there is no value, or one is anything else
         */
        @CheckReturnValue
        public Filter in(@Nullable Object... values) {
            return before.and(new Condition(
                    path,
                    Operator.IN,
                    Stream.of(Objects.requireNonNull(values, "values"))
                            .map(Literals::of)
                            .toList()));
        }

        /**
         * Requires the path to have a value, which may be the JSON value {@code null}.
         *
         * @return the filter
         */
        @CheckReturnValue
        public Filter exists() {
            return before.and(new Condition(path, Operator.EXISTS, List.of()));
        }
    }

    /**
     * Adds a condition, such as one from another filter's {@link #conditions()}.
     *
     * @param condition what must also hold for the payload
     * @return the filter
     * @throws IllegalArgumentException if the filter would have more than 64 conditions
     */
    @CheckReturnValue
    public Filter and(Condition condition) {
        List<Condition> all = new ArrayList<>(conditions);
        all.add(condition);
        return new Filter(types, prefixes, all);
    }

    /**
     * Tests an event.
     *
     * @param event the event
     * @return whether it passes
     * @throws CodecException if there are conditions, and the payload is not JSON
     */
    public boolean passes(Event event) {
        return passesType(event.type()) && payload.holds(event.payload().json());
    }

    /**
     * Tests only an event type.
     *
     * @param type an event's type
     * @return whether events of the type can pass
     */
    public boolean passesType(String type) {
        if (isAnyType() || types.contains(type)) {
            return true;
        }
        for (String prefix : prefixes) {
            if (type.startsWith(prefix)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether the filter matches every type.
     *
     * @return true if no type is named
     */
    public boolean isAnyType() {
        return types.isEmpty() && prefixes.isEmpty();
    }

    /**
     * Returns the types named exactly.
     *
     * @return the types, sorted
     */
    public Set<String> types() {
        return types;
    }

    /** {@return the type prefixes, such as {@code asset.}, sorted} */
    public Set<String> prefixes() {
        return prefixes;
    }

    /** {@return the payload conditions in declaration order} */
    public List<Condition> conditions() {
        return conditions;
    }

    /**
     * Returns the filter as one JSON object, to be stored: {@code {"type": ["asset.*"], "where": [{"path":
     * "payload.kind", "in": ["class", "record"]}]}}.
     *
     * @return the text, the same for equal filters
     */
    public String json() {
        return FilterText.write(patterns(), conditions);
    }

    private List<String> patterns() {
        return Stream.concat(
                        types.stream().map(Filter::escaped), prefixes.stream().map(prefix -> escaped(prefix) + "*"))
                .sorted()
                .toList();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Filter that
                && types.equals(that.types)
                && prefixes.equals(that.prefixes)
                && conditions.equals(that.conditions);
    }

    @Override
    public int hashCode() {
        return Objects.hash(types, prefixes, conditions);
    }

    /** Returns the filter in readable form: {@code type in (asset.*) and payload.kind in ("class", "record")}. */
    @Override
    public String toString() {
        String ofType = isAnyType() ? "any type" : "type in (" + String.join(", ", patterns()) + ")";
        return Stream.concat(Stream.of(ofType), conditions.stream().map(Condition::toString))
                .collect(Collectors.joining(" and "));
    }
}
