// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.doctor;

import dev.fanout.postgres.Doctor.Severity;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.internal.schema.KnownMigrations;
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
record PrivilegeCheck(Database database, Server server) {

    private static final Pattern TABLE_GRANT =
            Pattern.compile("(?m)^grant ([a-z, ]+) on (\\$\\{schema}\\.[^;]+?)\\s+to \\$\\{roles}_(\\w+);");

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
        checkOwners(report);
    }

    private void checkOwners(Report report) throws SQLException {
        record Misowned(String name, boolean ofSuperuser, boolean fails, String remedy) {}
        List<Misowned> objects;
        try (Database.Session session = database.connect()) {
            objects = session
                    .query(
                            KnownMigrations.misownedObjects(database.sql("schema/misowned-objects")),
                            row -> new Misowned(
                                    row.getString("name"),
                                    row.getBoolean("of_superuser"),
                                    row.getBoolean("fails"),
                                    row.getString("remedy")))
                    .stream()
                    .filter(object -> !object.ofSuperuser())
                    .toList();
        }
        String problem = "These objects belong to another role than fanout's tables: "
                + Report.list(objects.stream().map(Misowned::name).toList()) + ". ";
        String remedy = "Run as a superuser, or as a member of both roles:\n"
                + objects.stream().map(Misowned::remedy).collect(Collectors.joining("\n"));
        if (objects.stream().anyMatch(Misowned::fails)) {
            report.add(
                    Severity.ERROR,
                    problem
                            + "That role lacks the owner's privileges, so appends can fail after the server's next restart.",
                    remedy);
        } else if (!objects.isEmpty()) {
            report.advise(
                    Severity.WARNING,
                    problem + "Appends can fail once that role loses the owner's privileges.",
                    remedy);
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
