// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.regex.Pattern;

/** Validates and parses event revisions. */
final class Revisions {

    static final String RULE = "use a whole number from 1 to 999999999";

    private static final int MAX = 999_999_999;
    private static final Pattern DIGITS = Pattern.compile("[0-9]{1,9}");

    private Revisions() {}

    static int check(int revision) {
        if (revision < 1 || revision > MAX) {
            throw new IllegalArgumentException("invalid revision " + revision + ": " + RULE);
        }
        return revision;
    }

    /** Returns the revision in a header's value, or 0 if the value is not a revision. */
    static int parse(String value) {
        return DIGITS.matcher(value).matches() ? Integer.parseInt(value) : 0;
    }
}
