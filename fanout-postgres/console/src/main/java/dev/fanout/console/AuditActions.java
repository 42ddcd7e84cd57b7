// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Audit;
import dev.fanout.Audits.Summary;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Turns the parameters of a POST about an audit into an {@link Action}. Changes nothing itself. */
final class AuditActions {

    private final Exchange exchange;
    private final Summary audit;

    AuditActions(Exchange exchange) {
        this.exchange = exchange;
        audit = AuditPages.audit(exchange, exchange.required("audit"));
    }

    Action run() {
        return action("", null, Result.AUDIT_REQUESTED, () -> {
            exchange.fanout().audits().run(audit.name());
            return 1L;
        });
    }

    /** The confirmation page passes on the numbers that it showed. Their sum is the cap of the repair. */
    Action repair() {
        if (!audit.repairable()) {
            throw Refusal.conflict("The audit only reads this data. Correct the entries yourself.");
        }
        if (audit.findings() == 0) {
            return action(" max=0", null, Result.REPAIR_REQUESTED, () -> 0L);
        }
        if (audit.findings() > Audit.MAX_REPAIRS) {
            throw Refusal.conflict(
                    "A repair covers at most " + entries(Audit.MAX_REPAIRS) + ". Rebuild the handler instead.");
        }
        long missing = exchange.number("missing", 0);
        long different = exchange.number("different", 0);
        long excess = exchange.number("excess", 0);
        if (exchange.confirmed()
                && (audit.missing() > missing || audit.different() > different || audit.excess() > excess)) {
            throw Refusal.conflict(
                    "The audit has more findings than you confirmed. Nothing was changed. Review them again.");
        }
        long cap = Math.min(missing + different + excess, Audit.MAX_REPAIRS);
        return action(" max=" + cap, confirmation(), Result.REPAIR_REQUESTED, () -> {
            exchange.fanout().audits().repair(audit.name(), (int) cap);
            return cap;
        });
    }

    private Page confirmation() {
        String warning = "A node checks the data again, writes the missing and different entries (now "
                + Formats.number(audit.missing()) + " and " + Formats.number(audit.different())
                + "), and deletes the excess ones (now " + Formats.number(audit.excess())
                + "). It repairs nothing more once it finds more than " + entries(audit.findings())
                + ". If the expected values are wrong, correct them instead.";
        String question = "Repair " + entries(audit.findings()) + " of " + audit.name() + "?";
        return exchange.confirmation(
                question,
                warning,
                "Repair",
                "audit",
                audit.name(),
                "missing",
                Long.toString(audit.missing()),
                "different",
                Long.toString(audit.different()),
                "excess",
                Long.toString(audit.excess()));
    }

    private Action action(String target, @Nullable Page confirmation, Result result, Supplier<Long> change) {
        return new Action(
                "audit=" + Action.quoted(audit.name()) + target,
                confirmation,
                exchange.auditUrl(audit.name()),
                result,
                change);
    }

    private static String entries(long number) {
        return Formats.count(number, "entry", "entries");
    }
}
