// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Validates names and other text that fanout stores. */
final class Names {

    static final int MAX_NAME = 127;

    private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9][a-zA-Z0-9._:-]*");

    private Names() {}

    /** Checks the name of a stream, child, filter or node. These are parts of lease names and notifications. */
    static String check(String what, @Nullable String name) {
        if (name == null || name.length() > MAX_NAME || !NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("invalid " + what + " " + Texts.quoted(name)
                    + ": use 1 to 127 letters, digits, '.', '_', ':' or '-', and start with a letter or a digit"
                    + (what.equals("filter")
                            ? ". This names a function; to select event types, pass Filter.type(..)"
                            : ""));
        }
        return name;
    }

    /**
     * Checks a tenant, an entity type, an event type or a header name. Tenant, entity type and id share one index
     * entry, which PostgreSQL limits to 2,704 bytes; 127 + 127 + 512 characters take at most 2,298.
     */
    static String checkPrintable(String what, @Nullable String name) {
        if (name == null || name.isEmpty() || name.length() > MAX_NAME || !Texts.isPrintable(name)) {
            throw new IllegalArgumentException("invalid " + what + " " + Texts.quoted(name) + ": use 1 to " + MAX_NAME
                    + " printable characters (no control characters, line separators or bidirectional controls)");
        }
        return name;
    }

    static String checkText(String what, @Nullable String text, int max) {
        return checkText(what, text, 1, max);
    }

    static String checkText(String what, @Nullable String text, int min, int max) {
        if (text == null || text.length() < min || text.length() > max) {
            throw new IllegalArgumentException(
                    "invalid " + what + " " + Texts.quoted(text) + ": use " + min + " to " + max + " characters");
        }
        if (!storable(text)) {
            throw new IllegalArgumentException("invalid " + what + " " + Texts.quoted(text)
                    + ": PostgreSQL stores neither the NUL character nor half of a surrogate pair; remove it");
        }
        return text;
    }

    /** Whether PostgreSQL can hold the text: no NUL, and every surrogate in its pair. */
    static boolean storable(String text) {
        return Texts.allMatch(text, point -> point != 0 && Character.getType(point) != Character.SURROGATE);
    }
}
