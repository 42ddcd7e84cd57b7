// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import org.jspecify.annotations.Nullable;

/** Makes error messages from application code safe to store. */
public final class Causes {

    /** The maximum length. Keeps messages that embed a stack trace from adding megabytes to every listing. */
    static final int MAX_LENGTH = 4_000;

    private static final char REPLACEMENT = '\uFFFD';

    private Causes() {}

    /**
     * Truncates text to 4,000 characters and replaces NUL and unpaired surrogates, which PostgreSQL rejects.
     *
     * @param text any text, or null
     * @return text that every store accepts; empty for null
     */
    public static String storable(@Nullable String text) {
        if (text == null) {
            return "";
        }
        int length = Math.min(text.length(), MAX_LENGTH);
        StringBuilder kept = new StringBuilder(length);
        int i = 0;
        while (i < length) {
            int point = text.codePointAt(i);
            boolean storable = point != 0 && !isSurrogate(point);
            int next = i + Character.charCount(point);
            kept.appendCodePoint(storable && next <= MAX_LENGTH ? point : REPLACEMENT);
            i = next;
        }
        return kept.toString();
    }

    private static boolean isSurrogate(int point) {
        return point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE;
    }
}
