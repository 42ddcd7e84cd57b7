// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Audit;
import dev.fanout.Audits.Finding;
import dev.fanout.Audits.Pass;
import dev.fanout.Audits.State;
import dev.fanout.Audits.Summary;
import dev.fanout.Status;
import java.util.List;

/** The list of audits, and the page of one with its findings. */
final class AuditPages {

    private static final int MAX_ROWS = 100;

    /** Keys and field names come from an external store, and can have any length. */
    private static final int MAX_CHARS = 500;

    private final Exchange exchange;
    private final Summary audit;
    private final List<Status.Problem> problems;

    private AuditPages(Exchange exchange, Snapshot snapshot, Summary audit) {
        this.exchange = exchange;
        this.audit = audit;
        problems = snapshot.problemsOf(audit.name()).stream()
                .filter(AuditPages::isOfAudit)
                .toList();
    }

    /** Returns whether a problem's subject is an audit. An application's own kind can have any name. */
    static boolean isOfAudit(Status.Problem problem) {
        return problem.kind().matches("audit_(findings|failing|stopped|overdue|repair_refused|incomplete)");
    }

    static Page show(Exchange exchange, Snapshot snapshot) {
        String name = exchange.optional("name");
        return name.isEmpty()
                ? new Page("audits", "Audits", 2, new Model().withList("audits", rows(exchange, snapshot)))
                : new AuditPages(exchange, snapshot, audit(exchange, name)).page();
    }

    /** Returns the rows of the template {@code audit-table}. */
    static List<Model> rows(Exchange exchange, Snapshot snapshot) {
        return exchange.fanout().audits().list().stream()
                .map(audit -> new AuditPages(exchange, snapshot, audit).summary())
                .toList();
    }

    static Summary audit(Exchange exchange, String name) {
        return exchange.fanout()
                .audits()
                .find(name)
                .orElseThrow(
                        () -> Refusal.notFound("There is no audit named \"" + name + "\". The Audits page lists all."));
    }

    /** Only a complete pass without findings shows that a store is right. */
    private Badge badge() {
        return switch (audit.state()) {
            case FAILING, STOPPED -> Badge.warn(Formats.label(audit.state()));
            case WAITING, RUNNING, IDLE -> {
                if (audit.findings() > 0) {
                    yield Badge.bad("Differs");
                } else if (has("audit_overdue")) {
                    yield Badge.warn("Overdue");
                } else if (has("audit_incomplete")) {
                    yield Badge.warn("Incomplete");
                } else if (audit.state() == State.WAITING) {
                    yield Badge.idle("Waiting");
                }
                yield audit.lastPass().isPresent() ? Badge.ok("No findings") : Badge.info("First pass");
            }
        };
    }

    private boolean has(String kind) {
        return problems.stream().anyMatch(problem -> problem.kind().equals(kind));
    }

    private Model summary() {
        return new Model()
                .with("name", audit.name())
                .with("pageUrl", exchange.auditUrl(audit.name()))
                .with("shadow", audit.shadow())
                .with("badge", badge().model())
                .with("missing", audit.missing())
                .with("different", audit.different())
                .with("excess", audit.excess())
                .with("age", audit.age())
                .with("lastPass", audit.lastPass().map(AuditPages::pass))
                .with("repaired", audit.repaired());
    }

    private static Model pass(Pass pass) {
        return new Model().with("checked", pass.checked()).with("skipped", pass.skipped());
    }

    private Page page() {
        String name = audit.name();
        List<Finding> findings = exchange.fanout().audits().findings(name, MAX_ROWS);
        boolean offered = audit.repairable() && audit.findings() <= Audit.MAX_REPAIRS;
        Model model = summary()
                .with("activity", activity())
                .with("childUrl", audit.shadow() ? "" : exchange.childUrl(name))
                .withRows("problems", problems, problem -> Problems.model(exchange, problem))
                .withRows("findings", findings, this::row)
                .with("total", audit.findings())
                .with("cutAt", audit.findings() > findings.size() ? findings.size() : 0)
                .with("fieldsShown", exchange.showPayloads())
                .with("run", exchange.button("Start a pass", "run-audit", "audit", name))
                .with("repairLimit", audit.repairable() && !offered ? (long) Audit.MAX_REPAIRS : 0)
                .with("repair", offered ? exchange.button("Repair", "repair-audit", "audit", name) : null);
        return new Page("audit", name, 2, model);
    }

    private String activity() {
        return switch (audit.state()) {
            case RUNNING -> "A pass is running, and has checked " + Formats.count(audit.progress(), "entry", "entries");
            case IDLE -> "The next pass is not due yet";
            case WAITING -> "The audit waits, because its handler is detached or is being rebuilt";
            case FAILING -> "The audit fails, and retries";
            case STOPPED -> "No node runs the audit";
        };
    }

    private Model row(Finding finding) {
        String key = Formats.shortened(finding.key(), MAX_CHARS);
        List<String> fields = finding.fields().stream()
                .map(field -> Formats.shortened(field, MAX_CHARS))
                .toList();
        return new Model()
                .with("rowKey", key + " " + finding.key().hashCode())
                .with("key", key)
                .with("kind", Formats.label(finding.kind()))
                .with("entity", finding.entity().map(exchange::entityLink))
                .with("at", Formats.time(finding.foundAt()))
                // The keys of a JSON object can be personal data.
                .with("fields", exchange.showPayloads() ? String.join(", ", fields) : "");
    }
}
