// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import java.nio.charset.StandardCharsets;
import java.util.UUID;
import java.util.regex.Pattern;

/** Groups causes like the column {@code parked_entity.cause_key} in PostgreSQL. The keys themselves differ. */
final class CauseKeys {

    private static final Pattern WORD_WITH_DIGIT = Pattern.compile("[A-Za-z_-]*+[0-9][0-9A-Za-z_-]*+");

    private CauseKeys() {}

    static String of(String cause) {
        String firstLine = left(cause, 1_000).split("\n", 2)[0];
        String pattern = left(WORD_WITH_DIGIT.matcher(firstLine).replaceAll("0"), 300);
        return Long.toHexString(
                UUID.nameUUIDFromBytes(pattern.getBytes(StandardCharsets.UTF_8)).getMostSignificantBits());
    }

    private static String left(String text, int codePoints) {
        return text.substring(
                0, text.offsetByCodePoints(0, Math.min(codePoints, text.codePointCount(0, text.length()))));
    }
}
