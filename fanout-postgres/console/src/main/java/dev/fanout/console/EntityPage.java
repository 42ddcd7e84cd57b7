// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.HistoryPage;
import dev.fanout.Inspector;
import dev.fanout.ParkedEntity;
import dev.fanout.Status;
import dev.fanout.internal.bridge.DeliveryTrace;
import dev.fanout.internal.store.EventOutcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** The entity lookup: an entity's events, newest first, and how far each child has applied them. */
final class EntityPage {

    private static final int PAGE_SIZE = 25;

    private EntityPage() {}

    static Page show(Exchange exchange, Snapshot snapshot) {
        Set<String> types = new TreeSet<>();
        snapshot.topology().streams().forEach(stream -> types.addAll(stream.entityTypes()));
        boolean searched =
                !exchange.optional("type").isEmpty() || !exchange.optional("id").isEmpty();
        Model model = new Model()
                .with("tenant", exchange.tenant())
                .with("type", exchange.optional("type"))
                .with("id", exchange.optional("id"))
                .with("types", List.copyOf(types))
                .with("searched", searched)
                .with("found", false);
        if (!searched) {
            return new Page("entity", "Entities", 0, model);
        }
        EntityRef entity = exchange.entity();
        long before = exchange.number("before", Long.MAX_VALUE);
        HistoryPage bounds = exchange.fanout().history(entity, 0, 1);
        if (bounds.latestVersion() > 0) {
            List<DeliveryTrace> deliveries =
                    DeliveryTrace.read(exchange.fanout().inspect(), entity);
            long last = Math.min(before - 1, bounds.latestVersion());
            long after = Math.max(0, last - PAGE_SIZE);
            List<Model> events = exchange.fanout().history(entity, after, PAGE_SIZE).events().stream()
                    .filter(event -> event.version() <= last)
                    .sorted(Comparator.comparingLong(Event::version).reversed())
                    .map(event -> event(exchange, event, deliveries))
                    .toList();
            boolean hasNewer = last < bounds.latestVersion();
            boolean hasOlder = after >= bounds.oldestVersion();
            model.with("found", true)
                    .with("latest", bounds.latestVersion())
                    .with("prunedBefore", bounds.isPruned() ? bounds.oldestVersion() : 0)
                    .with("payloadsHidden", !exchange.showPayloads())
                    .withList("events", events)
                    .withRows("deliveries", deliveries, trace -> delivery(exchange, snapshot, entity, trace))
                    .with("newestUrl", hasNewer ? url(exchange, entity, "") : "")
                    .with("olderUrl", hasOlder ? url(exchange, entity, Long.toString(after + 1)) : "")
                    .with("paged", hasNewer || hasOlder);
        }
        return new Page("entity", entity.type() + " " + entity.id(), 2, model);
    }

    private static String url(Exchange exchange, EntityRef entity, String before) {
        return exchange.url(
                "/entity", "tenant", entity.tenant(), "type", entity.type(), "id", entity.id(), "before", before);
    }

    private static Model event(Exchange exchange, Event event, List<DeliveryTrace> traces) {
        List<String> missing = new ArrayList<>();
        List<Model> outcomes = new ArrayList<>();
        for (DeliveryTrace trace : traces) {
            List<Model> own = trace.outcomes().stream()
                    .filter(one -> one.version() == event.version() && one.state() != EventOutcome.State.DONE)
                    .map(one -> outcome(one).with("child", trace.delivery().child()))
                    .toList();
            outcomes.addAll(own);
            boolean isBehind = !trace.isCaughtUp() && trace.delivery().appliedVersion() < event.version();
            if (own.isEmpty() && isBehind && trace.takes().test(event.type())) {
                missing.add(trace.delivery().child());
            }
        }
        return new Model()
                .with("version", event.version())
                .with("eventType", event.type())
                .with("eventId", event.id().toString())
                .with("tombstone", event.deleted())
                .with("at", Formats.time(event.occurredAt()))
                .with("missing", String.join(", ", missing))
                .withList("outcomes", outcomes)
                .with("payload", exchange.payload(event));
    }

    /** Returns the values of the template {@code outcome}. */
    static Model outcome(EventOutcome outcome) {
        return new Model()
                .with("instance", outcome.instance())
                .with("version", outcome.version())
                .with("label", outcome.label())
                .with("at", Optional.ofNullable(outcome.at()).map(Formats::time))
                .with(
                        "cause",
                        Optional.ofNullable(outcome.cause())
                                .flatMap(cause -> cause.lines().findFirst()));
    }

    private static Badge badge(EventOutcome outcome) {
        String label = Character.toUpperCase(outcome.label().charAt(0))
                + outcome.label().substring(1);
        return switch (outcome.state()) {
            case DEAD, PARKED -> Badge.bad(label);
            case DISCARDED, FELL_BACK -> Badge.warn(label);
            case WAITING, CLAIMED -> Badge.info(label);
            case DONE -> Badge.ok(label);
        };
    }

    private static Model delivery(Exchange exchange, Snapshot snapshot, EntityRef entity, DeliveryTrace trace) {
        Inspector.Delivery delivery = trace.delivery();
        String child = delivery.child();
        boolean retried = trace.isWaiting()
                && snapshot.status().allChildren().stream()
                        .filter(partition -> partition.child().equals(child))
                        .flatMap(partition -> partition.failure().stream())
                        .anyMatch(Status.Failure::current);
        String label = Formats.label(delivery.state());
        Badge badge = switch (delivery.state()) {
            case APPLIED -> Badge.ok(label);
            case PENDING, REBUILDING -> Badge.info(label);
            case PARKED -> Badge.bad(label);
            case PAUSED, FELL_BACK -> Badge.warn(label);
            case EXCLUDED -> trace.isCaughtUp() ? Badge.ok("Caught up") : Badge.idle(label);
        };
        Optional<ParkedEntity> parked = delivery.state() == Inspector.Delivery.State.PARKED
                ? exchange.fanout().children().parked(child, entity)
                : Optional.empty();
        Optional<String> failure = trace.failure(exchange.fanout().inspect(), entity);
        badge = trace.summary().map(EntityPage::badge).orElse(trace.hasNoItem() ? Badge.idle("No item") : badge);
        badge = failure.isPresent() ? Badge.bad("Failing") : badge;
        return new Model()
                .with("failure", failure.orElse(""))
                .with("obstacle", failure.isEmpty() ? trace.obstacle() : "")
                .with("child", child)
                .with("url", exchange.childUrl(child))
                .with("badge", badge.model())
                .withRows("outcomes", trace.current(), EntityPage::outcome)
                .with("noItem", trace.hasNoItem())
                .with("queueUrl", trace.queue() ? exchange.url("/queues", "name", child) : "")
                .with("excluded", delivery.state() == Inspector.Delivery.State.EXCLUDED && !trace.isCaughtUp())
                .with(
                        "retried",
                        retried ? Actions.discardEventButton(exchange, child, entity, trace.nextVersion()) : null)
                .with(
                        "retry",
                        retried || failure.isPresent() ? ParkedActions.retryButton(exchange, child, entity) : null)
                .with("isQueue", trace.queue())
                .with("appliedVersion", delivery.appliedVersion())
                .with(
                        "parked",
                        parked.map(found -> ChildPage.parkedRows(exchange, child, List.of(found))
                                .getFirst()));
    }
}
