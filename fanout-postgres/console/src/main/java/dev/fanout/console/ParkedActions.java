// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.ParkedOperations.ParkedReview;
import java.time.Instant;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Turns the parameters of a POST about parked entities into an {@link Action}. Changes nothing itself. */
final class ParkedActions {

    private final String name;
    private final Exchange exchange;
    private final String child;
    private final Children<?> children;
    private final @Nullable String cause;
    private final @Nullable EntityRef entity;

    /** The scope is explicit, so that a lost parameter cannot widen a discard to all entities. */
    ParkedActions(String name, Exchange exchange, String child) {
        this.name = name;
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

    Action requeue() {
        Instant until = exchange.until();
        return action(null, Result.REQUEUED, () -> {
            if (entity != null) {
                return children.requeue(child, entity) ? 1L : 0L;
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
        return new Refusal(
                409,
                "The request was refused",
                "The parked events have changed since they were counted. Nothing was discarded. Review them again,"
                        + " and pause " + child + " first if they keep changing.");
    }

    private Page confirmation(ParkedReview review) {
        String owners = entity != null
                ? "the entity " + entity
                : Formats.entities(review.entities()) + (cause == null ? "" : " with a cause like the one below");
        String warning = "This discards " + Formats.count(review.events(), "parked event", "parked events") + " of "
                + owners + ". The child " + child + " will not receive them unless you rebuild it."
                + " Nothing that is parked from now on is discarded.";
        String url = exchange.url(
                "/actions/" + name,
                "child",
                child,
                "scope",
                exchange.optional("scope"),
                "cause",
                exchange.optional("cause"),
                "tenant",
                exchange.optional("tenant"),
                "type",
                exchange.optional("type"),
                "id",
                exchange.optional("id"),
                "review",
                review.token());
        Model model = new Model()
                .with("warning", warning)
                .with("label", "Discard")
                .with("example", cause == null ? "" : example(cause))
                .with("rebuild", false)
                .with("url", url)
                .with("back", exchange.childUrl(child));
        return new Page("confirm", "Discard parked events of " + child + "?", 0, model);
    }

    private String example(String key) {
        return EngineAccess.of(children).parkedPage(child, key, "", 1).entities().stream()
                .map(parked -> parked.cause())
                .findFirst()
                .orElse("");
    }

    private Action action(@Nullable Page confirmation, Result result, Supplier<Long> change) {
        String target = entity != null
                ? Action.fields(entity)
                : cause != null ? " cause=" + Action.quoted(cause) : " scope=all";
        return new Action(
                name, "child=" + Action.quoted(child) + target, confirmation, exchange.childUrl(child), result, change);
    }
}
