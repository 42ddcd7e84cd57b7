// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.internal.text.JsonText;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.core.JsonParser;

/**
 * Parses the path of a filter condition: {@code payload}, then 1 to 16 steps. A step is {@code .name}, or a JSON string
 * in brackets for any other key, as in {@code payload.labels["app.kubernetes.io/name"]}.
 */
final class FilterPath {

    private static final String ROOT = "payload";
    private static final int MAX_STEPS = 16;
    private static final Pattern PLAIN_STEP = Pattern.compile("\\.([^\\s\\p{Cntrl}.,:*\"'\\\\\\[\\]{}()]{1,127})");
    private static final Pattern QUOTED_STEP = Pattern.compile("\\[(\"(?:[^\"\\\\]|\\\\.){0,762}+\")]");
    private static final int MAX_QUOTED_KEY = 127;

    private FilterPath() {}

    /** Returns the single spelling of a path, which uses brackets only where a key needs them. */
    static String canonical(String path) {
        StringBuilder text = new StringBuilder(ROOT);
        for (String key : keys(path)) {
            text.append(PLAIN_STEP.matcher("." + key).matches() ? "." + key : "[" + Literals.quoted(key) + "]");
        }
        return text.toString();
    }

    /** Returns the object keys along a path; throws {@link IllegalArgumentException} if it is malformed. */
    static List<String> keys(String path) {
        List<String> keys = new ArrayList<>();
        int at = ROOT.length();
        while (at < path.length() && keys.size() < MAX_STEPS) {
            boolean quoted = path.charAt(at) == '[';
            Matcher step = (quoted ? QUOTED_STEP : PLAIN_STEP).matcher(path).region(at, path.length());
            if (!step.lookingAt()) {
                throw invalid(path);
            }
            keys.add(quoted ? unquoted(step.group(1), path) : step.group(1));
            at = step.end();
        }
        if (!path.startsWith(ROOT) || keys.isEmpty() || at < path.length()) {
            throw invalid(path);
        }
        return keys;
    }

    private static String unquoted(String json, String path) {
        String key;
        try {
            key = JsonText.read(json, JsonParser::getString);
        } catch (CodecException malformed) {
            throw invalid(path);
        }
        if (key.length() > MAX_QUOTED_KEY || !Names.storable(key)) {
            throw invalid(path);
        }
        return key;
    }

    private static IllegalArgumentException invalid(String path) {
        return new IllegalArgumentException("invalid path " + Texts.quoted(path) + ": write payload.<member> or"
                + " payload.<member>.<member>, up to 16 members of up to 127 characters. Write a member that contains"
                + " white space, quotes, brackets or any of . , : * as a JSON string in brackets: payload[\"a.b\"]");
    }
}
