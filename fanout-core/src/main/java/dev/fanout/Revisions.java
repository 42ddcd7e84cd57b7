// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

/** Validates and parses event revisions. */
final class Revisions {

    static final String RULE = "use a whole number from 1 to 999999999";

    private static final int MAX = 999_999_999;
    private static final int MAX_DIGITS = 9;

    private Revisions() {}

    static int check(int revision) {
        if (revision < 1 || revision > MAX) {
            throw new IllegalArgumentException("invalid revision " + revision + ": " + RULE);
        }
        return revision;
    }

    /** Returns the revision in a header's value, or 0 if the value is not a revision. */
    static int parse(String value) {
        if (value.length() > MAX_DIGITS) {
            return 0;
        }
        int revision = 0;
        for (int i = 0; i < value.length(); i++) {
            char digit = value.charAt(i);
            if (digit < '0' || digit > '9') {
                return 0;
            }
            revision = revision * 10 + (digit - '0');
        }
        return revision;
    }
}
