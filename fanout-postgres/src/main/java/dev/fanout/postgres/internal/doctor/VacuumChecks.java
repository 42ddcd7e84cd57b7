// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.doctor;

import dev.fanout.internal.text.Units;
import dev.fanout.postgres.Doctor.Severity;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Checks that vacuum can remove dead rows from the store's tables. */
record VacuumChecks(Database database, Server server, Limits limits) {

    /** A transaction of unknown age is ignored if it ends within this time. */
    private static final Duration OBSERVATION = Duration.ofSeconds(2);

    private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(200);

    /** The age of a hidden transaction is zero. */
    private record Transaction(
            String what, boolean prepared, String horizon, boolean hidden, Duration age, String remedy) {}

    private record Setting(String what, String remedy) {}

    private record Table(
            String name,
            String object,
            long dead,
            long live,
            long bytes,
            boolean enabled,
            boolean due,
            String tuning) {}

    void checkTransactions(Report report) throws SQLException {
        List<Transaction> open = openTransactions();
        for (Transaction transaction : open) {
            if (isLong(transaction)) {
                report.add(
                        Severity.WARNING,
                        "Vacuum is held back by " + transaction.what() + ", open for "
                                + Units.duration(transaction.age()) + ".",
                        transaction.prepared()
                                ? "Let its transaction manager resolve it. If that is gone and the work may be lost, run in its database:"
                                : "Commit it or roll it back. If its work may be lost, end its session:",
                        transaction.remedy());
            }
        }
        List<Transaction> hidden =
                lasting(open.stream().filter(Transaction::hidden).toList());
        if (!hidden.isEmpty()) {
            report.add(
                    Severity.UNKNOWN,
                    "Role " + server.role() + " may not see the age of "
                            + Report.list(hidden.stream().map(Transaction::what).toList()) + ".",
                    "Run as a superuser, and then run the doctor again:",
                    "grant pg_read_all_stats to " + server.role() + ";");
        }
    }

    /** Returns those of the transactions that stay open throughout the observation. */
    private List<Transaction> lasting(List<Transaction> transactions) throws SQLException {
        List<Transaction> left = new ArrayList<>(transactions);
        long start = System.nanoTime();
        while (!left.isEmpty() && System.nanoTime() - start < OBSERVATION.toNanos()) {
            Database.pause(SAMPLE_INTERVAL);
            left.retainAll(openTransactions());
        }
        return left;
    }

    /**
     * Dead rows alone are no fault: a drained outbox consists of them until autovacuum's next round, and keeps its size for
     * reuse afterwards. A table is therefore reported only if something keeps autovacuum from cleaning it.
     */
    void checkTables(Report report) throws SQLException {
        for (Setting off : database.query(
                "doctor/unvacuumed-tables", row -> new Setting(row.getString("what"), row.getString("remedy")))) {
            report.add(Severity.WARNING, "Autovacuum is disabled: " + off.what() + ".", "Enable it:", off.remedy());
        }
        List<Table> tables = database.query(
                "doctor/dead-rows",
                row -> new Table(
                        row.getString("name"),
                        row.getString("object"),
                        row.getLong("dead"),
                        row.getLong("live"),
                        row.getLong("bytes"),
                        row.getBoolean("enabled"),
                        row.getBoolean("due"),
                        row.getString("tuning")));
        for (Table table : tables) {
            if (table.bytes() >= limits.bloatBytes()) {
                checkBloat(table, report);
            }
        }
    }

    private void checkBloat(Table table, Report report) throws SQLException {
        String problem = String.format(
                Locale.ROOT,
                "Table %s is bloated: about %,d dead and %,d live rows in %,d MiB. ",
                table.name(),
                table.dead(),
                table.live(),
                table.bytes() >> 20);
        String vacuum = "vacuum (analyze) " + table.object() + ";";
        if (!table.enabled()) {
            report.add(
                    Severity.WARNING,
                    problem + "Autovacuum is disabled for it.",
                    "Enable autovacuum, and run as the table's owner:",
                    vacuum);
        } else if (!table.due()) {
            report.add(
                    Severity.WARNING,
                    problem + "Its autovacuum threshold is too high.",
                    "Run as the table's owner:",
                    table.tuning(),
                    vacuum);
        } else if (openTransactions().stream().anyMatch(this::isLong)) {
            report.add(
                    Severity.WARNING,
                    problem + "A long transaction holds back vacuum.",
                    "End that transaction, and run as the table's owner:",
                    vacuum);
        }
    }

    private boolean isLong(Transaction transaction) {
        return transaction.age().compareTo(limits.longTransaction()) >= 0;
    }

    private List<Transaction> openTransactions() throws SQLException {
        return database.query(
                "doctor/open-transactions",
                row -> new Transaction(
                        row.getString("what"),
                        row.getBoolean("prepared"),
                        row.getString("horizon"),
                        row.getObject("seconds") == null,
                        Database.seconds(row, "seconds"),
                        row.getString("remedy")));
    }
}
