// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Makes error messages from application code safe to store, and groups them for operators. */
public final class Causes {

    /** The maximum length. Keeps messages that embed a stack trace from adding megabytes to every listing. */
    static final int MAX_LENGTH = 4_000;

    private static final char REPLACEMENT = '\uFFFD';

    private static final int MAX_MESSAGES = 20;
    private static final Pattern KEY = Pattern.compile("[0-9a-f]{1,64}");
    private static final Pattern WORD_WITH_DIGIT = Pattern.compile("[A-Za-z_-]*+[0-9][0-9A-Za-z_-]*+");

    /**
     * An SQLState, a number that is named as a status, or a number from 400 to 599 that is named as a response, precedes a
     * reason phrase, or is where Spring, Feign or a mail server puts the status. Any other number may be an id or an amount.
     * MUST match the SQL function {@code code_key}.
     */
    private static final Pattern CODE = Pattern.compile("(?:sql[ _]?state[^a-z0-9]{0,4}[0-9a-z]{5}"
            + "|(?:http(?:/[0-9.]+ )?|status|errno|ora-|(?:status|error|exit|response|result|reply)[ _-]?code)"
            + "[^a-z0-9]{0,4}[0-9]{1,5}"
            + "|(?:(?:^|[^a-z])(?:code|smtp[a-z]*)|status|response|responded|answered|replied|tunnel failed, got"
            + "|(?:server|service|gateway|api|endpoint) returned)(?: was| is| with)?[^a-z0-9]{0,4}[45][0-9]{2}|error [45][0-9]{2}"
            + "|(?:^|[^0-9a-z_ #/=-] ?|(?:with|got|was|received|returned) )[45][0-9]{2}(?=] during | : [^a-z0-9]| +on [a-z]+ request|[ -][45][.][0-9]+[.]|[ :(-]{1,3}(?:bad.request"
            + "|unauthorized|payment.required|forbidden|not.found|method.not|not.acceptable|proxy.auth|request.time|conflict|gone"
            + "|length.required|precondition|(?:payload|content|request.entity|uri).too|unsupported.media|unprocessable|locked"
            + "|failed.dependency|too.many.requests|internal.server|not.implemented|bad.gateway|service.(?:temporarily.)?unavailable"
            + "|gateway.time|insufficient.storage|client error|server error)))(?![0-9a-z_])");

    private Causes() {}

    /** Returns the part of a cause by which it is grouped and listed: its first line, up to 1,000 characters. */
    public static String message(String cause) {
        return left(cause, 1_000).split("\n", 2)[0];
    }

    /** Returns the key of a cause's {@linkplain ParkedCause group}. PostgreSQL forms the same groups of parked entities, with other keys. */
    public static String key(String cause) {
        String message = message(cause);
        StringBuilder pattern =
                new StringBuilder(left(WORD_WITH_DIGIT.matcher(message).replaceAll("0"), 300));
        CODE.matcher(message.toLowerCase(Locale.ROOT))
                .results()
                .forEach(code -> pattern.append('\n').append(code.group()));
        return Long.toHexString(
                UUID.nameUUIDFromBytes(pattern.toString().getBytes(UTF_8)).getMostSignificantBits());
    }

    /** Returns a key that an operator has given, or refuses it. */
    public static String checkKey(String cause) {
        if (!KEY.matcher(Objects.requireNonNull(cause, "cause")).matches()) {
            throw new IllegalArgumentException(
                    "malformed cause key; use the key of a group, not the text of its cause");
        }
        return cause;
    }

    /**
     * Returns a line for each of up to 20 different messages, with its count, and one for the rest. The most frequent message of each
     * group comes first, so that the ids in one group's messages cannot displace another group.
     */
    public static List<String> summarize(Stream<String> messages) {
        Map<String, Long> counts =
                messages.collect(Collectors.groupingBy(one -> one, TreeMap::new, Collectors.counting()));
        Set<String> groups = new HashSet<>();
        List<String> first = new ArrayList<>();
        List<String> further = new ArrayList<>();
        counts.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .forEachOrdered(one -> (groups.add(key(one.getKey())) ? first : further)
                        .add(String.format(Locale.ROOT, "%,d x %s", one.getValue(), one.getKey())));
        int omitted = counts.size() - MAX_MESSAGES;
        return Stream.concat(
                        Stream.concat(first.stream(), further.stream()).limit(MAX_MESSAGES),
                        omitted > 0 ? Stream.of(String.format(Locale.ROOT, "and %,d more", omitted)) : Stream.empty())
                .toList();
    }

    private static String left(String text, int codePoints) {
        return text.substring(
                0, text.offsetByCodePoints(0, Math.min(codePoints, text.codePointCount(0, text.length()))));
    }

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
            boolean storable = point != 0 && Character.getType(point) != Character.SURROGATE;
            int next = i + Character.charCount(point);
            kept.appendCodePoint(storable && next <= MAX_LENGTH ? point : REPLACEMENT);
            i = next;
        }
        return kept.toString();
    }
}
