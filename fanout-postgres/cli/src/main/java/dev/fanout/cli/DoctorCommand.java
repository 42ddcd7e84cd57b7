// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.postgres.Doctor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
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
        session.output()
                .result(
                        Json.object(
                                "status",
                                exit,
                                "findings",
                                findings.stream().map(DoctorCommand::json).toList()),
                        findings.isEmpty() ? List.of("OK: no faults in " + session.target()) : lines);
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
}
