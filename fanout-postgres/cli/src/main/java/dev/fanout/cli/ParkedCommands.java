// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.ParkedEntity;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.ParkedOperations.ParkedPage;
import dev.fanout.internal.bridge.ParkedOutlook;
import dev.fanout.internal.problem.DiscardRefusals;
import dev.fanout.internal.store.ParkedCause;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The commands for parked entities. */
@Command(
        name = "parked",
        description = "List, show, requeue or discard parked entities.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            ParkedCommands.ListParked.class,
            ParkedCommands.Show.class,
            ParkedCommands.Requeue.class,
            ParkedCommands.Discard.class
        })
final class ParkedCommands {

    private static final int CAUSES = 20;
    private static final Duration OWNER_TIMEOUT = Duration.ofMinutes(2);
    private static final String NEVER_RECEIVES = " then never receives, except in a later rebuild, and run no fallback";

    private static Map<String, Object> json(ParkedEntity parked, ParkedOutlook outlook) {
        return Json.object(
                "entity",
                parked.entity(),
                "version",
                parked.version(),
                "eventId",
                parked.event(),
                "cause",
                parked.cause(),
                "attempts",
                parked.attempts(),
                "parkedAt",
                parked.parkedAt(),
                "lastTriedAt",
                parked.lastTriedAt(),
                "waiting",
                parked.waiting(),
                "next",
                outlook.describe(),
                "nextRetryAt",
                outlook.nextRetryAt());
    }

    private static Map<String, Object> json(String child, ParkedCause group) {
        return Json.object(
                "child",
                child,
                "key",
                group.key(),
                "example",
                group.example(),
                "entities",
                group.entities(),
                "oldest",
                group.oldest());
    }

    private static String command(
            Session session, String verb, String child, @Nullable String instance, EntityRef entity) {
        String options = Text.tenantOption(entity.tenant())
                + (instance == null ? "" : " --instance=" + Text.shellWord(instance));
        return session.command("parked " + verb + options, child, entity.type(), entity.id());
    }

    static String discardCommand(Session session, String child, EntityRef entity, long version) {
        return command(session, "discard --event-version " + version, child, null, entity);
    }

    private static Exit requested(Session session, String child, String action, long entities, String warning) {
        return session.succeed(
                Json.object("child", child, "action", action, "entities", entities, "warning", warning),
                entities == 0
                        ? "No parked entity of " + child + " matches."
                        : "Requested the " + action + " of " + Text.entities(entities) + ". "
                                + (warning.isEmpty() ? "" : warning + " ") + "The node that runs "
                                + child + " executes it. Check the result with: "
                                + session.command("parked list", child));
    }

    @Command(name = "list", description = "List the causes, and one handler's parked entities, longest parked first.")
    static final class ListParked implements Action {
        @Parameters(
                arity = "0..1",
                paramLabel = "CHILD",
                description = "The handler or queue. Without it, list all causes.")
        @Nullable
        String child;

        @Option(names = "--cause", paramLabel = "KEY", description = "List only the entities with this cause.")
        @Nullable
        String cause;

        @Option(
                names = "--limit",
                paramLabel = "N",
                converter = Limit.class,
                description = "The size of a page. Default: 20.")
        int limit = 20;

        @Option(names = "--from", paramLabel = "POSITION", description = "Continue after an earlier page.")
        String from = "";

        @Option(
                names = "--instance",
                paramLabel = "INSTANCE",
                description = "List what is parked for this instance of a queue.")
        @Nullable
        String instance;

        @Mixin
        TenantOption tenant = new TenantOption();

        @Override
        public Exit run(Session session) {
            validate();
            List<Map<String, Object>> causes = new ArrayList<>();
            List<String> lines = instance == null ? causes(session, causes) : new ArrayList<>();
            ParkedPage page = page(session);
            Function<ParkedEntity, ParkedOutlook> outlooks = EngineAccess.of(
                            session.fanout().children())
                    .outlooksOf(String.valueOf(child), instance, page.entities());
            if (child != null && !page.entities().isEmpty()) {
                describe(session, child, page, outlooks, lines);
            } else if (!causes.isEmpty() && child == null) {
                lines.add("");
                lines.add("Next: "
                        + session.command(
                                "parked list", String.valueOf(causes.getFirst().get("child"))));
            } else if (instance != null) {
                lines.add("Nothing is parked.");
            }
            if (child != null && page.entities().isEmpty() && session.isQueue(child)) {
                lines.add("For dead items: " + session.command("queue dead", child));
                lines.add(QueueCommands.failingHint(session, child));
            }
            List<Map<String, Object>> entities = page.entities().stream()
                    .map(parked -> json(parked, outlooks.apply(parked)))
                    .toList();
            return session.succeed(Json.object("causes", causes, "entities", entities, "next", page.next()), lines);
        }

        private void validate() {
            boolean paged = cause != null || !from.isEmpty();
            if (child == null && (paged || instance != null)) {
                throw CommandFailure.usage("--cause, --from and --instance need a CHILD", "Name the handler or queue.");
            }
            if (instance == null ? tenant.given != null : paged) {
                throw CommandFailure.usage(
                        "the options do not fit together",
                        "Use --tenant only with --instance, and --cause or --from only without it.");
            }
        }

        private List<String> causes(Session session, List<Map<String, Object>> json) {
            Table table = new Table("HANDLER/QUEUE", "KEY", "ENTITIES", "SINCE", "CAUSE");
            for (String name : child == null ? session.attached() : List.of(child)) {
                for (ParkedCause group :
                        EngineAccess.of(session.fanout().children()).parkedCauses(name, CAUSES)) {
                    table.add(name, group.key(), group.entities(), group.oldest(), Text.summary(group.example(), 200));
                    json.add(json(name, group));
                }
            }
            return table.linesOr("Nothing is parked.");
        }

        private ParkedPage page(Session session) {
            if (child == null) {
                return new ParkedPage(List.of(), Optional.empty());
            }
            return instance == null
                    ? EngineAccess.of(session.fanout().children()).parkedPage(child, cause, from, limit)
                    : new ParkedPage(
                            session.fanout()
                                    .queue(child)
                                    .parked(tenant.orDefault(), instance)
                                    .list(limit),
                            Optional.empty());
        }

        private void describe(
                Session session,
                String name,
                ParkedPage page,
                Function<ParkedEntity, ParkedOutlook> outlooks,
                List<String> lines) {
            Table table = new Table(
                    "TENANT",
                    "TYPE",
                    "ID",
                    "VERSION",
                    "EVENTS",
                    "PARKED AT",
                    "ATTEMPTS",
                    "LAST TRIED",
                    "NEXT",
                    "CAUSE");
            for (ParkedEntity parked : page.entities()) {
                EntityRef entity = parked.entity();
                table.add(
                        entity.tenant(),
                        entity.type(),
                        entity.id(),
                        parked.version(),
                        parked.waiting(),
                        parked.parkedAt(),
                        parked.attempts(),
                        parked.lastTriedAt(),
                        outlooks.apply(parked).describe(),
                        Text.summary(parked.cause(), 80));
            }
            lines.add("");
            lines.addAll(table.linesOr(""));
            lines.add("");
            String selected = cause == null ? "" : " --cause=" + Text.shellWord(cause);
            page.next()
                    .ifPresent(next -> lines.add("More:          "
                            + session.command(
                                    "parked list" + selected + " --limit=" + limit + " --from=" + Text.shellWord(next),
                                    name)));
            EntityRef first = page.entities().getFirst().entity();
            lines.add("Details:       " + command(session, "show", name, instance, first));
            lines.add(requeueLabel(page.entities().stream().map(outlooks).toList())
                    + (instance != null
                            ? command(session, "requeue", name, instance, first)
                            : session.command("parked requeue" + (cause == null ? " --all" : selected), name)));
        }
    }

    /** A requeue is needed only if no retry follows by itself. Both labels have the same width. */
    private static String requeueLabel(List<ParkedOutlook> outlooks) {
        return outlooks.stream().allMatch(one -> one.nextRetryAt().isPresent()) ? "To retry now:  " : "After the fix: ";
    }

    @Command(name = "show", description = "Show a parked entity, its full cause and the event that failed.")
    static final class Show implements Action {
        @Parameters(index = "0", paramLabel = "CHILD", description = "The handler or queue.")
        String child = "";

        @Parameters(index = "1", paramLabel = "TYPE", description = "The entity's type.")
        String type = "";

        @Parameters(index = "2", paramLabel = "ID", description = "The entity's id.")
        String id = "";

        @Option(
                names = "--instance",
                paramLabel = "INSTANCE",
                description = "Show what is parked for this instance of a queue.")
        @Nullable
        String instance;

        @Option(names = "--payloads", description = "Include the payload.")
        boolean payloads;

        @Mixin
        TenantOption tenant = new TenantOption();

        @Override
        public Exit run(Session session) {
            EntityRef entity = tenant.entity(type, id);
            ParkedEntity parked = ParkedSelection.find(
                    session,
                    child,
                    Optional.ofNullable(instance)
                            .map(name -> session.fanout().queue(child).parked(entity.tenant(), name)),
                    entity);
            Optional<Event> event = session.fanout().history(entity, parked.version() - 1, 1).events().stream()
                    .filter(stored -> stored.version() == parked.version())
                    .findFirst();
            List<String> lines = new ArrayList<>();
            lines.add("Entity:   " + entity);
            lines.add("Event:    " + event.map(failed -> failed.type() + ", ").orElse("") + "version "
                    + parked.version() + ", id " + parked.event());
            lines.add("Parked:   " + Text.time(parked.parkedAt()) + ", holding " + Text.events(parked.waiting()));
            lines.add("Attempts: " + parked.attempts() + ", the last at " + Text.time(parked.lastTriedAt()));
            ParkedOutlook outlook = EngineAccess.of(session.fanout().children())
                    .outlooksOf(child, instance, List.of(parked))
                    .apply(parked);
            lines.add("Next:     " + outlook.describe());
            lines.addAll(Text.labelled("Cause:    ", parked.cause()));
            event.filter(failed -> payloads)
                    .ifPresent(failed -> lines.add("Payload:  " + Json.oneLine(failed.payload())));
            lines.add("");
            lines.add(requeueLabel(List.of(outlook)) + command(session, "requeue", child, instance, entity));
            if (!outlook.warning().isEmpty()) {
                lines.add("               " + outlook.warning());
            }
            if (instance == null) {
                lines.add("To give up only this event: " + discardCommand(session, child, entity, parked.version()));
            }
            if (instance != null || parked.waiting() > 1) {
                lines.add("To drop " + Text.count(parked.waiting(), "parked event: ", "parked events: ")
                        + command(session, "discard", child, instance, entity));
            }
            Map<String, Object> json = json(parked, outlook);
            json.put("event", event.map(failed -> Json.event(failed, payloads)));
            return session.succeed(json, lines);
        }
    }

    @Command(name = "requeue", description = "Deliver the events that are parked now again.")
    static final class Requeue implements Action {
        @Mixin
        ParkedSelection selection = new ParkedSelection();

        @Override
        public Exit run(Session session) {
            selection.validate();
            String warning = selection.warning(session);
            return requested(session, selection.child, "requeue", selection.requeue(session), warning);
        }
    }

    @Command(
            name = "discard",
            description = "Drop parked events, or one failing event. No fallback runs, and later events are delivered.",
            footer = {
                "%nDrops exactly the events that its question counted. If they have changed, it drops nothing and exits"
                        + " with code 4. Pause a handler that keeps changing them.",
                "%nWith --event-version, it says why and exits with code 4 if the event was not given up. If the event's"
                        + " call hangs, the JSON has 'pending': restart the process that runs the handler."
            })
    static final class Discard implements Action {
        @Mixin
        ParkedSelection selection = new ParkedSelection();

        @Mixin
        Confirmation confirmation = new Confirmation();

        @Option(
                names = "--event-version",
                paramLabel = "N",
                description = "Give up only this event of the entity, whether it is being retried or parked."
                        + " Waits up to 2 minutes for the node that runs the handler.")
        @Nullable
        Long version;

        @Override
        public Exit run(Session session) {
            selection.validate();
            if (version != null) {
                return discardEvent(session, selection.child, selection.single(), version);
            }
            ParkedSelection.ReviewedDiscard discard = selection.review(session);
            confirmation.require(
                    session,
                    "discard " + discard.description() + ", which " + selection.child + NEVER_RECEIVES,
                    discard.messages());
            long entities = discard.request()
                    .get()
                    .orElseThrow(() -> CommandFailure.failed(
                            "nothing was discarded: the parked events have changed since they were counted",
                            "Run the command again. If they keep changing, pause " + selection.child + " first."));
            return requested(session, selection.child, "discard", entities, "No fallback runs.");
        }

        private Exit discardEvent(Session session, String child, EntityRef entity, long number) {
            long latest = TraceCommand.latestVersion(session, entity);
            if (number < 1 || number > latest) {
                throw CommandFailure.failed(
                        entity + " has no version " + number, "Give a version from 1 to " + latest + ".");
            }
            String event = "version " + number + " of " + entity;
            confirmation.require(session, "discard " + event + ", which " + child + NEVER_RECEIVES);
            Children.DiscardResult result =
                    session.fanout().children().discardEvent(child, entity, number, OWNER_TIMEOUT);
            String inRebuild = session.attached().stream()
                    .filter(name -> name.startsWith(child + "@"))
                    .map(name -> " If the event fails in the running rebuild, run: "
                            + discardCommand(session, name, entity, number))
                    .findFirst()
                    .orElse("");
            boolean pending = result == Children.DiscardResult.PENDING;
            if (!pending && result != Children.DiscardResult.DISCARDED) {
                throw CommandFailure.failed(
                        "nothing was changed: " + event + " was not discarded",
                        DiscardRefusals.explain(result, child, number) + inRebuild);
            }
            return session.succeed(
                    Json.object(
                            "child",
                            child,
                            "action",
                            "discard",
                            "entities",
                            1,
                            "entity",
                            entity,
                            "version",
                            number,
                            "pending",
                            pending),
                    pending
                            ? "Requested the discard of " + event + ". "
                                    + DiscardRefusals.explain(result, child, number)
                            : "Discarded " + event + ". " + child + " continues with the entity's later events."
                                    + " No fallback runs."
                                    + inRebuild);
        }
    }
}
