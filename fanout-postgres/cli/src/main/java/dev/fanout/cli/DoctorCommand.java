// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.internal.text.Units.bytes;

import dev.fanout.FanoutException;
import dev.fanout.Status;
import dev.fanout.internal.store.TableSize;
import dev.fanout.postgres.Doctor;
import dev.fanout.postgres.internal.doctor.DiskReport;
import dev.fanout.postgres.internal.doctor.DiskReport.DiskUse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Prints the findings of {@link Doctor}, worst first, with the problems of the status. */
@Command(name = "doctor", description = "Check the database for common faults. Connect as the application does.")
final class DoctorCommand implements Action {

    @Option(
            names = "--long-transaction",
            paramLabel = "DURATION",
            description = "The age from which a transaction is reported. Default: 5m.")
    @Nullable
    Duration longTransaction;

    @Option(names = "--strict", description = "Also count advice, such as an asynchronous standby, in the exit code.")
    boolean strict;

    @Override
    public Exit run(Session session) {
        Doctor doctor = Doctor.of(session.dataSource(), session.schema());
        if (longTransaction != null) {
            doctor = doctor.longTransaction(longTransaction);
        }
        Optional<ProblemReport> report = observe(session);
        List<Status.Problem> problems = report.map(ProblemReport::problems).orElse(List.of());
        List<Doctor.Finding> findings = (report.isPresent() ? doctor.examine(problems) : doctor.examine())
                .stream()
                        .sorted(Comparator.comparing(Doctor.Finding::severity).reversed())
                        .toList();
        Exit exit = exit(
                findings.stream().filter(finding -> strict || !finding.advice()).toList());
        List<String> lines = new ArrayList<>();
        for (Doctor.Finding finding : findings) {
            if (problems.stream()
                    .noneMatch(problem -> finding.problem().equals(problem.summary() + ": " + problem.cause()))) {
                lines.add(severity(finding).toUpperCase(Locale.ROOT) + " " + Text.label(finding.check()) + ": "
                        + finding.problem());
                finding.remedy().lines().forEach(line -> lines.add("  " + line));
            }
        }
        report.ifPresent(found -> lines.addAll(found.exit(true) == exit(findings) ? 0 : lines.size(), found.lines()));
        if (lines.isEmpty()) {
            lines.add("OK: no faults in " + session.target());
        }
        DiskUse disk = new DiskUse(List.of(), Optional.empty());
        lines.add("");
        try {
            disk = DiskReport.read(session.dataSource(), session.schema());
            lines.addAll(describe(disk));
        } catch (FanoutException unreadable) {
            lines.add("The table sizes are not available: " + firstLine(unreadable));
        }
        session.output()
                .result(
                        Json.object(
                                "status",
                                exit,
                                "findings",
                                findings.stream().map(DoctorCommand::json).toList(),
                                "problems",
                                report.map(ProblemReport::json).orElse(List.of()),
                                "tables",
                                disk.tables().stream()
                                        .map(DoctorCommand::tableJson)
                                        .toList(),
                                "suggestion",
                                disk.suggestion()),
                        lines);
        return exit;
    }

    private static String severity(Doctor.Finding finding) {
        return finding.advice() ? Exit.label(Status.Severity.ADVICE) : Text.label(finding.severity());
    }

    private static Exit exit(List<Doctor.Finding> worstFirst) {
        if (worstFirst.isEmpty()) {
            return Exit.OK;
        }
        return worstFirst.getFirst().severity() == Doctor.Severity.ERROR ? Exit.CRITICAL : Exit.WARNING;
    }

    /** Returns what {@code fanout status} reports, or empty where that command fails. The doctor then finds the cause. */
    private static Optional<ProblemReport> observe(Session session) {
        try {
            Status status = session.fanout().inspect().observeStatus();
            return Optional.of(
                    new ProblemReport(session, session.fanout().inspect().topology(), status));
        } catch (FanoutException | CommandFailure unreadable) {
            return Optional.empty();
        }
    }

    private static String firstLine(Exception failure) {
        return String.valueOf(failure.getMessage()).lines().findFirst().orElse("");
    }

    private static Map<String, Object> json(Doctor.Finding finding) {
        return Json.object(
                "check",
                finding.check(),
                "severity",
                severity(finding),
                "problem",
                finding.problem(),
                "remedy",
                finding.remedy(),
                "advice",
                finding.advice());
    }

    private static List<String> describe(DiskUse disk) {
        Table table = new Table("TABLE", "SIZE", "GROWTH PER DAY");
        for (TableSize size : disk.tables()) {
            table.add(
                    size.table(),
                    bytes(size.bytes()),
                    size.bytesPerDay().isPresent() ? bytes(size.bytesPerDay().getAsLong()) : "unknown");
        }
        List<String> lines = table.linesOr("No tables.");
        disk.suggestion().ifPresent(text -> lines.addAll(List.of("", "Suggestion: " + text)));
        return lines;
    }

    private static Map<String, Object> tableJson(TableSize size) {
        return Json.object(
                "table",
                size.table(),
                "bytes",
                size.bytes(),
                "bytesPerDay",
                size.bytesPerDay().stream().boxed().findAny());
    }
}
