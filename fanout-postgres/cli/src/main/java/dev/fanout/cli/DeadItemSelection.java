// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.EntityRef;
import dev.fanout.internal.bridge.DeadItemOperations;
import dev.fanout.internal.bridge.DeadItemOperations.Review;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.Claims.DeadSelection;
import dev.fanout.internal.store.Parked;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments that select dead items: those of an instance, of a cause or of an entity, or a single one. */
final class DeadItemSelection {

    @Parameters(index = "0", paramLabel = "QUEUE", description = "The queue.")
    String queue = "";

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "INSTANCE",
            description = "The instance's id. Without it: the instances of all tenants, or of --tenant.")
    @Nullable
    String instance;

    @Parameters(index = "2", arity = "0..1", paramLabel = "TYPE", description = "Select the items of one entity.")
    @Nullable
    String type;

    @Parameters(index = "3", arity = "0..1", paramLabel = "ID", description = "That entity's id.")
    @Nullable
    String id;

    @Option(names = "--event-version", paramLabel = "N", description = "Select only this event of the entity.")
    @Nullable
    Long version;

    @Option(names = "--cause", paramLabel = "KEY", description = "Select the items with a cause that queue dead shows.")
    @Nullable
    String cause;

    @Mixin
    TenantOption tenant = new TenantOption();

    /** Returns the selected tenant, or null for all. */
    @Nullable
    String tenant() {
        return instance == null ? tenant.given : tenant.orDefault();
    }

    /** Returns whether only some items of an instance are selected. Refuses arguments that do not fit together. */
    boolean isPartial() {
        if ((type != null || version != null) && (id == null || (version != null && version < 1))) {
            throw CommandFailure.usage(
                    "the item is not named completely", "Give INSTANCE TYPE ID, and a version of 1 or more, if any.");
        }
        return cause != null || id != null;
    }

    DeadItemOperations operations(Session session) {
        return EngineAccess.of(session.fanout().queue(queue));
    }

    /** Reads the selected items. If there are none, it fails for a tenant or an instance that does not exist. */
    Review review(Session session) {
        EntityRef entity = isPartial() && type != null && id != null ? tenant.entity(type, id) : null;
        Review review = operations(session)
                .review(new DeadSelection(
                        tenant(), instance, entity, Objects.requireNonNullElse(version, 0L), Parked.UNBOUNDED))
                .withCause(cause);
        if (review.items().isEmpty() && tenant() != null) {
            QueueCommands.instances(session, queue, instance, tenant);
        }
        if (review.truncated()) {
            session.output()
                    .note("Only the " + Text.count(DeadItemOperations.MAX_ITEMS, "oldest item was", "oldest items were")
                            + " read.");
        }
        return review;
    }

    /** As {@link #review}, but also fails if a named cause or entity has no dead item. */
    Review reviewNamed(Session session) {
        Review review = review(session);
        if (review.items().isEmpty() && isPartial()) {
            throw CommandFailure.failed(
                    "nothing was changed: there is no dead item " + describe(),
                    "List them: " + session.command("queue dead", queue));
        }
        return review;
    }

    String describe() {
        return (id == null ? "" : "of " + type + " " + id + (version == null ? " " : " at version " + version + " "))
                + (cause == null ? "" : "with cause " + cause + " ")
                + (instance == null ? "" : "of instance '" + instance + "' ")
                + "of queue " + queue + (tenant() == null ? " in all tenants" : " in tenant " + tenant());
    }

    /** Returns the command that applies a verb to this selection, narrowed to a cause. */
    String command(Session session, String verb, String key) {
        String line = "queue " + verb + " --cause=" + key
                + (tenant.given == null ? "" : " --tenant=" + Text.shellWord(tenant.given));
        return instance == null ? session.command(line, queue) : session.command(line, queue, instance);
    }

    Map<String, Object> json(long items) {
        return Json.object(
                "queue",
                queue,
                "tenant",
                Optional.ofNullable(tenant()),
                "instance",
                Optional.ofNullable(instance),
                "items",
                items);
    }
}
