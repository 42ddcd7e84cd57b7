// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.FanoutException;
import dev.fanout.Inspector.TableSize;
import dev.fanout.postgres.Doctor;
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

/** Prints the findings of {@link Doctor}, worst first. */
@Command(name = "doctor", description = "Check the database for common faults. Connect as the application does.")
final class DoctorCommand implements Action {

    @Option(
            names = "--long-transaction",
            paramLabel = "DURATION",
            description = "The age from which a transaction is reported. Default: 5m.")
    @Nullable
    Duration longTransaction;

    @Override
    public Exit run(Session session) {
        Doctor doctor = Doctor.of(session.dataSource(), session.schema());
        List<Doctor.Finding> findings = (longTransaction == null ? doctor : doctor.longTransaction(longTransaction))
                .examine().stream()
                        .sorted(Comparator.comparing(Doctor.Finding::severity).reversed())
                        .toList();
        List<String> lines = new ArrayList<>();
        for (Doctor.Finding finding : findings) {
            lines.add(finding.severity() + " " + Text.label(finding.check()) + ": " + finding.problem());
            finding.remedy().lines().forEach(line -> lines.add("  " + line));
        }
        Exit exit = findings.isEmpty()
                ? Exit.OK
                : findings.get(0).severity() == Doctor.Severity.ERROR ? Exit.CRITICAL : Exit.WARNING;
        if (findings.isEmpty()) {
            lines.add("OK: no faults in " + session.target());
        }
        Doctor.DiskUse disk = new Doctor.DiskUse(List.of(), Optional.empty());
        lines.add("");
        try {
            disk = doctor.diskUse();
            lines.addAll(describe(disk));
        } catch (FanoutException unreadable) {
            lines.add("The table sizes are not available: "
                    + String.valueOf(unreadable.getMessage())
                            .lines()
                            .findFirst()
                            .orElse(""));
        }
        session.output()
                .result(
                        Json.object(
                                "status",
                                exit,
                                "findings",
                                findings.stream().map(DoctorCommand::json).toList(),
                                "tables",
                                disk.tables().stream()
                                        .map(DoctorCommand::tableJson)
                                        .toList(),
                                "suggestion",
                                disk.suggestion()),
                        lines);
        return exit;
    }

    private static Map<String, Object> json(Doctor.Finding finding) {
        return Json.object(
                "check",
                finding.check(),
                "severity",
                finding.severity(),
                "problem",
                finding.problem(),
                "remedy",
                finding.remedy());
    }

    private static List<String> describe(Doctor.DiskUse disk) {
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

    private static String bytes(long bytes) {
        if (Math.abs(bytes) < 1L << 20) {
            return bytes / 1024 + " KiB";
        }
        return Math.abs(bytes) < 1L << 30
                ? String.format(Locale.ROOT, "%.1f MiB", bytes / 0x1p20)
                : String.format(Locale.ROOT, "%.1f GiB", bytes / 0x1p30);
    }
}
