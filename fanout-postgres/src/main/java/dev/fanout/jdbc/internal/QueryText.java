// SPDX-License-Identifier: Apache-2.0
package dev.fanout.jdbc.internal;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The SQL lexer. Finds and rewrites the parts of a query that are outside its comments, strings and quoted names. */
public final class QueryText {

    /**
     * Matches a string, a quoted name, a line comment or the start of a block comment. The lookahead lists their first
     * characters, so that the matcher does not try every alternative at every position. An escape string continues after a
     * doubled quote, and in the string on the next line.
     */
    private static final Pattern TOKEN = Pattern.compile("(?s)(?=[eE'\"/$-])(?:'[^']*+'|\"[^\"]*+\"|--[^\\r\\n]*+|/\\*"
            + "|(?<![\\w$\\P{ASCII}])(?:[eE]'(?:[^'\\\\]++|\\\\.|'(?:\\s|--[^\\r\\n]*+)*+')*+'"
            + "|(\\$[\\w\\P{ASCII}]*+\\$).*?\\1))");

    private static final Pattern COMMENT_DELIMITER = Pattern.compile("/\\*|\\*/");
    private static final Pattern ESCAPE = Pattern.compile("\\\\['\\\\]");
    private static final Pattern FINAL_SEMICOLONS = Pattern.compile(";[;\\s]*+\\z");
    private static final Pattern QUESTION_MARKS = Pattern.compile("\\?\\??");

    private QueryText() {}

    /** Overwrites comments with spaces, and strings, quoted names and an unclosed comment with double quotes. */
    public static String mask(String sql) {
        char[] masked = sql.toCharArray();
        Matcher token = TOKEN.matcher(sql);
        Matcher delimiter = COMMENT_DELIMITER.matcher(sql);
        for (int end = 0; token.find(end); ) {
            end = token.end();
            int depth = token.group().equals("/*") ? 1 : 0;
            while (depth > 0 && delimiter.find(end)) {
                depth += delimiter.group().equals("/*") ? 1 : -1;
                end = delimiter.end();
            }
            end = depth > 0 ? sql.length() : end;
            boolean comment = depth == 0 && "-/".indexOf(sql.charAt(token.start())) >= 0;
            Arrays.fill(masked, token.start(), end, comment ? ' ' : '"');
        }
        return new String(masked);
    }

    /** Replaces each match in the {@linkplain #mask masked} text, from left to right. */
    public static String replace(String sql, Pattern pattern, UnaryOperator<String> replacement) {
        StringBuilder result = new StringBuilder();
        int copied = 0;
        for (Matcher match = pattern.matcher(mask(sql)); match.find(); copied = match.end()) {
            result.append(sql, copied, match.start()).append(replacement.apply(match.group()));
        }
        return result.append(sql, copied, sql.length()).toString();
    }

    /**
     * Removes a byte order mark, and the final semicolon with the comments after it. All other comments and inner spaces
     * MUST stay, because stored fingerprints of documents hash the result.
     */
    public static String trim(String query) {
        String text = query.replaceFirst("^\\s*\\uFEFF", "").strip().replaceFirst(";$", "");
        Matcher end = FINAL_SEMICOLONS.matcher(mask(text));
        return end.find() ? text.substring(0, end.start()) : text;
    }

    /**
     * Doubles the question marks that the driver would take for parameters, and which it then restores. Drivers before 42.7.15
     * misread an escaped quote in the continuation of an escape string, so this writes it as a doubled quote.
     */
    public static String withoutParameters(String sql) {
        String masked = mask(sql);
        StringBuilder result = new StringBuilder(sql);
        Matcher token = TOKEN.matcher(sql);
        for (int at = masked.indexOf('"'); at >= 0 && token.find(at); at = masked.indexOf('"', token.end())) {
            if (Character.toUpperCase(sql.charAt(token.start())) == 'E') {
                // Escaped backslashes are matched too, so that the second one does not seem to escape a quote.
                String doubled = ESCAPE.matcher(token.group())
                        .replaceAll(pair -> pair.group().endsWith("'") ? "''" : "$0");
                result.replace(token.start(), token.end(), doubled);
            }
        }
        for (int i = masked.lastIndexOf('?'); i >= 0; i = masked.lastIndexOf('?', i - 1)) {
            result.insert(i, '?');
        }
        return result.toString();
    }

    /** Replaces the driver's parameters with the server's: {@code $1}, {@code $2} and so on. */
    public static String withNumberedParameters(String sql) {
        AtomicInteger count = new AtomicInteger();
        return replace(sql, QUESTION_MARKS, marks -> marks.equals("?") ? "$" + count.incrementAndGet() : marks);
    }
}
