// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.doctor;

import dev.fanout.postgres.Doctor.Severity;
import dev.fanout.postgres.internal.jdbc.Statements;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;

/** Checks the server's configuration, as far as fanout's guarantees depend on it. */
record ServerChecks(Database database, Server server) {

    private static final String LOST_COMMITS = "can lose committed events, also after their delivery";

    /** The spellings that {@code pg_db_role_setting} can hold. */
    private static final Set<String> OFF = Set.of("off", "false", "no", "0");

    /** Shorter timeouts end ordinary statements of the engine on a busy server. */
    private static final long MIN_TIMEOUT_MILLIS = 1_000;

    /**
     * A value that applies to this session or to another writer.
     *
     * @param target what {@code ALTER} must name to change it; empty if the client has set it
     * @param own whether it applies to this session
     */
    private record Setting(String name, String value, String target, boolean own) {}

    private record Standbys(int required, int available, String physical) {}

    private record Fault(String name, String remedy) {}

    private record Child(String name, boolean unaudited) {}

    private record Identity(boolean hidesTimeline, boolean hidesCluster) {}

    void checkDurability(Report report) throws SQLException {
        Standbys standbys = database.query(
                        "doctor/standbys",
                        row -> new Standbys(row.getInt("required"), row.getInt("available"), row.getString("physical")))
                .getFirst();
        for (Setting setting : settings()) {
            boolean off = OFF.contains(setting.value());
            switch (setting.name()) {
                case "fsync", "full_page_writes" -> {
                    if (off && !server.managedStorage()) {
                        add(
                                report,
                                Severity.WARNING,
                                setting,
                                "on",
                                "a power failure can corrupt the database, and " + LOST_COMMITS);
                    }
                }
                case "synchronous_commit" -> {
                    if (off) {
                        add(report, Severity.WARNING, setting, "on", "a server crash " + LOST_COMMITS);
                    } else if (setting.value().equals("local") && standbys.required() > 0) {
                        add(report, Severity.WARNING, setting, "on", "a failover " + LOST_COMMITS);
                    }
                }
                case "zero_damaged_pages", "ignore_checksum_failure" -> {
                    if (!off) {
                        add(
                                report,
                                Severity.WARNING,
                                setting,
                                "off",
                                "a damaged page can lose events without an error");
                    }
                }
                default -> {}
            }
        }
        if (!server.standby() && !server.managedStorage()) {
            checkStandbys(standbys, report);
        }
        for (Fault fault : faults("doctor/unlogged-relations")) {
            report.add(
                    Severity.WARNING,
                    fault.name() + " is unlogged, so a server crash or a failover resets it.",
                    "Run as its owner. The statement blocks access while it runs:",
                    fault.remedy());
        }
    }

    private static void checkStandbys(Standbys standbys, Report report) {
        if (standbys.available() < standbys.required()) {
            report.add(
                    Severity.ERROR,
                    "Commits hang for lack of synchronous standbys: synchronous_standby_names requires "
                            + standbys.required() + ", and the server has " + standbys.available() + ".",
                    "Start the standbys, or correct synchronous_standby_names.");
        } else if (standbys.required() == 0 && !standbys.physical().isEmpty()) {
            report.advise(
                    Severity.WARNING,
                    "Every standby is asynchronous (" + standbys.physical() + "), so a failover " + LOST_COMMITS + ".",
                    "List the standbys that can be promoted in synchronous_standby_names, or rebuild external stores after each failover.");
        }
    }

    void checkSettings(Report report) throws SQLException {
        for (Setting setting : settings()) {
            String value = setting.value();
            switch (setting.name()) {
                case "session_replication_role" -> {
                    if (value.equals("replica")) {
                        add(
                                report,
                                setting.own() ? Severity.ERROR : Severity.WARNING,
                                setting,
                                "origin",
                                "triggers do not fire: documents miss changes, and erasures are incomplete");
                    }
                }
                case "array_nulls", "standard_conforming_strings" -> {
                    if (OFF.contains(value) && (setting.name().equals("array_nulls") || !server.installed())) {
                        add(report, Severity.ERROR, setting, "on", "fanout refuses to start");
                    }
                }
                case "statement_timeout", "lock_timeout", "transaction_timeout", "idle_session_timeout" -> {
                    long millis = Long.parseLong(value.replace("ms", ""));
                    if (millis > 0 && millis < MIN_TIMEOUT_MILLIS) {
                        add(report, Severity.WARNING, setting, "'60s'", "delivery can fail repeatedly under load");
                    }
                }
                case "search_path" -> {
                    if (value.matches(".*,\\s*\"?pg_catalog\"?\\s*(,.*)?")) {
                        add(
                                report,
                                Severity.WARNING,
                                setting,
                                value.replaceAll(",\\s*\"?pg_catalog\"?", ""),
                                "another schema can override the operators and types that fanout uses");
                    }
                }
                default -> {}
            }
        }
        for (Fault fault : faults("doctor/disabled-triggers")) {
            report.add(
                    Severity.ERROR,
                    "Trigger " + fault.name() + " is disabled, so fanout's tables become inconsistent.",
                    "Run as the schema's owner, or as a superuser for a foreign key's trigger:",
                    fault.remedy());
        }
    }

    void checkFailover(Report report) throws SQLException {
        Identity identity = database.query(
                        "doctor/hidden-identity",
                        row -> new Identity(row.getBoolean("hides_timeline"), row.getBoolean("hides_cluster")))
                .getFirst();
        String problem;
        if (identity.hidesTimeline()) {
            problem =
                    "fanout cannot detect a failover or a point-in-time restore: the server refuses pg_current_wal_lsn or pg_walfile_name to the schema's owner.";
        } else if (server.managedStorage()) {
            problem =
                    "fanout may not detect a failover or a restore: Aurora and Neon recover in their storage, which need not change the WAL timeline.";
        } else if (identity.hidesCluster()) {
            problem =
                    "fanout may not detect a move to another cluster: the server refuses pg_control_system to the schema's owner.";
        } else {
            return;
        }
        List<Child> children = database.query(
                "doctor/unaudited-children", row -> new Child(row.getString("child"), row.getBoolean("unaudited")));
        List<String> unaudited =
                children.stream().filter(Child::unaudited).map(Child::name).toList();
        // Until the first child is attached, the application's stores are unknown.
        if (!children.isEmpty() && unaudited.isEmpty()) {
            return;
        }
        report.advise(
                Severity.WARNING,
                problem + " External stores can then keep events that the database has lost.",
                "Declare an audit for " + (unaudited.isEmpty() ? "each external store" : Report.list(unaudited))
                        + ", and run `" + report.command("restored")
                        + "` after every failover or restore."
                        + (server.managedStorage()
                                ? ""
                                : " If only a privilege is missing, grant EXECUTE to the owner."));
    }

    private static void add(Report report, Severity severity, Setting setting, String safe, String consequence) {
        String state = setting.name() + " is " + setting.value();
        String effect = ", so " + consequence + ".";
        String statement = "alter " + setting.target() + " set " + setting.name() + " = " + safe + ";";
        switch (setting.target()) {
            case "" ->
                report.add(
                        severity,
                        state + " for this connection" + effect,
                        "Remove the setting from the JDBC URL's options and from the pool's initial SQL.");
            case "system" ->
                report.add(
                        severity,
                        state + effect,
                        "Correct it where the server's command line or your provider sets it. Otherwise, run as a superuser:",
                        statement,
                        Statements.raw("script/reload-settings.sql").strip());
            default ->
                report.add(
                        severity,
                        state + " for " + setting.target() + effect,
                        "Run as an administrator, and reconnect:",
                        statement);
        }
    }

    private List<Setting> settings() throws SQLException {
        return database.query(
                "doctor/settings",
                row -> new Setting(
                        row.getString("name"), row.getString("value"), row.getString("target"), row.getBoolean("own")));
    }

    private List<Fault> faults(String statement) throws SQLException {
        return database.query(statement, row -> new Fault(row.getString("name"), row.getString("remedy")));
    }
}
