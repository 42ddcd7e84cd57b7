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
        if (session.isQueue(child) && children.parked(child, entity).isEmpty()) {
            throw CommandFailure.failed(
                    child + " is a queue, whose items are retried by instance",
                    "Run: " + session.command("queue retry" + Text.tenantOption(entity.tenant()), child, "INSTANCE")
                            + " (for dead items: queue requeue). To find the instance: " + trace);
        }
        // The parked entity MUST be read last, because the owner may park it between the two readings.
        boolean waits = session.fanout().inspect().deliveries(entity).stream()
                        .filter(delivery -> delivery.child().equals(child))
                        .map(Delivery::state)
                        .anyMatch(state -> state == Delivery.State.PENDING
                                || state == Delivery.State.PARKED
                                || state == Delivery.State.PAUSED
                                || state == Delivery.State.REBUILDING)
                || children.parked(child, entity).isPresent();
        if (!waits) {
            TraceCommand.latestVersion(session, entity);
            throw CommandFailure.failed(
                    "no event of " + entity + " waits for " + child, "Check the type, the id and --tenant: " + trace);
        }
        children.retryNow(child, entity);
        String next = session.child(child)
                        .filter(one -> one.stored().state() == Children.State.PAUSED)
                        .isPresent()
                ? child + " is paused, so the retry waits until you run '" + session.command("resume", child) + "'. "
                : "The node that runs " + child + " executes it. ";
        return session.succeed(
                Json.object("child", child, "action", "retry", "entity", entity, "warning", warning),
                "Requested the retry of " + entity + ". " + (warning.isEmpty() ? "" : warning + " ") + next
                        + "Check the result with: " + trace);
    }
}
