// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.doctor;

import dev.fanout.postgres.Doctor.Severity;
import dev.fanout.postgres.internal.jdbc.Statements;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Compares the role's privileges with those that the install script grants to an appender and a runner. */
final class PrivilegeCheck {

    private static final Pattern TABLE_GRANT =
            Pattern.compile("(?m)^grant ([a-z, ]+) on (\\$\\{schema}\\.[^;]+?)\\s+to \\$\\{roles}_(\\w+);");

    private final Database database;
    private final Server server;

    PrivilegeCheck(Database database, Server server) {
        this.database = database;
        this.server = server;
    }

    private record Privilege(String action, String kind, String name, String object) {

        String label() {
            return action + " on " + (kind.equals("schema") ? "schema " : "") + name;
        }
    }

    void check(Report report) throws SQLException {
        List<Privilege> lacking = database.query(
                "doctor/lacking-privileges",
                row -> new Privilege(
                        row.getString("privilege"),
                        row.getString("kind"),
                        row.getString("name"),
                        row.getString("object")));
        Set<String> ofAppender = grantedTo(Set.of("reader", "appender"));
        Set<String> ofRunner = grantedTo(Set.of("runner"));
        ofRunner.removeAll(ofAppender);

        List<Privilege> toAppend = lacking.stream()
                .filter(each -> !each.kind().equals("table") || ofAppender.contains(each.label()))
                .toList();
        if (!toAppend.isEmpty()) {
            report.add(
                    Severity.ERROR, problem(toAppend, "every process"), "Run as the schema's owner:", grants(toAppend));
        }
        List<Privilege> toRun =
                lacking.stream().filter(each -> ofRunner.contains(each.label())).toList();
        if (!toRun.isEmpty()) {
            // A role with none of a runner's DELETE privileges may be an appender on purpose.
            List<String> missing = toRun.stream().map(Privilege::label).toList();
            boolean appender = ofRunner.stream()
                    .filter(label -> label.startsWith("delete"))
                    .allMatch(missing::contains);
            report.add(
                    appender ? Severity.WARNING : Severity.ERROR,
                    problem(toRun, "a process that calls start()"),
                    "Unless this role only appends, run as the schema's owner:",
                    grants(toRun));
        }
    }

    private String problem(List<Privilege> missing, String user) {
        return "Role " + server.role() + " lacks privileges that " + user + " needs: "
                + Report.list(missing.stream().map(Privilege::label).toList()) + ".";
    }

    private String grants(List<Privilege> missing) {
        Map<String, String> objects = new LinkedHashMap<>();
        for (Privilege each : missing) {
            objects.merge(each.action() + " on " + each.kind(), each.object(), (first, next) -> first + ", " + next);
        }
        return objects.entrySet().stream()
                .map(grant -> "grant " + grant.getKey() + " " + grant.getValue() + " to " + server.role() + ";")
                .collect(Collectors.joining("\n"));
    }

    /** Returns the labels of the table privileges that the script grants directly to these roles. */
    private static Set<String> grantedTo(Set<String> roles) {
        Set<String> labels = new HashSet<>();
        Matcher grant = TABLE_GRANT.matcher(Statements.raw("script/grants.sql"));
        while (grant.find()) {
            if (roles.contains(grant.group(3))) {
                for (String action : grant.group(1).split(",", -1)) {
                    for (String table : grant.group(2).replace("${schema}.", "").split(",", -1)) {
                        labels.add(action.strip() + " on " + table.strip());
                    }
                }
            }
        }
        return labels;
    }
}
