// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Children;
import dev.fanout.Event;
import dev.fanout.Inspector;
import dev.fanout.Queue;
import dev.fanout.internal.bridge.DeadItemOperations;
import dev.fanout.internal.bridge.DeadItemOperations.Review;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.Claims.DeadSelection;
import dev.fanout.internal.store.ParkedCause;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands for queues. */
@Command(
        name = "queue",
        description = "Show depths and failures, handle dead items, and pause, retry or remove instances.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            QueueCommands.Depths.class,
            InstanceCommands.Failing.class,
            InstanceCommands.Pause.class,
            InstanceCommands.Resume.class,
            InstanceCommands.Retry.class,
            QueueCommands.Dead.class,
            QueueCommands.Requeue.class,
            QueueCommands.Discard.class,
            QueueCommands.Remove.class
        })
final class QueueCommands {

    /** The arguments that name one instance. */
    static final class InstanceArguments {
        @Parameters(index = "0", paramLabel = "QUEUE", description = "The queue.")
        String queue = "";

        @Parameters(index = "1", paramLabel = "INSTANCE", description = "The instance's id.")
        String instance = "";

        @Mixin
        TenantOption tenant = new TenantOption();

        String describe() {
            return "instance '" + instance + "' of queue " + queue + " in tenant " + tenant.orDefault();
        }

        Optional<Queue.Depth> depth(Session session) {
            return EngineAccess.of(session.fanout().queue(queue)).depth(tenant.orDefault(), instance);
        }

        /** The API gives the same empty result for a mistyped instance as for a healthy one. */
        void requireExists(Session session) {
            if (session.fanout().queue(queue).instances(tenant.orDefault(), Integer.MAX_VALUE).stream()
                    .noneMatch(stored -> stored.spec().id().equals(instance))) {
                throw CommandFailure.failed(
                        queue + " has no instance '" + instance + "' in tenant " + tenant.orDefault(),
                        "Check the id and --tenant: " + session.command("queue depths", queue));
            }
        }
    }

    static String failingHint(Session session, String queue) {
        return "For items that wait for a retry: " + session.command("queue failing", queue);
    }

    @Command(
            name = "depths",
            description = "Count the waiting and the dead items of each instance, in all tenants by default.")
    static final class Depths implements Action {
        @Parameters(arity = "0..1", paramLabel = "QUEUE", description = "The queue. Default: all queues.")
        @Nullable
        String queue;

        @Option(
                names = "--limit",
                paramLabel = "N",
                converter = Limit.class,
                description = "The most instances. Default: 1000.")
        int limit = 1000;

        @Mixin
        TenantOption tenant = new TenantOption();

        private record Row(
                String queue, Queue.Depth depth, Queue.Instance instance, Optional<Queue.InstanceStatus> status) {}

        @Override
        public Exit run(Session session) {
            List<Row> rows = read(session);
            boolean truncated = rows.size() > limit;
            Table table = new Table("QUEUE", "TENANT", "INSTANCE", "STATE", "ITEMS", "AGE", "DEAD", "CAUSE");
            List<Map<String, Object>> json = new ArrayList<>();
            for (Row row : truncated ? rows.subList(0, limit) : rows) {
                Queue.Depth depth = row.depth();
                Optional<String> cause = Optional.ofNullable(row.instance().cause());
                boolean paused =
                        row.status().filter(Queue.InstanceStatus::paused).isPresent();
                Optional<String> failure = row.status().map(Queue.InstanceStatus::lastFailure);
                boolean retrying =
                        row.status().filter(status -> status.retrying() > 0).isPresent()
                                && row.instance().state() == Queue.State.FLOWING;
                table.add(
                        row.queue(),
                        depth.tenant(),
                        depth.instance(),
                        paused
                                ? "PAUSED"
                                : retrying ? "RETRYING" : row.instance().state(),
                        depth.items(),
                        depth.age(),
                        depth.dead(),
                        Text.summary(cause.or(() -> failure).orElse(""), 80));
                json.add(Json.object(
                        "queue",
                        row.queue(),
                        "tenant",
                        depth.tenant(),
                        "instance",
                        depth.instance(),
                        "state",
                        row.instance().state(),
                        "items",
                        depth.items(),
                        "ageMillis",
                        depth.age(),
                        "dead",
                        depth.dead(),
                        "cause",
                        cause,
                        "paused",
                        paused,
                        "lastFailure",
                        failure));
            }
            List<String> lines = table.linesOr("No instance is registered.");
            if (truncated) {
                lines.add("There are more instances. Raise --limit, or give --tenant.");
            }
            rows.stream()
                    .filter(row -> row.depth().dead() > 0)
                    .findFirst()
                    .ifPresent(row -> lines.add("Dead items: "
                            + session.command(
                                    "queue dead" + Text.tenantOption(row.depth().tenant()),
                                    row.queue(),
                                    row.depth().instance())));
            rows.stream()
                    .filter(row -> row.instance().state() == Queue.State.PARKED)
                    .findFirst()
                    .ifPresent(row -> lines.add("Parked entities: "
                            + session.command(
                                    "parked list"
                                            + Text.tenantOption(row.depth().tenant()) + " --instance="
                                            + Text.shellWord(row.depth().instance()),
                                    row.queue())));
            return session.succeed(Json.object("instances", json, "truncated", truncated), lines);
        }

        /** Returns more rows than the limit if there are more. */
        private List<Row> read(Session session) {
            List<Row> rows = new ArrayList<>();
            for (String name : queue == null ? queues(session) : List.of(queue)) {
                Queue api = session.fanout().queue(name);
                Map<List<String>, Queue.InstanceStatus> statuses = new HashMap<>();
                Stream.concat(api.failing(Integer.MAX_VALUE).stream(), api.paused(Integer.MAX_VALUE).stream())
                        .forEach(status -> statuses.put(List.of(status.tenant(), status.instance()), status));
                for (String owner : tenant.given == null ? api.tenants("", limit + 1) : List.of(tenant.given)) {
                    if (rows.size() > limit) {
                        return rows;
                    }
                    Map<String, Queue.Depth> depths = new HashMap<>();
                    api.depths(owner, limit + 1).forEach(depth -> depths.put(depth.instance(), depth));
                    for (Queue.Instance instance : api.instances(owner, limit + 1)) {
                        Queue.Depth depth = depths.get(instance.spec().id());
                        if (depth != null) {
                            rows.add(new Row(
                                    name,
                                    depth,
                                    instance,
                                    Optional.ofNullable(statuses.get(List.of(owner, depth.instance())))));
                        }
                    }
                }
            }
            return rows;
        }

        private static List<String> queues(Session session) {
            return session.fanout().inspect().topology().children().stream()
                    .filter(child -> child.kind() == Inspector.Kind.QUEUE
                            && child.stored().state() != Children.State.DETACHED)
                    .map(child -> child.stored().name())
                    .toList();
        }
    }

    @Command(name = "dead", description = "List the items that have exhausted their attempts, and their causes.")
    static final class Dead implements Action {
        private static final int CAUSES = 20;

        @Mixin
        DeadItemSelection selection = new DeadItemSelection();

        @Option(
                names = "--limit",
                paramLabel = "N",
                converter = Limit.class,
                description = "The most items. Default: 100.")
        int limit = 100;

        @Option(names = "--payloads", description = "Include the payloads.")
        boolean payloads;

        @Override
        public Exit run(Session session) {
            String queue = selection.queue;
            Review review = selection.review(session);
            List<Queue.Dead> items = read(session, review);
            boolean truncated = items.size() > limit;
            Table table = new Table(
                    "DIED AT", "TENANT", "INSTANCE", "TYPE", "ID", "VERSION", "EVENT", "ATTEMPTS", "CAUSE", "PAYLOAD");
            List<Map<String, Object>> json = new ArrayList<>();
            for (Queue.Dead dead : truncated ? items.subList(0, limit) : items) {
                Event event = dead.item().event();
                table.add(
                        dead.diedAt(),
                        dead.item().tenant(),
                        dead.item().instance(),
                        event.entity().type(),
                        event.entity().id(),
                        event.version(),
                        event.type(),
                        dead.item().attempt(),
                        Text.summary(dead.cause(), 200),
                        payloads ? Json.oneLine(event.payload()) : "");
                json.add(Json.object(
                        "diedAt",
                        dead.diedAt(),
                        "tenant",
                        dead.item().tenant(),
                        "instance",
                        dead.item().instance(),
                        "attempts",
                        dead.item().attempt(),
                        "cause",
                        dead.cause(),
                        "event",
                        Json.event(event, payloads)));
            }
            List<ParkedCause> causes = review.causes().stream().limit(CAUSES).toList();
            List<String> lines = new ArrayList<>();
            if (!causes.isEmpty()) {
                Table groups = new Table("KEY", "ITEMS", "SINCE", "CAUSE");
                causes.forEach(group ->
                        groups.add(group.key(), group.entities(), group.oldest(), Text.summary(group.example(), 200)));
                lines.addAll(groups.linesOr(""));
                lines.add("");
            }
            lines.addAll(table.linesOr("No item is dead. " + failingHint(session, queue)));
            if (truncated) {
                lines.add("There are more items. Raise --limit.");
            }
            if (!causes.isEmpty() && selection.id == null && (causes.size() > 1 || selection.cause != null)) {
                String key = causes.getFirst().key();
                lines.add("To requeue the first cause: " + selection.command(session, "requeue", key));
                lines.add("To discard the first cause: " + selection.command(session, "discard", key));
            }
            if (!items.isEmpty() && !selection.isPartial()) {
                Queue.Item first = items.getFirst().item();
                String ofFirst = Text.tenantOption(first.tenant());
                boolean several = items.stream()
                        .map(Queue.Dead::item)
                        .anyMatch(item -> !item.tenant().equals(first.tenant())
                                || !item.instance().equals(first.instance()));
                String scope =
                        selection.tenant.given == null ? "" : " --tenant=" + Text.shellWord(selection.tenant.given);
                lines.add("After the fix: "
                        + (several
                                ? session.command("queue requeue --all" + scope, queue)
                                : session.command("queue requeue" + ofFirst, queue, first.instance())));
                lines.add("To give up" + (several ? " on the first instance: " : ": ")
                        + session.command("queue discard" + ofFirst, queue, first.instance()));
            }
            List<Map<String, Object>> groups = causes.stream()
                    .map(group -> Json.object(
                            "key",
                            group.key(),
                            "example",
                            group.example(),
                            "items",
                            group.entities(),
                            "oldest",
                            group.oldest()))
                    .toList();
            return session.succeed(Json.object("items", json, "truncated", truncated, "causes", groups), lines);
        }

        /** Returns more items than the limit if there are more. A review has only the first line of each cause. */
        private List<Queue.Dead> read(Session session, Review review) {
            Queue api = session.fanout().queue(selection.queue);
            if (selection.isPartial()) {
                return selection.operations(session).load(review.first(limit + 1));
            }
            return selection.tenant() == null
                    ? api.allDead(limit + 1)
                    : instances(session, selection.queue, selection.instance, selection.tenant).stream()
                            .flatMap(id -> api.dead(selection.tenant.orDefault(), id, limit + 1).stream())
                            .limit(limit + 1L)
                            .toList();
        }
    }

    /** Returns a named instance, or else those of a tenant that have dead items. */
    static List<String> instances(Session session, String queue, @Nullable String instance, TenantOption tenant) {
        if (instance == null) {
            List<Queue.Depth> depths = session.fanout().queue(queue).depths(tenant.orDefault(), Integer.MAX_VALUE);
            if (depths.isEmpty()) {
                throw CommandFailure.failed(
                        queue + " has no instance in tenant " + tenant.orDefault(),
                        "Check --tenant: " + session.command("queue depths", queue));
            }
            return depths.stream()
                    .filter(depth -> depth.dead() > 0)
                    .map(Queue.Depth::instance)
                    .toList();
        }
        InstanceArguments named = new InstanceArguments();
        named.queue = queue;
        named.instance = instance;
        named.tenant = tenant;
        named.requireExists(session);
        return List.of(instance);
    }

    @Command(
            name = "requeue",
            description = "Make dead items available again: those of an instance, a cause or an entity.")
    static final class Requeue implements Action {
        @Mixin
        DeadItemSelection selection = new DeadItemSelection();

        @Option(names = "--all", description = "All instances of all tenants, or of --tenant.")
        boolean all;

        @Override
        public Exit run(Session session) {
            if (all ? selection.instance != null : selection.instance == null && selection.cause == null) {
                throw CommandFailure.usage(
                        "give either an INSTANCE or --all, or a --cause",
                        "List them: " + session.command("queue dead", selection.queue));
            }
            long items = requeue(session);
            return session.succeed(selection.json(items), "Requeued " + Text.count(items, "item", "items") + ".");
        }

        private long requeue(Session session) {
            if (selection.isPartial()) {
                return selection.operations(session).requeueReviewed(selection.reviewNamed(session));
            }
            Queue api = session.fanout().queue(selection.queue);
            return selection.tenant() == null
                    ? api.requeueAll()
                    : instances(session, selection.queue, selection.instance, selection.tenant).stream()
                            .mapToLong(id -> api.requeue(selection.tenant.orDefault(), id))
                            .sum();
        }
    }

    @Command(
            name = "discard",
            description = "Delete the dead items of an instance, a cause or an entity, oldest first.")
    static final class Discard implements Action {
        @Mixin
        DeadItemSelection selection = new DeadItemSelection();

        @Mixin
        Confirmation confirmation = new Confirmation();

        @Option(
                names = "--limit",
                paramLabel = "N",
                converter = Limit.class,
                description = "The most items. Default: 1000, or all of a cause.")
        @Nullable
        Integer limit;

        @Override
        public Exit run(Session session) {
            String instance = selection.instance;
            if (instance == null && selection.cause == null) {
                throw CommandFailure.usage(
                        "give an INSTANCE or a --cause",
                        "List them: " + session.command("queue dead", selection.queue));
            }
            DeadItemOperations queue = selection.operations(session);
            // MUST discard this list and not a later one, which can hold items that the operator has not confirmed.
            Review listed = selection
                    .reviewNamed(session)
                    .first(Objects.requireNonNullElse(limit, selection.cause == null ? 1000 : Integer.MAX_VALUE));
            if (!listed.items().isEmpty()) {
                confirmation.require(
                        session,
                        "delete " + Text.count(listed.items().size(), "dead item ", "dead items ")
                                + selection.describe(),
                        listed.messages());
            }
            long items = queue.discardReviewed(listed);
            long remaining = instance == null
                    ? queue.review(DeadSelection.of(selection.tenant(), null))
                            .items()
                            .size()
                    : queue.depth(selection.tenant.orDefault(), instance)
                            .map(Queue.Depth::dead)
                            .orElse(0L);
            Map<String, Object> json = selection.json(items);
            json.put("remaining", remaining);
            return session.succeed(
                    json, "Discarded " + Text.count(items, "item", "items") + ". Still dead: " + remaining + ".");
        }
    }

    @Command(name = "remove", description = "Remove an instance with all its items.")
    static final class Remove implements Action {
        @Mixin
        InstanceArguments named = new InstanceArguments();

        @Mixin
        Confirmation confirmation = new Confirmation();

        @Override
        public Exit run(Session session) {
            String tenant = named.tenant.orDefault();
            named.requireExists(session);
            confirmation.require(
                    session,
                    "remove " + named.describe() + " with all its items"
                            + named.depth(session)
                                    .map(depth -> " (now " + depth.items() + " waiting and " + depth.dead() + " dead)")
                                    .orElse(""));
            boolean removed = session.fanout().queue(named.queue).remove(tenant, named.instance);
            return session.succeed(
                    Json.object("queue", named.queue, "tenant", tenant, "instance", named.instance, "removed", removed),
                    removed
                            ? "Removed the instance. An application that declares it will register it again."
                            : "The instance was already removed.");
        }
    }
}
