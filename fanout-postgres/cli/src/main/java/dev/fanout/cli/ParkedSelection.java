// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.ParkedEntities;
import dev.fanout.ParkedEntity;
import dev.fanout.internal.bridge.DeliveryTrace;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.ParkedOperations.ParkedReview;
import dev.fanout.internal.store.Causes;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments that select what to requeue or discard: one entity, the entities with one cause, or all. */
final class ParkedSelection {

    @Parameters(index = "0", paramLabel = "CHILD", description = "The handler or queue.")
    String child = "";

    @Parameters(index = "1", arity = "0..1", paramLabel = "TYPE", description = "The entity's type.")
    @Nullable
    String type;

    @Parameters(index = "2", arity = "0..1", paramLabel = "ID", description = "The entity's id.")
    @Nullable
    String id;

    @Option(
            names = "--cause",
            paramLabel = "KEY",
            description = "Select the entities with a cause that parked list shows.")
    @Nullable
    String cause;

    @Option(names = "--all", description = "Select all of its parked entities.")
    boolean all;

    @Option(
            names = "--instance",
            paramLabel = "INSTANCE",
            description = "Select what is parked for this instance of a queue.")
    @Nullable
    String instance;

    @Mixin
    TenantOption tenant = new TenantOption();

    void validate() {
        if (Stream.of(id != null, cause != null, all).filter(given -> given).count() != 1
                || (type != null && id == null)) {
            throw CommandFailure.usage(
                    "the selection is missing or ambiguous", "Give exactly one of TYPE ID, --cause KEY and --all.");
        }
        if (tenant.given != null && id == null && instance == null) {
            throw CommandFailure.usage(
                    "--cause and --all select the entities of every tenant", "Remove --tenant, or name one entity.");
        }
        if (instance != null && cause != null) {
            throw CommandFailure.usage(
                    "an instance's entities are not grouped by cause", "Give TYPE ID instead of --cause.");
        }
    }

    /** Returns the entity of which a single event is to be discarded. */
    EntityRef single() {
        if (type == null || id == null || instance != null) {
            throw CommandFailure.usage(
                    "--event-version names an event of one entity",
                    "Give TYPE ID, without --cause, --all or --instance.");
        }
        return tenant.entity(type, id);
    }

    /** Returns the sentence which says that a requeue may use up an attempt, or an empty string. */
    String warning(Session session) {
        return instance != null
                ? ""
                : EngineAccess.of(session.fanout().children())
                        .requeueWarning(child, type != null && id != null ? tenant.entity(type, id) : null);
    }

    long requeue(Session session) {
        Optional<ParkedEntities> ofInstance = ofInstance(session);
        Children<?> children = session.fanout().children();
        if (type != null && id != null) {
            EntityRef entity = tenant.entity(type, id);
            boolean found = ofInstance.isPresent() ? ofInstance.get().requeue(entity) : children.requeue(child, entity);
            if (!found) {
                throw notParked(session, child, entity);
            }
            return 1;
        }
        if (ofInstance.isPresent()) {
            return ofInstance.get().requeue();
        }
        return cause != null ? EngineAccess.of(children).requeueByCause(child, cause) : children.requeue(child);
    }

    /**
     * A discard that is bound to the events that were parked when it was prepared.
     *
     * @param description names those events
     * @param messages lists their different messages
     * @param request returns the number of entities, or empty if the events have changed
     */
    record ReviewedDiscard(String description, List<String> messages, Supplier<OptionalLong> request) {}

    /** Prepares the discard of what is selected now. Fails if a named entity is not parked. */
    ReviewedDiscard review(Session session) {
        EntityRef entity = type != null && id != null ? tenant.entity(type, id) : null;
        Optional<ParkedEntities> ofInstance = ofInstance(session);
        if (ofInstance.isPresent()) {
            if (entity == null) {
                throw CommandFailure.usage(
                        "an instance's entities are discarded one at a time", "Give TYPE ID instead of --all.");
            }
            ParkedEntity parked = find(session, child, ofInstance, entity);
            return new ReviewedDiscard(
                    events(parked.waiting()) + " of " + entity,
                    Causes.summarize(Stream.of(Causes.message(parked.cause()))),
                    () -> ofInstance.get().discardReviewed(parked) ? OptionalLong.of(1) : OptionalLong.empty());
        }
        Children<?> children = session.fanout().children();
        ParkedReview review = EngineAccess.of(children).reviewParked(child, cause, entity);
        if (entity != null && review.entities() == 0) {
            throw notParked(session, child, entity);
        }
        String owners = entity != null
                ? entity.toString()
                : Text.entities(review.entities()) + (cause == null ? "" : " with cause " + cause);
        return new ReviewedDiscard(
                events(review.events()) + " of " + owners,
                review.messages(),
                () -> EngineAccess.of(children).discardReviewed(child, cause, entity, review.token()));
    }

    private static String events(long number) {
        return Text.count(number, "parked event", "parked events");
    }

    private Optional<ParkedEntities> ofInstance(Session session) {
        return Optional.ofNullable(instance)
                .map(name -> session.fanout().queue(child).parked(tenant.orDefault(), name));
    }

    static ParkedEntity find(Session session, String child, Optional<ParkedEntities> ofInstance, EntityRef entity) {
        Optional<ParkedEntity> found = ofInstance.isPresent()
                ? ofInstance.get().list(Integer.MAX_VALUE).stream()
                        .filter(parked -> parked.entity().equals(entity))
                        .findFirst()
                : session.fanout().children().parked(child, entity);
        return found.orElseThrow(() -> notParked(session, child, entity));
    }

    private static CommandFailure notParked(Session session, String child, EntityRef entity) {
        String message = entity + " is not parked in " + child;
        return DeliveryTrace.read(session.fanout().inspect(), entity).stream()
                .filter(trace -> trace.delivery().child().equals(child) && trace.isWaiting())
                .map(trace -> CommandFailure.failed(
                        message + ". Its version " + trace.nextVersion()
                                + " is waiting or being retried. To retry it now: "
                                + RetryCommand.command(session, child, entity),
                        "If it can never succeed, give it up: "
                                + ParkedCommands.discardCommand(session, child, entity, trace.nextVersion())))
                .findFirst()
                .orElseGet(() -> CommandFailure.failed(
                        message, "Check the type, the id and --tenant: " + session.command("parked list", child)));
    }
}
