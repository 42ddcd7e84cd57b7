// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.doctor;

import dev.fanout.jdbc.internal.Quoting;
import dev.fanout.postgres.Doctor.Severity;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.schema.KnownMigrations;
import java.sql.SQLException;
import java.util.List;

/** Checks the schema's version and its sequences. */
record SchemaStateChecks(Database database, Server server, SchemaName schema) {

    private record Applied(String script, int checksum, boolean success, boolean required) {}

    private record Lagging(String name, boolean certain, String remedy) {}

    private record Shared(String entities, String remedy) {}

    void checkVersion(Report report) throws SQLException {
        if (!server.installed()) {
            reportNotInstalled(report);
            return;
        }
        List<Integer> known = KnownMigrations.checksums();
        List<Applied> applied = database.query(
                "schema/read-history",
                row -> new Applied(
                        row.getString("script"),
                        row.getInt("checksum"),
                        row.getBoolean("success"),
                        row.getBoolean("required")));
        for (int i = 0; i < Math.min(applied.size(), known.size()); i++) {
            Applied migration = applied.get(i);
            String subject = "Migration " + migration.script() + " of schema " + schema.value();
            if (!migration.success()) {
                report.add(
                        Severity.ERROR,
                        subject + " failed.",
                        "Undo what it left, remove its row from " + schema.quoted()
                                + ".flyway_schema_history, and run:",
                        report.command("migrate"));
                return;
            }
            if (migration.checksum() != known.get(i)) {
                report.add(
                        Severity.ERROR,
                        subject + " differs from version " + (i + 1) + " of this release.",
                        "Use the release that created the schema, or another schema.");
                return;
            }
        }
        String versions = "Schema " + schema.value() + " is at version " + applied.size()
                + ", and this release uses version " + known.size() + ".";
        if (applied.stream().skip(known.size()).anyMatch(Applied::required)) {
            report.add(
                    Severity.ERROR,
                    versions + " The schema no longer allows this release.",
                    "Upgrade fanout in this process to the release that migrated the schema.");
        } else if (applied.size() < known.size()) {
            report.add(
                    Severity.ERROR,
                    versions,
                    "If the application uses this release or is about to, run as the schema's owner:",
                    report.command("migrate"));
        }
    }

    private void reportNotInstalled(Report report) throws SQLException {
        String problem = "fanout is not installed in schema " + schema.value() + " of database " + server.database();
        List<String> foreign = database.query("schema/foreign-objects", row -> row.getString("name"));
        if (foreign.isEmpty()) {
            report.add(
                    Severity.ERROR,
                    problem + ".",
                    "Check the names of the database and the schema. To install, run with a role that may create the schema:",
                    report.command("migrate"));
        } else {
            report.add(
                    Severity.ERROR,
                    problem + ", which holds other objects, such as " + Report.list(foreign) + ".",
                    "Name the schema that the application uses. A new store needs a schema that is empty or does not exist.");
        }
    }

    void checkSequences(Report report) throws SQLException {
        for (String name : database.query("schema/misconfigured-sequences", row -> row.getString("name"))) {
            report.add(
                    Severity.ERROR,
                    "Sequence " + name + " caches, skips or reuses numbers, so ids can be out of order.",
                    "Run as the schema's owner:",
                    "alter sequence " + schema.quoted() + "." + Quoting.identifier(name)
                            + " cache 1 increment 1 no cycle;");
        }
        List<Lagging> lagging = database.query(
                "doctor/lagging-sequences",
                row -> new Lagging(row.getString("name"), row.getBoolean("certain"), row.getString("remedy")));
        List<String> behind = names(lagging, true);
        if (!behind.isEmpty()) {
            report.add(
                    Severity.ERROR,
                    "Sequences are behind their data, so appends can fail or stay unpublished: " + Report.list(behind)
                            + ".",
                    "Raise them, which briefly blocks appends. If a restore caused this, and not logical replication, also run "
                            + report.command("restored") + ".",
                    lagging.getFirst().remedy());
        }
        List<String> unreadable = names(lagging, false);
        if (!unreadable.isEmpty()) {
            report.add(
                    Severity.UNKNOWN,
                    "Sequences were restarted and may be behind their data, but role " + server.role()
                            + " may not read them: " + Report.list(unreadable) + ".",
                    "Run as the schema's owner, and then run the doctor again:",
                    "grant select on all sequences in schema " + schema.quoted() + " to " + server.role() + ";");
        }
        for (Shared shared : database.query(
                "doctor/shared-entity-numbers",
                row -> new Shared(row.getString("entities"), row.getString("remedy")))) {
            report.add(
                    Severity.ERROR,
                    "Entities share a number from a sequence that was behind, so their tenants can receive each other's events: "
                            + shared.entities() + ".",
                    "Stop the application, and run this as the schema's owner, with the tenant of the entity that was created"
                            + " last in place of <tenant>. Then rebuild the children of both entities.",
                    shared.remedy());
        }
    }

    private static List<String> names(List<Lagging> lagging, boolean certain) {
        return lagging.stream()
                .filter(each -> each.certain() == certain)
                .map(Lagging::name)
                .toList();
    }
}
