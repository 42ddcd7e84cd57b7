// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.sql;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Converts keys and ids to and from text. A single column is its own text. The columns of a composite key are joined
 * by colons, with {@code %25} for a percent sign and {@code %3A} for a colon. Ids are stored, so this cannot change.
 */
public final class Keys {

    private Keys() {}

    public static String join(List<String> parts) {
        return parts.size() == 1
                ? parts.getFirst()
                : parts.stream()
                        .map(part -> part.replace("%", "%25").replace(":", "%3A"))
                        .collect(Collectors.joining(":"));
    }

    /** Returns the SQL equivalent of {@link #join}. Its value is null if a column is. */
    public static String expression(List<String> columns) {
        List<String> texts = columns.stream()
                .map(column -> "(" + column + "::text collate \"C\")")
                .toList();
        return texts.size() == 1
                ? texts.getFirst()
                : texts.stream()
                        .map(text -> "replace(replace(" + text + ", '%', '%25'), ':', '%3A')")
                        .collect(Collectors.joining(" || ':' || ", "(", ")"));
    }

    /** Returns the values of each column. Omits a key with another number of columns, which no row can have. */
    public static List<List<String>> columns(Collection<String> keys, int width) {
        if (width == 1) {
            return new ArrayList<>(List.of(List.copyOf(keys)));
        }
        List<List<String>> columns = new ArrayList<>();
        for (int i = 0; i < width; i++) {
            columns.add(new ArrayList<>());
        }
        for (String key : keys) {
            String[] parts = key.split(":", -1);
            for (int i = 0; parts.length == width && i < width; i++) {
                columns.get(i).add(parts[i].replace("%3A", ":").replace("%25", "%"));
            }
        }
        return columns;
    }

    /** Rewrites keys for another order of the same columns. */
    public static Collection<String> reorder(Collection<String> keys, List<String> from, List<String> to) {
        if (from.equals(to)) {
            return keys;
        }
        List<List<String>> values = columns(keys, from.size());
        return IntStream.range(0, values.getFirst().size())
                .mapToObj(row -> join(to.stream()
                        .map(name -> values.get(from.indexOf(name)).get(row))
                        .toList()))
                .toList();
    }

    /** Reads a JSON array of strings. The application's codec is not used, because it may be configured for anything. */
    public static List<String> parse(String json) {
        List<String> keys = new ArrayList<>();
        for (int at = json.indexOf('"'); at >= 0; at = json.indexOf('"', at + 1)) {
            StringBuilder key = new StringBuilder();
            for (at++; json.charAt(at) != '"'; at++) {
                char c = json.charAt(at);
                if (c != '\\') {
                    key.append(c);
                } else if (json.charAt(++at) == 'u') {
                    key.append((char) Integer.parseInt(json.substring(at + 1, at + 5), 16));
                    at += 4;
                } else {
                    int control = "bfnrt".indexOf(json.charAt(at));
                    key.append(control < 0 ? json.charAt(at) : "\b\f\n\r\t".charAt(control));
                }
            }
            keys.add(key.toString());
        }
        return keys;
    }

    /** Returns the first bytes of a text's SHA-256 hash, in hexadecimal. */
    public static String hash(String text, int bytes) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(hash, 0, bytes);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns a name that needs no quotes, from a readable prefix and a hash of all that identifies the object. */
    public static String name(String readable, String identity) {
        String plain = readable.replaceAll("[^A-Za-z0-9]+", "_").toLowerCase(Locale.ROOT);
        return plain.substring(0, Math.min(plain.length(), 44)) + "_" + hash(identity, 4);
    }
}
