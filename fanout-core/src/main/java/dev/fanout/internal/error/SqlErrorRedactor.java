// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.error;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Removes the values of rows from SQL errors, and from the copies that frameworks and applications make of their messages.
 *
 * <p>PostgreSQL shows values in an error's detail, hint and context, and in the message of a data exception or a {@code RAISE}.
 * The driver adds the parameters of a batch. Both translate their texts, so the SQLState decides what is kept, and the driver's
 * structured fields supply it. Only a copy whose exception was dropped is recognized by its words.
 *
 * <p>Uses reflection, because the core does not depend on JDBC.
 */
public final class SqlErrorRedactor {

    private static final int MAX_EXCEPTIONS = 100;

    /** A shorter field could match an unrelated word of a wrapper's message. */
    private static final int MIN_FIELD = 8;

    /** States whose message, detail and hint describe the schema, the session or the server. Syntax errors quote their input. */
    private static final Pattern ABOUT_SCHEMA =
            Pattern.compile("(08|0A|25|26|28|2B|2D|3D|3F|40|53|55|57|58|FO)...|42(?!60[12])...|2200H");

    /** States whose message has only names, although the detail may show a row. */
    private static final Pattern ABOUT_ROW = Pattern.compile("(21|23|27|44|54)...|P000[23]");

    /** States with which fanout's own functions raise messages that operators need. */
    private static final Pattern RAISED_BY_FANOUT = Pattern.compile("(53|54|FO)...|40001|42704|42809");

    /** Matches the context of fanout's functions that raise states which applications raise too. */
    private static final Pattern IN_FANOUT_FUNCTION =
            Pattern.compile("^.*\\b(?:document_publish|emit|check_streams|checked_text|checked_header_bytes)\\(");

    private static final String OMITTED = "the raised message is omitted";

    /** A value may contain quotes, so this reaches to the last one. SQL Server puts a key in parentheses after it. */
    private static final Pattern QUOTED = Pattern.compile("(?s)(?:[\"«»]|(?<!\\p{L})')(?:.*[\"«»')]|.*)");

    private static final Pattern AFTER_COLON = Pattern.compile("(?s)[:：](?! ?\"\\.{3}\"$).+");

    /** Spares a type's length, as in {@code varchar(5)}. */
    private static final Pattern NUMBER = Pattern.compile("(?<![\\w(,$])\\d[\\w.-]*");

    /** Starts the driver's message, in each language of the server. */
    private static final Pattern SEVERITY =
            Pattern.compile("(?<!\\p{Lu})(?:ERROR|ERRORE|ERREUR|ERRO|FEHLER|FEL|ОШИБКА|ПОМИЛКА|错误|오류|შეცდომა): ");

    /** Starts a further field of the driver's message: in any language, or in English after the lines were joined. */
    private static final Pattern FIELD = Pattern.compile("\n {2}\\p{L}[^\n:：]{0,20}[:：]|\\s(?:Detail|Hint|Where): ");

    /** The exact words of the driver, Spring or the server. An application's own message may have a severity too. */
    private static final Pattern SQL_WORDING = Pattern.compile("(?s)PSQLException: |getNextException"
            + "|\\bSQL \\[.*\\]; ERROR: |(?:Statement|Connection)Callback; |could not execute \\w+ \\[|PL/pgSQL function "
            + "|Batch entry \\d+ (?:(?i:insert into|update \\S+ set|delete from|merge into) |.* was aborted: )"
            + "|\n {2}(?:D[eé]tt?a[gil]\\p{L}+|Hint|Where|Position|Wobei|Où|Dove|Onde|Szczegóły|Ayrıntı"
            + "|[\\p{IsCyrillic}\\p{IsHan}]+) ?[:：]"
            + "|invalid input (?:syntax|value) for |violates [\\w -]{1,12} constraint|violates check option"
            + "|field value out of range: |is out of range for type |syntax error (?:at or near|in ts\\w+:) \""
            + "|malformed \\w+ literal: \"|ERROR: invalid value \".*\" for \"|time zone \".*\" not recognized");

    private static final Pattern RAISE_CONTEXT = Pattern.compile("PL/pgSQL.{0,500}(?:RAISE|ASSERT)");

    /** Occurs in a message that quotes only names, or that this class has written. */
    private static final Pattern NAMES_ONLY =
            Pattern.compile("^[^:]*(?:violates|does not exist|already exists|is ambiguous|is of type)| \\(SQLSTATE ");

    private static final String VERB = "(?i:insert|update|delete|merge|select|with|call)\\b";

    /** The statement of a failed batch, in English and in the driver's translations. */
    private static final Pattern BATCH = Pattern.compile(
            "(?s)(Batch entry \\d+ )(?:.*?(?= was aborted: )|.*)" + "|(\\d )" + VERB + ".*(?=getNextException)");

    /** A statement as Spring, Hibernate and jOOQ quote it. */
    private static final Pattern STATEMENT = Pattern.compile(
            "(?<=SQL |grammar |\\] )\\[\\s*+(?:/\\*|--|" + VERB + ")(?:[^'\\]]++|'[^']*+'?|\\](?!;| \\[|$))*+");

    private static final Pattern FROM_FIRST_LITERAL = Pattern.compile("(?s)(?:'|\\$\\$|(?<![\\w$?])\\d).*");
    private static final Pattern JDBI_ARGUMENTS = Pattern.compile("(?s) \\[statement:\".*");

    /** The driver's words before a value that it cannot convert, unless this class has removed the value. */
    private static final Pattern CONVERSION = Pattern.compile("(?s)(Cannot cast to boolean:|Trailing junk on timestamp:"
            + "|Bad value for type [\\w/. ]+:|Conversion to type \\w+ failed:|is open or closed:) (?!\"?\\.{3}).+");

    private SqlErrorRedactor() {}

    /** Removes values from a text that may repeat the SQL errors to which an exception refers. */
    public static String redact(String text, Throwable owner) {
        // Longest first, because a batch's message contains the server's, which contains its fields.
        Map<String, String> copies = new TreeMap<>(
                Comparator.comparingInt(String::length).reversed().thenComparing(Comparator.naturalOrder()));
        for (Throwable error : related(owner)) {
            Object fields = call(error, "getServerErrorMessage");
            if (fields == null && !isBatch(error) && !isOtherDataError(error)) {
                continue;
            }
            String safe = describe(error);
            copies.put(Objects.toString(error.getMessage(), ""), safe);
            CauseChain.of(isOtherDataError(error) ? error.getCause() : null).stream()
                    .map(cause -> Objects.toString(cause.getMessage(), ""))
                    .filter(value -> value.length() >= MIN_FIELD && !safe.contains(value))
                    .forEach(value -> copies.putIfAbsent(value, "..."));
            for (String field : List.of("getMessage", "getDetail", "getHint", "getWhere")) {
                String value = text(fields, field);
                if (value.length() >= MIN_FIELD && !safe.contains(value)) {
                    copies.putIfAbsent(value, field.equals("getMessage") ? message(error) : "...");
                }
            }
        }
        copies.remove("");
        return copies.isEmpty() ? redact(text) : replace(text, List.copyOf(copies.entrySet()));
    }

    private static String replace(String text, List<Map.Entry<String, String>> copies) {
        if (copies.isEmpty()) {
            return withoutErrorValues(withoutLiterals(text));
        }
        String original = copies.getFirst().getKey();
        List<Map.Entry<String, String>> shorter = copies.subList(1, copies.size());
        StringBuilder result = new StringBuilder();
        int from = 0;
        for (int at = text.indexOf(original); at >= 0; at = text.indexOf(original, from)) {
            result.append(replace(text.substring(from, at), shorter))
                    .append(copies.getFirst().getValue());
            from = at + original.length();
        }
        return result + replace(text.substring(from), shorter);
    }

    /** Removes values from the statements and PostgreSQL errors that a text repeats, if it has their exact wording. */
    public static String redact(String text) {
        String rest = withoutLiterals(text);
        return SQL_WORDING.matcher(text).find() ? withoutErrorValues(rest) : rest;
    }

    private static String withoutLiterals(String text) {
        String rest = CONVERSION.matcher(text).replaceFirst("$1 ...");
        return STATEMENT
                .matcher(JDBI_ARGUMENTS.matcher(rest).replaceFirst(""))
                .replaceAll(statement -> Matcher.quoteReplacement(
                        FROM_FIRST_LITERAL.matcher(statement.group()).replaceFirst("...")));
    }

    private static String withoutErrorValues(String text) {
        String rest = BATCH.matcher(text).replaceAll("$1$2...");
        Matcher severity = SEVERITY.matcher(rest);
        if (!severity.find()) {
            return rest;
        }
        String[] parts = FIELD.split(rest.substring(severity.end()), 2);
        String message = parts.length > 1 && RAISE_CONTEXT.matcher(parts[1]).find() ? OMITTED : parts[0];
        return rest.substring(0, severity.end())
                + (NAMES_ONLY.matcher(message).find()
                        ? message
                        : withoutQuoted(message).replaceAll(": -?\\d\\S*", ": ..."));
    }

    /** Returns the message of an SQL error without values, and without the severity and further fields of a server's error. */
    public static String message(Throwable error) {
        Object fields = call(error, "getServerErrorMessage");
        if (fields == null) {
            return isBatch(error) ? message(reason(error)) : describe(error);
        }
        String state = state(error);
        if (isRaised(error)) {
            // The first line of this context names the function and its line. Later lines may quote statements.
            return OMITTED
                    + text(fields, "getWhere")
                            .lines()
                            .limit(1)
                            .filter(RAISE_CONTEXT.asPredicate())
                            .map(", see "::concat)
                            .findFirst()
                            .orElse("");
        }
        String message = text(fields, "getMessage");
        return ABOUT_SCHEMA.matcher(state).matches() || ABOUT_ROW.matcher(state).matches()
                ? message
                : withoutValues(message);
    }

    /** Returns the text that replaces the whole message of an SQL error. */
    private static String describe(Throwable error) {
        String whole = Objects.toString(error.getMessage(), "");
        Object fields = call(error, "getServerErrorMessage");
        if (fields == null) {
            if (isBatch(error)) {
                return "a batch failed: " + describe(reason(error));
            }
            if (!isOtherDataError(error) || SEVERITY.matcher(whole).lookingAt()) {
                return withoutErrorValues(withoutLiterals(whole));
            }
            // R2DBC passes on the message of a violation alone, which has only names in double quotes.
            boolean namesOnly = state(error).startsWith("23") && whole.chars().noneMatch(c -> "'(:".indexOf(c) >= 0);
            return namesOnly ? whole : state(error).equals("P0001") ? OMITTED : withoutValues(whole);
        }
        boolean aboutSchema = ABOUT_SCHEMA.matcher(state(error)).matches() && !isRaised(error);
        if (aboutSchema && text(fields, "getWhere").isEmpty()) {
            return whole;
        }
        StringBuilder safe = new StringBuilder(text(fields, "getSeverity") + ": " + message(error));
        safe.append(" (SQLSTATE ").append(state(error));
        append(safe, ", table ", text(fields, "getTable"));
        append(safe, ", column ", text(fields, "getColumn"));
        append(safe, ", constraint ", text(fields, "getConstraint"));
        append(safe, ", position ", text(fields, "getPosition").replaceFirst("^0$", ""));
        safe.append(')');
        if (aboutSchema) {
            append(safe, "\n  Detail: ", text(fields, "getDetail"));
            append(safe, "\n  Hint: ", text(fields, "getHint"));
        }
        return safe.toString();
    }

    private static void append(StringBuilder text, String label, String value) {
        if (!value.isEmpty()) {
            text.append(label).append(value);
        }
    }

    private static String withoutQuoted(String message) {
        return QUOTED.matcher(message).replaceFirst("\"...\"");
    }

    private static String withoutValues(String message) {
        String rest = AFTER_COLON.matcher(withoutQuoted(message)).replaceFirst(": ...");
        return NUMBER.matcher(rest).replaceAll("...");
    }

    /** Returns whether a function wrote the message, and so may have put a value anywhere. Class 38 is for other languages. */
    private static boolean isRaised(Throwable error) {
        Object fields = call(error, "getServerErrorMessage");
        return (text(fields, "getRoutine").equals("exec_stmt_raise")
                        || state(error).matches("P000[014]|38..."))
                && !RAISED_BY_FANOUT.matcher(state(error)).matches()
                && !IN_FANOUT_FUNCTION.matcher(text(fields, "getWhere")).find();
    }

    private static boolean isBatch(Throwable error) {
        return error.getClass().getName().equals("java.sql.BatchUpdateException")
                && (error.getCause() != null || call(error, "getNextException") != null);
    }

    private static Throwable reason(Throwable batch) {
        return call(batch, "getNextException") instanceof Throwable next
                ? next
                : Objects.requireNonNull(batch.getCause());
    }

    /**
     * Returns whether an error without the server's fields is about data, and is not just a wrapper of another SQL error. Its
     * causes are then those of a conversion, and may quote the value in any form.
     */
    public static boolean isOtherDataError(Throwable error) {
        return (state(error).matches("2[23]...|P0001") || SqlErrors.stateOf(error) == SqlState.DATA)
                && CauseChain.of(error).stream()
                        .skip(1)
                        .allMatch(cause -> state(cause).isEmpty());
    }

    /** JDBC and R2DBC spell the getter differently. */
    private static String state(@Nullable Throwable error) {
        String state = text(error, "getSQLState");
        return state.isEmpty() ? text(error, "getSqlState") : state;
    }

    /** Returns an exception with its causes, next exceptions and suppressed exceptions, and theirs. */
    private static List<Throwable> related(Throwable owner) {
        List<Throwable> found = new ArrayList<>(List.of(owner));
        for (int i = 0; i < found.size() && i < MAX_EXCEPTIONS; i++) {
            Throwable one = found.get(i);
            Stream.concat(Stream.of(one.getCause(), call(one, "getNextException")), Stream.of(one.getSuppressed()))
                    .filter(other -> other instanceof Throwable && !found.contains(other))
                    .limit(MAX_EXCEPTIONS)
                    .forEachOrdered(other -> found.add((Throwable) other));
        }
        return found.subList(0, Math.min(found.size(), MAX_EXCEPTIONS));
    }

    static String text(@Nullable Object owner, String getter) {
        return Objects.toString(call(owner, getter), "");
    }

    static @Nullable Object call(@Nullable Object owner, String getter) {
        try {
            return owner == null ? null : owner.getClass().getMethod(getter).invoke(owner);
        } catch (ReflectiveOperationException | LinkageError absent) {
            return null;
        }
    }
}
