// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.ParkedOperations.ParkedReview;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Turns the parameters of a POST about parked entities into an {@link Action}. Changes nothing itself. */
final class ParkedActions {

    private final Exchange exchange;
    private final String child;
    private final Children<?> children;
    private final @Nullable String cause;
    private final @Nullable EntityRef entity;

    /** The scope is explicit, so that a lost parameter cannot widen a discard to all entities. */
    ParkedActions(Exchange exchange, String child) {
        this.exchange = exchange;
        this.child = child;
        children = exchange.fanout().children();
        String scope = exchange.required("scope");
        if (!scope.matches("entity|cause|all")) {
            throw Refusal.invalid("The parameter \"scope\" must be entity, cause or all.");
        }
        cause = scope.equals("cause") ? exchange.required("cause") : null;
        entity = scope.equals("entity") ? exchange.entity() : null;
    }

    static String[] target(String child, EntityRef entity) {
        return new String[] {
            "child", child, "scope", "entity", "tenant", entity.tenant(), "type", entity.type(), "id", entity.id()
        };
    }

    /** Returns the button that ends the wait of a failing event; null if the console is read-only or nothing would execute it. */
    static @Nullable Model retryButton(Exchange exchange, String child, EntityRef entity) {
        return exchange.isRunning(child) ? exchange.button("Retry now", "retry", target(child, entity)) : null;
    }

    Action retry() {
        EntityRef failing = exchange.entity();
        return action(attemptConfirmation(), Result.RETRY_REQUESTED, () -> {
            children.retryNow(child, failing);
            return 1L;
        });
    }

    /** Returns the question before a call that may use up an attempt, or null if it cannot. */
    private @Nullable Page attemptConfirmation() {
        String warning = EngineAccess.of(children).requeueWarning(child, entity);
        if (warning.isEmpty()) {
            return null;
        }
        String subject = entity != null
                ? entity.toString()
                : cause != null ? "the entities of this cause" : "all parked entities";
        return confirmation(
                "Retry " + subject + " now?", warning, "Retry now", List.of(), "until", exchange.optional("until"));
    }

    Action requeue() {
        Instant until = exchange.until();
        return action(attemptConfirmation(), Result.REQUEUED, () -> {
            if (entity != null) {
                if (children.parked(child, entity).isEmpty()) {
                    return 0L;
                }
                // A plain requeue would wait for the end of the partition's pause.
                children.retryNow(child, entity);
                return 1L;
            } else if (until != null) {
                return EngineAccess.of(children).requeueUntil(child, cause, until);
            }
            return cause == null
                    ? children.requeue(child)
                    : EngineAccess.of(children).requeueByCause(child, cause);
        });
    }

    /** The confirmation page passes on the token of the events that it counted. */
    Action discard() {
        if (!exchange.confirmed()) {
            ParkedReview review = EngineAccess.of(children).reviewParked(child, cause, entity);
            return action(review.entities() == 0 ? null : confirmation(review), Result.DISCARDED, () -> 0L);
        }
        String token = exchange.optional("review");
        if (token.isEmpty()) {
            throw changed();
        }
        return action(
                null,
                Result.DISCARDED,
                () -> EngineAccess.of(children)
                        .discardReviewed(child, cause, entity, token)
                        .orElseThrow(this::changed));
    }

    private Refusal changed() {
        return Refusal.conflict(
                "The parked events have changed since they were counted. Nothing was discarded. Review them again,"
                        + " and pause " + child + " first if they keep changing.");
    }

    private Page confirmation(ParkedReview review) {
        String warning = "This discards " + Formats.count(review.events(), "parked event", "parked events") + " of "
                + (entity != null ? "the entity " + entity : Formats.entities(review.entities())) + ". " + child
                + " will not receive them unless you rebuild it, and no fallback runs for them."
                + " Nothing that is parked from now on is discarded. It covers these messages:";
        return confirmation(
                "Discard parked events of " + child + "?",
                warning,
                "Discard",
                review.messages(),
                "review",
                review.token());
    }

    /** The form repeats the request's selection, and adds the parameter that bounds it. */
    private Page confirmation(
            String question, String warning, String label, List<String> messages, String bound, String value) {
        Stream<String> selection = Stream.of("child", "scope", "cause", "tenant", "type", "id")
                .flatMap(parameter -> Stream.of(parameter, exchange.optional(parameter)));
        String[] query = Stream.concat(selection, Stream.of(bound, value)).toArray(String[]::new);
        return exchange.confirmation(question, warning, label, query).with("example", String.join("\n", messages));
    }

    private Action action(@Nullable Page confirmation, Result result, Supplier<Long> change) {
        String target = entity != null
                ? Action.fields(entity)
                : cause != null ? " cause=" + Action.quoted(cause) : " scope=all";
        return new Action(
                "child=" + Action.quoted(child) + target, confirmation, exchange.childUrl(child), result, change);
    }
}
