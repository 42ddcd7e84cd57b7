// SPDX-License-Identifier: Apache-2.0
package dev.fanout.jdbc.internal;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Prepares an application's query, which may be the content of a file, for use as a subquery. */
public final class QueryText {

    /** Matches a string, a quoted name, a line comment, the start of a block comment, a word or another character. */
    private static final Pattern TOKEN = Pattern.compile("(?s)[eE]'(?:[^'\\\\]++|\\\\.|'(?:\\s|--[^\\r\\n]*+)*+')*+'"
            + "|'[^']*+'|\"[^\"]*+\"|(\\$[\\w\\P{ASCII}]*+\\$).*?\\1" + "|--[^\\r\\n]*+|/\\*|[\\w$\\P{ASCII}]++|\\S");

    private static final Pattern COMMENT_DELIMITER = Pattern.compile("/\\*|\\*/");

    private QueryText() {}

    /**
     * Removes a byte order mark, and the final semicolon with the comments after it. All other comments and inner spaces
     * MUST stay, because stored fingerprints of documents hash the result.
     */
    public static String trim(String query) {
        String text = query.replaceFirst("^\\s*\\uFEFF", "").strip().replaceFirst(";$", "");
        Matcher token = TOKEN.matcher(text);
        int end = text.length();
        int depth = 0; // block comments nest
        while (token.find()) {
            String found = token.group();
            if (depth > 0 || found.equals("/*")) {
                depth += found.equals("/*") ? 1 : -1;
                token.usePattern(depth > 0 ? COMMENT_DELIMITER : TOKEN);
            } else if (!found.startsWith("--")) {
                end = found.equals(";") ? Math.min(end, token.start()) : text.length();
            }
        }
        return depth > 0 ? text : text.substring(0, end);
    }
}
