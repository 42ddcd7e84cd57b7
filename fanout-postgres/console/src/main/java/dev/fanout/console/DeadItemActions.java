// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.internal.bridge.DeadItemOperations;
import dev.fanout.internal.bridge.DeadItemOperations.Review;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.Claims.DeadSelection;
import dev.fanout.internal.store.Parked;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Requeues or discards a queue's dead items: all, those of a cause, or one. Changes nothing itself.
 *
 * <p>The confirmation passes on the number of its items and their latest time of death. An item that dies later, also after a requeue,
 * is left out by that time. The number detects one that had died earlier, but was not yet committed.
 */
record DeadItemActions(Exchange exchange, String child) {

    private static final List<String> SELECTION =
            List.of("child", "scope", "tenant", "instance", "cause", "type", "id", "version");

    Action parse() {
        DeadItemOperations queue = EngineAccess.of(exchange.fanout().queue(child));
        boolean discards = exchange.actionName().equals("discard-dead");
        String instance = exchange.optional("instance");
        Review review = review(queue, instance);
        if (exchange.confirmed() && review.items().size() > exchange.number("items", 0)) {
            throw changed();
        }
        String returnUrl = instance.isEmpty()
                ? exchange.url("/queues", "name", child)
                : exchange.url("/queue", "name", child, "tenant", exchange.tenant(), "instance", instance);
        return new Action(
                SELECTION.stream()
                        .filter(parameter -> !exchange.optional(parameter).isEmpty())
                        .map(parameter -> parameter + "=" + Action.quoted(exchange.optional(parameter)))
                        .collect(Collectors.joining(" ")),
                exchange.confirmed() || review.items().isEmpty() ? null : confirmation(review, discards),
                returnUrl,
                discards ? Result.ITEMS_DISCARDED : Result.ITEMS_REQUEUED,
                () -> discards ? queue.discardReviewed(review) : queue.requeueReviewed(review));
    }

    /** The scope is explicit, so that a lost parameter cannot widen a discard to all items. */
    private Review review(DeadItemOperations queue, String instance) {
        Instant until = exchange.confirmed() ? exchange.until() : Parked.UNBOUNDED;
        if (until == null) {
            throw changed();
        }
        String scope = exchange.required("scope");
        return switch (scope) {
            case "item" ->
                queue.review(new DeadSelection(
                        exchange.tenant(),
                        exchange.required("instance"),
                        exchange.entity(),
                        exchange.number("version", 0),
                        until));
            case "cause", "all" ->
                queue.review(new DeadSelection(
                                instance.isEmpty() ? null : exchange.tenant(),
                                instance.isEmpty() ? null : instance,
                                null,
                                0,
                                until))
                        .withCause(scope.equals("cause") ? exchange.required("cause") : null);
            default -> throw Refusal.invalid("The parameter \"scope\" must be item, cause or all.");
        };
    }

    private static Refusal changed() {
        return Refusal.conflict(
                "The dead items have changed since they were counted. Nothing was changed. Review them again.");
    }

    private Page confirmation(Review review, boolean discards) {
        int count = review.items().size();
        String items = Formats.count(count, "dead item", "dead items");
        long instances = review.items().stream()
                .map(item -> item.instanceQueue().no())
                .distinct()
                .count();
        String owner = exchange.optional("scope").equals("item")
                ? "version " + exchange.optional("version") + " of " + exchange.entity() + " in the instance "
                        + exchange.optional("instance")
                : items + " of " + Formats.count(instances, "instance", "instances");
        String warning = (discards
                        ? "This deletes " + owner + ", which cannot be undone."
                        : "This delivers " + owner + " again.")
                + (review.truncated()
                        ? " Only the " + Formats.number(DeadItemOperations.MAX_ITEMS) + " oldest items were read."
                        : "")
                + " It covers these messages:";
        String until = review.items().get(count - 1).dead().diedAt().toString();
        String[] query = Stream.concat(
                        SELECTION.stream().flatMap(parameter -> Stream.of(parameter, exchange.optional(parameter))),
                        Stream.of("until", until, "items", Integer.toString(count)))
                .toArray(String[]::new);
        String label = discards ? "Discard" : "Requeue";
        String question = label + " " + items + " of " + child + "?";
        return exchange.confirmation(question, warning, label, query)
                .with("example", String.join("\n", review.messages()));
    }
}
