// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi.internal;

import dev.fanout.EntityRef;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;

/** Formats the values in a remedy, so that its commands and declarations work as printed. */
public final class RemedyText {

    private RemedyText() {}

    /** Quotes a word for bash or zsh. Also escapes a backtick, which would end the command within a remedy. */
    public static String word(String value) {
        if (value.matches("[^`\\p{C}\\p{Zl}\\p{Zp}]+")) {
            return value.matches("[\\w@%+:,./-]+") ? value : "'" + value.replace("'", "'\\''") + "'";
        }
        return "$'" + HexFormat.of().withPrefix("\\x").formatHex(value.getBytes(StandardCharsets.UTF_8)) + "'";
    }

    /** Quotes an argument that may look like an option. No option can follow it. */
    public static String argument(String value) {
        return (value.startsWith("-") ? "-- " : "") + word(value);
    }

    public static String tenantOption(EntityRef entity) {
        return entity.tenant().equals(EntityRef.DEFAULT_TENANT) ? "" : " --tenant=" + word(entity.tenant());
    }

    /** Returns the key of a named entry in a properties file. Spring Boot needs brackets around a name with a dot. */
    public static String property(String prefix, String name) {
        return prefix + (name.matches("[\\w-]+") ? "." + name : "[" + name.replace(":", "\\:") + "]");
    }

    /** Returns a clause that tells the user to let a stream include others. */
    public static String including(String stream, List<String> sources) {
        return "add `including(\"" + String.join("\", \"", sources) + "\")` to stream '" + stream
                + "' (in Spring Boot, add " + String.join(",", sources) + " to " + property("fanout.streams", stream)
                + ".including)";
    }
}
