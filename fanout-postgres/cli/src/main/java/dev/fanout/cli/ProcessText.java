// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads the process's arguments and environment. Under {@code LANG=C} the JVM replaces their non-ASCII bytes with
 * U+FFFD. Linux keeps the original bytes in {@code /proc}, and this class decodes those as UTF-8.
 */
final class ProcessText {

    private ProcessText() {}

    static List<String> arguments(String[] args) {
        List<String> decoded = List.of(args);
        List<String> original = isDamaged(decoded) ? read("/proc/self/cmdline") : List.of();
        if (original.size() <= args.length) {
            return decoded;
        }
        List<String> last = original.subList(original.size() - args.length, original.size());
        // The two differ if the launcher took arguments from a file.
        return ascii(last).equals(ascii(decoded)) ? last : decoded;
    }

    static Map<String, String> environment() {
        Map<String, String> environment = new HashMap<>(System.getenv());
        if (isDamaged(environment.values())) {
            for (String entry : read("/proc/self/environ")) {
                int equals = entry.indexOf('=');
                if (equals > 0) {
                    environment.put(entry.substring(0, equals), entry.substring(equals + 1));
                }
            }
        }
        return environment;
    }

    private static boolean isDamaged(Collection<String> texts) {
        return texts.stream().anyMatch(text -> text.indexOf(0xFFFD) >= 0);
    }

    private static List<String> ascii(List<String> texts) {
        return texts.stream().map(text -> text.replaceAll("\\P{ASCII}", "")).toList();
    }

    private static List<String> read(String file) {
        try {
            List<String> entries = List.of(new String(Files.readAllBytes(Path.of(file)), UTF_8).split("\0", -1));
            return entries.subList(0, entries.size() - 1);
        } catch (IOException notLinux) {
            return List.of();
        }
    }
}
