// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Audit;
import dev.fanout.Audits.Finding;
import dev.fanout.Audits.Pass;
import dev.fanout.Audits.Summary;
import dev.fanout.EntityRef;
import dev.fanout.Status;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.text.Units;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Prints audits as text or JSON. The exit code is that of their worst problem, as in the status. */
final class AuditReport {

    private static final int MAX_TEXT = 200;

    private AuditReport() {}

    static Exit list(Session session, List<Summary> all) {
        List<Status.Problem> problems = problems(session, all);
        List<String> lines = table(all);
        problems.stream()
                .map(problem -> "next: " + session.command("audit show", problem.subject()))
                .distinct()
                .forEach(lines::add);
        Map<String, Object> json =
                Json.object("audits", all.stream().map(AuditReport::json).toList());
        return print(session, json, lines, problems);
    }

    static Exit show(Session session, Summary audit, int limit, boolean payloads) {
        List<Status.Problem> problems = problems(session, List.of(audit));
        List<Finding> findings = session.fanout().audits().findings(audit.name(), limit);
        boolean truncated = audit.findings() > findings.size();
        List<String> lines = new ArrayList<>();
        for (Status.Problem problem : problems) {
            lines.add(Exit.headline(problem.severity()) + problem.subject() + ": "
                    + problem.kind().replace('_', ' '));
            lines.add("  cause: " + Text.shorten(problem.cause(), 400));
            if (!problem.kind().equals("audit_findings")) {
                lines.add("  next:  " + problem.remedy());
            }
        }
        if (!lines.isEmpty()) {
            lines.add("");
        }
        lines.addAll(table(List.of(audit)));
        lines.add("");
        lines.addAll(findingLines(audit, findings, payloads));
        if (truncated) {
            lines.add(findings.size() == limit ? "There are more. Raise --limit." : "The others are only counted.");
        }
        if (audit.different() > 0 && !payloads) {
            lines.add("Add --payloads to see the differing fields.");
        }
        if (audit.findings() > 0 && !audit.repairable()) {
            lines.add("The audit only reads this data, so correct the entries yourself"
                    + (audit.shadow() ? "." : ", or rebuild the handler."));
        } else if (audit.findings() > 0 && audit.findings() <= Audit.MAX_REPAIRS) {
            lines.add("If the expected values are right, run: "
                    + session.command("audit repair --max " + audit.findings(), audit.name()));
        }
        Map<String, Object> json = json(audit);
        json.put(
                "entries",
                findings.stream().map(finding -> json(finding, payloads)).toList());
        json.put("truncated", truncated);
        return print(session, json, lines, problems);
    }

    /** Prints the state after a requested pass. */
    static Exit result(Session session, Summary audit, Map<String, Object> json, String message) {
        List<Status.Problem> problems = problems(session, List.of(audit));
        List<String> lines = table(List.of(audit));
        lines.addFirst(message);
        if (!problems.isEmpty()) {
            lines.add("next: " + session.command("audit show", audit.name()));
        }
        return print(session, json, lines, problems);
    }

    /** Returns a modifiable list with a heading and one line per audit. */
    static List<String> table(List<Summary> all) {
        Table table = new Table(
                "AUDIT", "STATE", "MISSING", "DIFFERENT", "EXCESS", "LAST PASS", "CHECKED", "SKIPPED", "REPAIRED");
        for (Summary audit : all) {
            String age = Units.duration(audit.age());
            table.add(
                    audit.name() + (audit.shadow() ? " (shadow)" : ""),
                    Text.label(audit.state()) + (audit.progress() > 0 ? " (" + audit.progress() + ")" : ""),
                    audit.missing(),
                    audit.different(),
                    audit.excess(),
                    audit.lastPass().isPresent() ? age + " ago" : "none in " + age,
                    audit.lastPass().<Object>map(Pass::checked).orElse(""),
                    audit.lastPass().<Object>map(Pass::skipped).orElse(""),
                    audit.repaired());
        }
        return table.linesOr("No application has declared an audit.");
    }

    static String counts(Summary audit) {
        return String.format(
                Locale.ROOT,
                "%,d missing, %,d different and %,d excess entries",
                audit.missing(),
                audit.different(),
                audit.excess());
    }

    /** Says why a pass cannot make progress, if that is so. */
    static Optional<String> obstacle(Summary audit) {
        return switch (audit.state()) {
            case RUNNING, IDLE -> Optional.empty();
            case WAITING -> Optional.of("The audit waits, because its handler is detached or is being rebuilt.");
            case FAILING ->
                Optional.of("The audit fails, and retries: "
                        + Text.shorten(audit.error().orElse(""), 400));
            case STOPPED -> Optional.of("No node runs the audit. The request waits until the application starts.");
        };
    }

    static Map<String, Object> json(Summary audit) {
        return Json.object(
                "audit", audit.name(),
                "shadow", audit.shadow(),
                "state", audit.state(),
                "findings", audit.findings(),
                "missing", audit.missing(),
                "different", audit.different(),
                "excess", audit.excess(),
                "repaired", audit.repaired(),
                "progress", audit.progress(),
                "lastPass", audit.lastPass().map(AuditReport::json),
                "ageMillis", audit.age(),
                "error", audit.error(),
                "repairRefusal", audit.repairRefusal());
    }

    private static List<Status.Problem> problems(Session session, List<Summary> audits) {
        List<String> names = audits.stream().map(Summary::name).toList();
        return EngineAccess.lag(session.fanout()).problems().stream()
                .filter(problem ->
                        problem.kind().matches("audit_(findings|failing|stopped|overdue|repair_refused|incomplete)")
                                && names.contains(problem.subject()))
                .toList();
    }

    private static Exit print(
            Session session, Map<String, Object> json, List<String> lines, List<Status.Problem> problems) {
        Exit worst = Exit.worst(problems, false);
        json.put("status", worst);
        json.put("problems", problems.stream().map(AuditReport::json).toList());
        session.output().result(json, lines);
        return worst;
    }

    private static List<String> findingLines(Summary audit, List<Finding> findings, boolean payloads) {
        Table table = new Table("KIND", "KEY", "ENTITY", "FOUND", "FIELDS");
        for (Finding finding : findings) {
            List<String> fields = payloads ? finding.fields() : List.of();
            table.add(
                    finding.kind(),
                    Text.shorten(finding.key(), MAX_TEXT),
                    Text.shorten(finding.entity().map(EntityRef::toString).orElse("-"), MAX_TEXT),
                    finding.foundAt(),
                    String.join(
                            ", ",
                            fields.stream()
                                    .map(field -> Text.shorten(field, MAX_TEXT))
                                    .toList()));
        }
        return table.linesOr(audit.lastPass().isPresent() ? "No findings." : "No findings yet; no pass is complete.");
    }

    private static Map<String, Object> json(Pass pass) {
        return Json.object(
                "number", pass.number(),
                "startedAt", pass.startedAt(),
                "completedAt", pass.completedAt(),
                "checked", pass.checked(),
                "skipped", pass.skipped());
    }

    /** Includes the fields only with payloads, because the keys of a JSON object can be personal data. */
    private static Map<String, Object> json(Finding finding, boolean payloads) {
        Map<String, Object> json = Json.object(
                "kind", finding.kind(), "key", finding.key(), "entity", finding.entity(), "foundAt", finding.foundAt());
        if (payloads) {
            json.put("fields", finding.fields());
        }
        return json;
    }

    private static Map<String, Object> json(Status.Problem problem) {
        return Json.object(
                "severity", Exit.label(problem.severity()),
                "kind", problem.kind(),
                "subject", problem.subject(),
                "cause", problem.cause(),
                "next", problem.remedy());
    }
}
