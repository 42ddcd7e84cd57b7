// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.spi.Causes;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.json.JsonMapper;

/** Compares two contents: as JSON values if both are JSON, and otherwise as text. */
final class ContentDiff {

    private static final int MAX_FIELDS = 20;
    private static final int MAX_PATH = 200;
    private static final ObjectReader READER = JsonMapper.builder()
            .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS, DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build()
            .readerFor(Object.class);

    private ContentDiff() {}

    /** Returns the paths of the first differing fields; none if the contents are equal. */
    static List<String> fields(String expected, String actual) {
        if (expected.equals(actual)) {
            return List.of();
        }
        try {
            Object left = READER.readValue(expected);
            Object right = READER.readValue(actual);
            List<String> paths = new ArrayList<>();
            if (!Objects.equals(left, right)) {
                compare("$", left, right, paths);
            }
            return paths;
        } catch (JacksonException | NumberFormatException notJson) {
            return List.of("$");
        }
    }

    private static void compare(String path, @Nullable Object expected, @Nullable Object actual, List<String> paths) {
        if (expected instanceof Map<?, ?> left && actual instanceof Map<?, ?> right) {
            Set<String> names = new TreeSet<>();
            left.keySet().forEach(name -> names.add(name.toString()));
            right.keySet().forEach(name -> names.add(name.toString()));
            for (String name : names) {
                if (left.containsKey(name) && right.containsKey(name)) {
                    compare(path + "." + name, left.get(name), right.get(name), paths);
                } else {
                    add(path + "." + name, paths);
                }
            }
        } else if (expected instanceof List<?> left && actual instanceof List<?> right && left.size() == right.size()) {
            for (int i = 0; i < left.size(); i++) {
                compare(path + "[" + i + "]", left.get(i), right.get(i), paths);
            }
        } else if (!Objects.equals(expected, actual) && !isSameNumber(expected, actual)) {
            add(path, paths);
        }
    }

    private static boolean isSameNumber(@Nullable Object expected, @Nullable Object actual) {
        return expected instanceof Number
                && actual instanceof Number
                && new BigDecimal(expected.toString()).compareTo(new BigDecimal(actual.toString())) == 0;
    }

    private static void add(String path, List<String> paths) {
        if (paths.size() < MAX_FIELDS) {
            paths.add(Causes.storable(path.substring(0, Math.min(path.length(), MAX_PATH))));
        }
    }
}
