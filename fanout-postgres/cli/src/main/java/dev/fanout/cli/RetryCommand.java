// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.Inspector.Delivery;
import dev.fanout.internal.bridge.EngineAccess;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Retries an entity's failing event without waiting. */
@Command(
        name = "retry",
        description = "Retry an entity's failing event now, whether it is parked, backs off or holds its partition.",
        footer = "%nFor the items of a queue, use queue retry or queue requeue.")
final class RetryCommand implements Action {

    @Parameters(index = "0", paramLabel = "CHILD", description = "The handler.")
    String child = "";

    @Parameters(index = "1", paramLabel = "TYPE", description = "The entity's type.")
    String type = "";

    @Parameters(index = "2", paramLabel = "ID", description = "The entity's id.")
    String id = "";

    @Mixin
    TenantOption tenant = new TenantOption();

    static String command(Session session, String child, EntityRef entity) {
        return session.command("retry" + Text.tenantOption(entity.tenant()), child, entity.type(), entity.id());
    }

    @Override
    public Exit run(Session session) {
        EntityRef entity = tenant.entity(type, id);
        Children<?> children = session.fanout().children();
        String warning = EngineAccess.of(children).requeueWarning(child, entity);
        String trace = session.command("trace" + Text.tenantOption(entity.tenant()), type, id);
        boolean waits = children.parked(child, entity).isPresent()
                || session.fanout().inspect().deliveries(entity).stream()
                        .filter(delivery -> delivery.child().equals(child))
                        .map(Delivery::state)
                        .anyMatch(state -> state == Delivery.State.PENDING
                                || state == Delivery.State.PAUSED
                                || state == Delivery.State.REBUILDING);
        if (!waits) {
            throw new CommandFailure(
                    Exit.FAILED,
                    "no event of " + entity + " waits for " + child,
                    "Check the type, the id and --tenant: " + trace);
        }
        children.retryNow(child, entity);
        session.output()
                .result(
                        Json.object("child", child, "action", "retry", "entity", entity, "warning", warning),
                        "Requested the retry of " + entity + ". " + (warning.isEmpty() ? "" : warning + " ")
                                + "The node that runs " + child + " executes it. Check the result with: " + trace);
        return Exit.OK;
    }
}
