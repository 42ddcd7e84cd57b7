// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.Inspector;
import dev.fanout.ParkedEntity;
import dev.fanout.Rate;
import dev.fanout.RateLimits;
import dev.fanout.Status;
import dev.fanout.internal.bridge.DeliveryTrace;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.ParkedOperations.ParkedPage;
import dev.fanout.internal.bridge.ParkedOutlook;
import dev.fanout.internal.store.FailureFacts;
import dev.fanout.internal.store.ParkedCause;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** One child: its problems, parked entities, rebuild and partitions. */
final class ChildPage {

    private static final int PAGE_SIZE = 25;
    private static final int MAX_CAUSES = 20;
    private static final int MAX_RATE_LIMITS = 100;

    private final Exchange exchange;
    private final ChildSummary child;
    private final String name;

    private ChildPage(Exchange exchange, ChildSummary child) {
        this.exchange = exchange;
        this.child = child;
        name = child.name();
    }

    static Page show(Exchange exchange, Snapshot snapshot) {
        return new ChildPage(exchange, snapshot.child(exchange.required("name"))).page(snapshot);
    }

    private Page page(Snapshot snapshot) {
        List<Status.Problem> problems = snapshot.problemsOf(name);
        // The sections on parked entities and the rebuild show the problems that link to them.
        List<Model> rows = snapshot.groupsOf(name).stream()
                .filter(group -> !group.cause().kind().matches("parked_events|rebuilding"))
                .map(group -> Problems.grouped(group, problem -> Problems.model(exchange, problem)))
                .toList();
        boolean attached = !child.is(Children.State.DETACHED);
        Children.Child stored = child.child().stored();
        Model model = new Model()
                .with("name", name)
                .with("kind", child.kind())
                .with("stream", stored.stream())
                .with("target", child.child().target())
                .with("delay", stored.delay().isZero() ? "" : stored.delay())
                .with("badge", Problems.health(child, snapshot).model())
                .with("attached", attached)
                .with(
                        "queueUrl",
                        child.child().kind() == Inspector.Kind.QUEUE ? exchange.url("/queues", "name", name) : "")
                .with("toggle", attached && !child.isNewGeneration() ? toggle() : null)
                .withList("problems", rows)
                .with("lag", child.lag().events())
                .with("rawLag", Long.toString(child.lag().events()))
                .with("lagUnit", child.lag().events() == 1 ? "event" : "events")
                .with("parkedUnit", child.parked() == 1 ? "event" : "events")
                .with("age", child.lag().age())
                .with("parked", child.parked())
                .with("discarded", child.sum(Status.Child::discarded))
                .with("owners", String.join(", ", child.owners()))
                .with("ownerCount", child.owners().size())
                .with(
                        "failure",
                        child.lastFailure()
                                .map(failure -> new Model()
                                        .with("cause", failure.cause())
                                        .with("at", Formats.time(failure.at()))))
                .withList("retried", retried())
                .withRows("partitions", child.partitions(), partition -> partition(partition, problems));
        if (attached) {
            model.with("fallbacks", FallbackList.model(exchange, name));
            model.with("depth", child.child().kind() == Inspector.Kind.QUEUE ? QueuePages.depth(exchange, name) : null);
            addRateLimits(model);
            addParked(model);
            RebuildCard.add(model, exchange, snapshot, child);
        }
        return new Page("child", name, 2, model);
    }

    /** Returns the event that failed last, for each partition in which a failure holds up delivery. */
    private List<Model> retried() {
        List<Integer> failing = child.partitions().stream()
                .filter(partition ->
                        partition.failure().filter(Status.Failure::current).isPresent())
                .map(Status.Child::partition)
                .toList();
        List<Model> rows = new ArrayList<>();
        if (!failing.isEmpty() && exchange.fanout().inspect() instanceof DeliveryTrace.Source source) {
            for (FailureFacts.Failure failure : source.failures(name)) {
                FailureFacts.FailedEvent event = failure.event();
                if (event != null && failing.contains(failure.failed().partition())) {
                    rows.add(new Model()
                            .with("entity", exchange.entityLink(event.entity()))
                            .with("eventType", event.type())
                            .with("version", event.version())
                            .with(
                                    "retry",
                                    failure.kind() == FailureFacts.Kind.HANGING
                                            ? null
                                            : ParkedActions.retryButton(exchange, name, event.entity()))
                            .with(
                                    "discardEvent",
                                    Actions.discardEventButton(exchange, name, event.entity(), event.version())));
                }
            }
        }
        return rows;
    }

    private @Nullable Model toggle() {
        return child.is(Children.State.PAUSED)
                ? exchange.button("Resume", "resume", "child", name)
                : exchange.button("Pause", "pause", "child", name);
    }

    private Model partition(Status.Child partition, List<Status.Problem> problems) {
        return new Model()
                .with("number", partition.partition())
                .with("badge", Problems.health(partition, problems).model())
                .with("lag", partition.lag().events())
                .with(
                        "age",
                        partition.lag().events() == 0 ? "–" : partition.lag().age())
                .with("position", partition.position())
                .with("applied", partition.applied())
                .with("passed", partition.filtered() + partition.skipped() + partition.gated())
                .with("parked", partition.parked())
                .with("lost", partition.lost())
                .with("owner", child.child().owners().get(partition.partition()));
    }

    private void addParked(Model model) {
        Children<?> children = exchange.fanout().children();
        String cause = exchange.optional("cause");
        String from = exchange.optional("from");
        model.with("until", exchange.readUntil());
        ParkedPage page = EngineAccess.of(children).parkedPage(name, cause.isEmpty() ? null : cause, from, PAGE_SIZE);
        List<ParkedCause> causes = EngineAccess.of(children).parkedCauses(name, MAX_CAUSES + 1);
        model.withRows("causes", causes, MAX_CAUSES, this::cause)
                .with("moreCauses", causes.size() > MAX_CAUSES ? MAX_CAUSES : 0)
                .withList("entities", parkedRows(exchange, name, page.entities()))
                .with("filtered", !cause.isEmpty())
                .with("searchUrl", exchange.url("/parked", "child", name))
                .with("allUrl", pageUrl("", ""))
                .with("firstUrl", from.isEmpty() ? "" : pageUrl(cause, ""))
                .with("nextUrl", page.next().map(next -> pageUrl(cause, next)))
                .with("paged", !from.isEmpty() || page.next().isPresent())
                .with("requeueAll", exchange.bulkButton("Requeue all", "requeue", "child", name, "scope", "all"))
                .with("discardAll", exchange.button("Discard all…", "discard", "child", name, "scope", "all"));
    }

    private String pageUrl(String cause, String from) {
        return exchange.url("/child", "name", name, "cause", cause, "from", from) + "#parked";
    }

    private Model cause(ParkedCause cause) {
        String[] target = {"child", name, "scope", "cause", "cause", cause.key()};
        return new Model()
                .with("key", cause.key())
                .with("cause", cause.example().lines().findFirst().orElse(""))
                .with("count", cause.entities())
                .with("at", Formats.time(cause.oldest()))
                .with("chosen", cause.key().equals(exchange.optional("cause")))
                .with("url", pageUrl(cause.key(), ""))
                .with("requeue", exchange.bulkButton("Requeue", "requeue", target))
                .with("discard", exchange.button("Discard…", "discard", target));
    }

    /** Returns the values that describe each parked entity, with its buttons. */
    static List<Model> parkedRows(Exchange exchange, String child, List<ParkedEntity> entities) {
        Function<ParkedEntity, ParkedOutlook> outlooks =
                EngineAccess.of(exchange.fanout().children()).outlooksOf(child, null, entities);
        return entities.stream()
                .map(parked -> parkedRow(exchange, child, parked, outlooks.apply(parked)))
                .toList();
    }

    private static Model parkedRow(Exchange exchange, String child, ParkedEntity parked, ParkedOutlook outlook) {
        EntityRef entity = parked.entity();
        String[] target = ParkedActions.target(child, entity);
        String label = (outlook.nextRetryAt().isPresent() ? "Retry now" : "Requeue")
                + (outlook.warning().isEmpty() ? "" : "…");
        return new Model()
                .with("key", entity.toString())
                .with("id", entity.id())
                .with("entity", exchange.entityLink(entity))
                .with("version", parked.version())
                .with("waiting", parked.waiting())
                .with("attempts", parked.attempts())
                .with("cause", parked.cause().lines().findFirst().orElse(""))
                .with("fullCause", parked.cause())
                .with("at", Formats.time(parked.parkedAt()))
                .with("next", outlook.describe())
                .with("requeue", exchange.button(label, "requeue", target))
                .with(
                        "discard",
                        exchange.button(
                                parked.waiting() > 1 ? "Discard all " + parked.waiting() + "…" : "Discard…",
                                "discard",
                                target))
                .with("discardEvent", Actions.discardEventButton(exchange, child, entity, parked.version()));
    }

    private void addRateLimits(Model model) {
        List<RateLimits.Limit> limits = exchange.fanout().rateLimits().list().stream()
                .filter(limit -> limit.target().child().equals(ChildSummary.declaredName(name)))
                .toList();
        model.withRows("rateLimits", limits, MAX_RATE_LIMITS, ChildPage::rateLimit)
                .with("moreRateLimits", Math.max(0, limits.size() - MAX_RATE_LIMITS));
    }

    private static Model rateLimit(RateLimits.Limit limit) {
        return new Model()
                .with("subject", limit.target().toString())
                .with("rate", limit.rate().toString())
                .with("setBy", limit.overridden() ? "operator" : "application")
                .with("declared", limit.declared().map(Rate::toString).orElse("–"))
                .with("badge", (limit.throttled() ? Badge.info("Throttled") : Badge.ok("Below the limit")).model());
    }
}
