// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.HistoryPage;
import dev.fanout.Inspector;
import dev.fanout.ParkedEntity;
import dev.fanout.internal.bridge.DeliveryTrace;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.ParkedOutlook;
import dev.fanout.internal.store.EventOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows how far an entity's events have been delivered. */
@Command(
        name = "trace",
        description = "Show an entity's events, and what has become of them in each handler and queue.",
        footer = {
            "%n'pending' means that an event is on its way, 'failing' that fanout retries it, and 'paused'"
                    + " that it waits for a resume. For 'parked', NEXT says what follows, and otherwise why an event waits.",
            "%n'excluded' means that the handler will not receive the latest event: a filter rejected it, it was lost, it"
                    + " was published before the handler was attached, or a cancelled rebuild has not reached it.",
            "%nA handler is 'caught up' if the entity's later events are of types that it does not take. The command"
                    + " cannot tell that once the handler has lost events in that partition.",
            "%n'fell back' means that the handler's fallback has handled the latest event, and 'discarded' that you gave it up."
                    + " A queue shows the most urgent state among its instances, or 'no item' if none has taken the event.",
            "%nA job is 'waiting' until a consumer claims it, or 'waiting for a retry' if it has failed or was"
                    + " deferred. It is 'claimed' until it ends or fanout notices that its lease has expired. It is"
                    + " 'parked' if the instance's filter function has failed, and 'dead' if its retries have ended."
                    + " Only the entity's newest job in an instance shows as 'done', without a version once the log's"
                    + " retention has passed.",
            "%nIn JSON, 'state' is 'excluded' for 'caught up' and 'discarded', and 'applied' once a queue has passed the event"
                    + " to its instances: read 'caughtUp' and 'outcomes'."
        })
final class TraceCommand implements Action {

    @Parameters(index = "0", paramLabel = "TYPE", description = "The entity's type.")
    String type = "";

    @Parameters(index = "1", paramLabel = "ID", description = "The entity's id.")
    String id = "";

    @Option(
            names = "--limit",
            paramLabel = "N",
            converter = Limit.class,
            description = "Show the last N events. Default: 20.")
    int limit = 20;

    @Option(names = "--payloads", description = "Include the payloads, and only with --json also the headers.")
    boolean payloads;

    @Mixin
    TenantOption tenant = new TenantOption();

    /** Returns the entity's current version, and fails if the entity does not exist. */
    static long latestVersion(Session session, EntityRef entity) {
        long version = session.fanout().history(entity, 0, 1).latestVersion();
        if (version == 0) {
            throw CommandFailure.failed(
                    "there is no entity " + entity,
                    "Check the type, the id and --tenant." + otherTenants(session, entity));
        }
        return version;
    }

    /** Returns a sentence that names the tenants with an entity of this type and id; empty if the given tenant has it, or none. */
    static String otherTenants(Session session, EntityRef entity) {
        List<String> tenants =
                EngineAccess.of(session.fanout().inspect()).tenantsOf(entity).names();
        return tenants.isEmpty() || session.fanout().history(entity, 0, 1).latestVersion() > 0
                ? ""
                : " It exists in: " + Text.summary(String.join(", ", tenants), 200);
    }

    @Override
    public Exit run(Session session) {
        EntityRef entity = tenant.entity(type, id);
        long latest = latestVersion(session, entity);
        List<Event> events = lastEvents(session, entity, latest);

        Table children = new Table("HANDLER/QUEUE", "STATE", "APPLIED VERSION", "NEXT", "CAUSE");
        List<Map<String, Object>> deliveries = new ArrayList<>();
        List<String> causes = new ArrayList<>();
        List<DeliveryTrace> traces = DeliveryTrace.read(session.fanout().inspect(), entity);
        for (DeliveryTrace trace : traces) {
            Inspector.Delivery delivery = trace.delivery();
            boolean parked = delivery.state() == Inspector.Delivery.State.PARKED;
            Optional<String> cause = parked
                    ? session.fanout()
                            .children()
                            .parked(delivery.child(), entity)
                            .map(ParkedEntity::cause)
                    : trace.failure(session.fanout().inspect(), entity);
            Optional<String> next = Optional.ofNullable(
                            EngineAccess.of(session.fanout().children())
                                    .outlooks(delivery.child(), null, parked ? List.of(entity) : List.of())
                                    .get(entity))
                    .map(ParkedOutlook::describe)
                    .or(() -> Optional.of(trace.obstacle()).filter(text -> cause.isEmpty() && !text.isEmpty()));
            children.add(
                    delivery.child(),
                    cause.isPresent() && !parked ? "failing" : state(trace),
                    trace.queue() ? "" : delivery.appliedVersion(),
                    Text.summary(next.orElse(""), 200),
                    Text.summary(cause.orElse(""), 200));
            cause.filter(text -> !text.equals(Text.summary(text, 200))).ifPresent(text -> {
                causes.addAll(List.of("", (parked ? "Parked in " : "Failing in ") + delivery.child() + ":"));
                causes.addAll(Text.labelled("  ", text));
            });
            deliveries.add(Json.object(
                    "child",
                    delivery.child(),
                    "state",
                    delivery.state(),
                    "appliedVersion",
                    delivery.appliedVersion(),
                    "cause",
                    cause,
                    "next",
                    next,
                    "caughtUp",
                    trace.isCaughtUp(),
                    "discardedVersions",
                    trace.versions(EventOutcome.State.DISCARDED),
                    "outcomes",
                    shown(trace, latest).stream().map(TraceCommand::json).toList()));
        }
        Table history = new Table("VERSION", "OCCURRED AT", "EVENT", "NOTE", "DISCARDED IN", "FELL BACK IN", "PAYLOAD");
        for (Event event : events) {
            history.add(
                    event.version(),
                    event.occurredAt(),
                    event.type(),
                    event.erased() ? "erased" : event.deleted() ? "deleted" : "",
                    children(traces, event, EventOutcome.State.DISCARDED),
                    children(traces, event, EventOutcome.State.FELL_BACK),
                    payloads ? Json.oneLine(event.payload()) : "");
        }

        List<String> lines = new ArrayList<>(List.of(entity + " is at version " + latest, ""));
        lines.addAll(children.linesOr(
                events.isEmpty()
                        ? "No delivery is known, because its events are gone."
                        : "Its events reach no handler or queue."));
        lines.addAll(causes);
        lines.add("");
        lines.addAll(history.linesOr("Its events were pruned."));
        lines.addAll(outcomeLines(traces, latest));
        return session.succeed(
                Json.object(
                        "entity",
                        entity,
                        "version",
                        latest,
                        "deliveries",
                        deliveries,
                        "events",
                        events.stream()
                                .map(event -> Json.event(event, payloads))
                                .toList()),
                lines);
    }

    private static String state(DeliveryTrace trace) {
        Inspector.Delivery.State state = trace.delivery().state();
        String plain =
                state == Inspector.Delivery.State.EXCLUDED && trace.isCaughtUp() ? "caught up" : Text.label(state);
        return trace.summary().map(EventOutcome::label).orElse(trace.hasNoItem() ? "no item" : plain);
    }

    private static String children(List<DeliveryTrace> traces, Event event, EventOutcome.State state) {
        return traces.stream()
                .filter(trace -> trace.outcomes().stream()
                        .anyMatch(one -> one.version() == event.version() && one.state() == state))
                .map(trace -> trace.delivery().child())
                .collect(Collectors.joining(", "));
    }

    /** Returns the outcomes of the listed events, and the current one of the child and of each instance. */
    private List<EventOutcome> shown(DeliveryTrace trace, long latest) {
        List<EventOutcome> current = trace.current();
        return trace.outcomes().stream()
                .filter(one -> one.version() > latest - limit || current.contains(one))
                .toList();
    }

    private List<String> outcomeLines(List<DeliveryTrace> traces, long latest) {
        Table table = new Table("VERSION", "HANDLER/QUEUE", "INSTANCE", "OUTCOME", "AT", "CAUSE");
        for (DeliveryTrace trace : traces) {
            for (EventOutcome one : shown(trace, latest)) {
                table.add(
                        one.version() == 0 ? "" : one.version(),
                        trace.delivery().child(),
                        Objects.requireNonNullElse(one.instance(), ""),
                        one.label(),
                        Objects.requireNonNullElse(one.at(), ""),
                        Text.summary(Objects.requireNonNullElse(one.cause(), ""), 200));
            }
        }
        List<String> lines = table.linesOr("");
        lines.addFirst("");
        return lines.size() > 2 ? lines : List.of();
    }

    private static Map<String, Object> json(EventOutcome outcome) {
        return Json.object(
                "version", outcome.version(),
                "instance", Optional.ofNullable(outcome.instance()),
                "state", outcome.state(),
                "attempts", outcome.attempts(),
                "at", Optional.ofNullable(outcome.at()),
                "cause", Optional.ofNullable(outcome.cause()));
    }

    private List<Event> lastEvents(Session session, EntityRef entity, long latest) {
        List<Event> events = new ArrayList<>();
        for (long after = Math.max(0, latest - limit); after < latest; ) {
            HistoryPage page = session.fanout().history(entity, after, (int) (latest - after));
            events.addAll(page.events());
            after = page.events().isEmpty() ? latest : page.nextAfter();
        }
        return events;
    }
}
