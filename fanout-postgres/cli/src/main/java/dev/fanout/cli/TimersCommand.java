// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.EntityRef;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.Timers.Selection;
import dev.fanout.internal.store.Timers.Selection.Scope;
import dev.fanout.internal.store.Timers.Waiting;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists timers without their events. It refuses the combinations of options that no index serves. */
@Command(name = "timers", description = "List the waiting timers, next first, or one tenant's by key.")
final class TimersCommand implements Action {

    @Parameters(index = "0", arity = "0..1", paramLabel = "TYPE", description = "Only one entity's timers: its type.")
    @Nullable
    String type;

    @Parameters(index = "1", arity = "0..1", paramLabel = "ID", description = "The entity's id.")
    @Nullable
    String id;

    @Option(names = "--key", paramLabel = "KEY", description = "Only the timer with this key.")
    @Nullable
    String key;

    @Option(names = "--refused", description = "Only the timers whose append has failed, of all tenants.")
    boolean refused;

    @Mixin
    TenantOption tenant = new TenantOption();

    @Option(names = "--limit", paramLabel = "N", converter = Limit.class, description = "The most timers. Default: 50.")
    int limit = 50;

    @Override
    public Exit run(Session session) {
        Selection selection = selection();
        List<Waiting> found = EngineAccess.of(session.fanout().inspect()).timers(selection, limit + 1);
        List<Waiting> shown = found.subList(0, Math.min(limit, found.size()));
        Table table = new Table("TENANT", "KEY", "TYPE", "ID", "DUE", "ATTEMPTS", "NEXT ATTEMPT", "CAUSE");
        for (Waiting timer : shown) {
            EntityRef entity = timer.entity();
            table.add(
                    entity.tenant(),
                    timer.key(),
                    entity.type(),
                    entity.id(),
                    timer.dueAt(),
                    timer.attempts() == 0 ? "" : timer.attempts(),
                    timer.attempts() == 0 ? "" : timer.nextAttemptAt(),
                    timer.cause() == null ? "" : Text.summary(timer.cause(), 100));
        }
        boolean ofAllTenants = selection.scope() == Scope.ALL || refused;
        List<String> lines = table.linesOr(
                ofAllTenants
                        ? "No such timer is waiting."
                        : "No such timer is waiting in tenant " + selection.tenant() + "."
                                + (type == null || id == null
                                        ? ""
                                        : TraceCommand.otherTenants(session, tenant.entity(type, id))));
        boolean more = found.size() > limit;
        if (more) {
            lines.add("There are more timers. Raise --limit, or select fewer.");
        }
        return session.succeed(
                Json.object("timers", shown.stream().map(TimersCommand::json).toList(), "more", more), lines);
    }

    private Selection selection() {
        if ((type == null) != (id == null)
                || (type != null && key != null)
                || (refused && (type != null || key != null || tenant.given != null))) {
            throw CommandFailure.usage(
                    "pass TYPE and ID, or --key, or --refused without --tenant", "See: fanout timers --help");
        }
        if (type != null && id != null) {
            EntityRef entity = tenant.entity(type, id);
            return new Selection(Scope.ENTITY, entity.tenant(), entity.type(), entity.id());
        }
        if (key != null) {
            return new Selection(Scope.KEY, tenant.orDefault(), "", key);
        }
        return new Selection(
                refused ? Scope.REFUSED : tenant.given == null ? Scope.ALL : Scope.TENANT, tenant.orDefault(), "", "");
    }

    private static Map<String, Object> json(Waiting timer) {
        return Json.object(
                "tenant", timer.entity().tenant(),
                "key", timer.key(),
                "entity", timer.entity(),
                "dueAt", timer.dueAt(),
                "nextAttemptAt", timer.nextAttemptAt(),
                "attempts", timer.attempts(),
                "cause", Optional.ofNullable(timer.cause()));
    }
}
