// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads libpq's connection service files. A message MUST NOT quote a line, which can hold a password. */
final class ServiceFile {

    private ServiceFile() {}

    /** Returns a service's parameters from the user's file, or else from the system's. */
    static Map<String, String> read(String service, Map<String, String> environment) {
        String home = environment.getOrDefault("HOME", System.getProperty("user.home"));
        String own = environment.getOrDefault("PGSERVICEFILE", "");
        CommandFailure.requireDecoded("PGSERVICEFILE", own);
        CommandFailure.requireDecoded("PGSYSCONFDIR", environment.get("PGSYSCONFDIR"));
        List<Path> files = new ArrayList<>();
        files.add(own.isEmpty() ? Path.of(home, ".pg_service.conf") : Path.of(own));
        if (environment.containsKey("PGSYSCONFDIR")) {
            files.add(Path.of(environment.get("PGSYSCONFDIR"), "pg_service.conf"));
        }
        return files.stream()
                .filter(Files::exists)
                .flatMap(file -> section(file, service).stream())
                .findFirst()
                .orElseThrow(() -> CommandFailure.usage(
                        "the service is not defined in " + files,
                        "Check the service's name, and PGSERVICEFILE or PGSYSCONFDIR."));
    }

    private static Optional<Map<String, String>> section(Path file, String service) {
        List<String> lines;
        try {
            lines = Files.readAllLines(file).stream().map(String::strip).toList();
        } catch (IOException e) {
            throw CommandFailure.usage("cannot read " + file, "Check its permissions, and that it is UTF-8.");
        }
        int header = lines.indexOf("[" + service + "]");
        if (header < 0) {
            return Optional.empty();
        }
        Map<String, String> parameters = new LinkedHashMap<>();
        for (int i = header + 1; i < lines.size() && !lines.get(i).startsWith("["); i++) {
            String[] pair = lines.get(i).split("=", 2);
            if (pair.length == 2 && pair[0].matches("\\w+")) {
                parameters.putIfAbsent(pair[0], pair[1]);
            } else if (!lines.get(i).isEmpty() && !lines.get(i).startsWith("#")) {
                throw CommandFailure.usage(
                        "line " + (i + 1) + " of " + file + " is not valid", "Write name=value, without spaces.");
            }
        }
        return Optional.of(parameters);
    }
}
