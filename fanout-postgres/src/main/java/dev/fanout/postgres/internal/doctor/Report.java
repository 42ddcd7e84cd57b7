// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.doctor;

import dev.fanout.postgres.Doctor.Check;
import dev.fanout.postgres.Doctor.Finding;
import dev.fanout.postgres.Doctor.Severity;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Collects the findings of one check, and formats their parts. */
final class Report {

    private static final Pattern PLAIN_WORD = Pattern.compile("\\w[\\w.-]*");
    private static final Pattern QUOTED_COMMAND = Pattern.compile("`(fanout [^`]+)`");
    private static final int MAX_NAMES = 8;

    private final Check check;
    private final SchemaName schema;
    private final List<Finding> findings = new ArrayList<>();

    Report(Check check, SchemaName schema) {
        this.check = check;
        this.schema = schema;
    }

    /** Adds a finding whose remedy is a line of advice, followed by statements or commands. */
    void add(Severity severity, String problem, String... remedy) {
        findings.add(new Finding(check, severity, problem, String.join("\n", remedy)));
    }

    /** Adds a finding that a correct installation can have. */
    void advise(Severity severity, String problem, String remedy) {
        findings.add(new Finding(check, severity, problem, remedy, true));
    }

    List<Finding> findings() {
        return findings;
    }

    /** Returns a call of the command line, quoted for a POSIX shell. */
    String command(String... words) {
        return Arrays.stream(words)
                .map(word -> PLAIN_WORD.matcher(word).matches() ? word : "'" + word.replace("'", "'\\''") + "'")
                .collect(Collectors.joining(" ", "fanout ", schemaOption()));
    }

    /** Returns a problem's remedy, followed by each command that it quotes, for this schema. */
    String withCommands(String remedy) {
        return remedy
                + QUOTED_COMMAND
                        .matcher(remedy)
                        .results()
                        .map(match -> "\n" + match.group(1) + schemaOption())
                        .collect(Collectors.joining());
    }

    private String schemaOption() {
        return schema.value().equals("fanout") ? "" : " --schema " + schema.value();
    }

    static String list(List<String> names) {
        return names.size() <= MAX_NAMES
                ? String.join(", ", names)
                : String.join(", ", names.subList(0, MAX_NAMES)) + " and " + (names.size() - MAX_NAMES) + " more";
    }
}
