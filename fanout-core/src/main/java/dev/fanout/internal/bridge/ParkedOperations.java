// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.bridge;

import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.Inspector;
import dev.fanout.ParkedEntity;
import dev.fanout.UnknownChildException;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.ParkedCause;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The operations on parked entities that only the command line and the console call. They fail as {@link Children} does. */
public interface ParkedOperations {

    /**
     * One page of a child's parked entities.
     *
     * @param entities the entities, longest parked first
     * @param next the position of the next page; empty if this page is the last
     */
    record ParkedPage(List<ParkedEntity> entities, Optional<String> next) {

        /** Copies the list. */
        public ParkedPage {
            entities = List.copyOf(entities);
        }
    }

    /**
     * The parked events that an operator is asked about before a discard.
     *
     * @param entities the number of entities
     * @param events the number of their parked events
     * @param token identifies exactly these events in any process; a short, URL-safe string
     * @param messages the lines that {@linkplain Causes#summarize list} the entities' different messages
     */
    record ParkedReview(long entities, long events, String token, List<String> messages) {}

    /**
     * Says what follows for those of some entities that are parked.
     *
     * @param instance the instance of a queue whose filter function has parked them; null for the child's own
     */
    Map<EntityRef, ParkedOutlook> outlooks(String child, @Nullable String instance, List<EntityRef> entities);

    /** As {@link #outlooks}, for entities that were just listed, and may have been released since. */
    default Function<ParkedEntity, ParkedOutlook> outlooksOf(
            String child, @Nullable String instance, List<ParkedEntity> listed) {
        Map<EntityRef, ParkedOutlook> found = outlooks(
                child, instance, listed.stream().map(ParkedEntity::entity).toList());
        return parked -> found.getOrDefault(
                parked.entity(),
                new ParkedOutlook("no longer parked", Optional.empty(), "", ParkedOutlook.Stage.ENDED));
    }

    /** Returns the {@link ParkedOutlook#warning} for a requeue of one entity, or of several if it is null. */
    String requeueWarning(String child, @Nullable EntityRef entity);

    /**
     * Reads a page of a child's parked entities, longest parked first. To read all, repeat the call with {@link
     * ParkedPage#next()} until that is empty. An entity that stays parked meanwhile appears exactly once.
     *
     * @param child the child's name
     * @param cause the {@linkplain ParkedCause#key() key} of a group, or null for all entities
     * @param from {@link ParkedPage#next()} of the previous page, or an empty string to start
     * @param limit the maximum number of entities, 1 or more
     * @return the page
     * @throws UnknownChildException if the child does not exist or is detached
     * @throws IllegalArgumentException if the key or the position is malformed, or the limit is not positive
     */
    ParkedPage parkedPage(String child, @Nullable String cause, String from, int limit);

    /**
     * Groups a child's parked entities by cause.
     *
     * @param child the child's name
     * @param limit the maximum number of groups, 1 or more
     * @return the groups, largest first
     * @throws UnknownChildException if the child does not exist or is detached
     * @throws IllegalArgumentException if the limit is not positive
     */
    List<ParkedCause> parkedCauses(String child, int limit);

    /**
     * Requests asynchronous redelivery of the parked events of the entities that are now in a group.
     *
     * @param child the child's name
     * @param cause the {@linkplain ParkedCause#key() key} of the group
     * @return the number of entities
     * @throws UnknownChildException if the child does not exist or is detached
     * @throws IllegalArgumentException if the key is malformed
     */
    long requeueByCause(String child, String cause);

    /**
     * Searches a child's parked entities, and pages like {@link #parkedPage}. No character is a wildcard.
     *
     * @param child the child's name
     * @param tenant the entities' tenant, or an empty string for all tenants
     * @param id text that the entity's id contains, ignoring case; may be empty
     * @param cause text that the cause contains, ignoring case; may be empty
     * @param from {@link ParkedPage#next()} of the previous page, or an empty string to start
     * @param limit the maximum number of entities, 1 or more
     * @return the page
     * @throws UnknownChildException if the child does not exist or is detached
     * @throws IllegalArgumentException if the tenant or the position is malformed, a text has a NUL character or over
     *     1,000 characters, or the limit is not positive
     */
    ParkedPage searchParked(String child, String tenant, String id, String cause, String from, int limit);

    /**
     * Requests asynchronous redelivery for the entities that were parked at or before a time.
     *
     * @param child the child's name
     * @param cause the {@linkplain ParkedCause#key() key} of a group, or null for all entities
     * @param until a time by the {@linkplain Inspector#databaseTime() database's clock}
     * @return the number of entities
     * @throws UnknownChildException if the child does not exist or is detached
     * @throws IllegalArgumentException if the key is malformed
     */
    long requeueUntil(String child, @Nullable String cause, Instant until);

    /**
     * Counts the events that are parked now, so that {@link #discardReviewed} can discard exactly these. It changes
     * nothing.
     *
     * @param child the child's name
     * @param cause the {@linkplain ParkedCause#key() key} of a group, or null for any cause
     * @param entity the only entity to select, or null for any
     * @return the counts and the token
     * @throws UnknownChildException if the child does not exist or is detached
     * @throws IllegalArgumentException if the key is malformed
     */
    ParkedReview reviewParked(String child, @Nullable String cause, @Nullable EntityRef entity);

    /**
     * Requests that exactly the reviewed events be discarded and counted. Entities that were parked after the review stay
     * parked. Events that were parked behind a reviewed one are delivered normally.
     *
     * @param child the child's name
     * @param cause as passed to {@link #reviewParked}
     * @param entity as passed to {@link #reviewParked}
     * @param token the review's token
     * @return the number of entities. Empty, with nothing requested, if the selection has changed: a reviewed event is no
     *     longer parked, an entity has changed its group, or the child has since parked an older event behind a reviewed
     *     one while working through a backlog
     * @throws UnknownChildException if the child does not exist or is detached
     * @throws IllegalArgumentException if the key or the token is malformed
     */
    OptionalLong discardReviewed(String child, @Nullable String cause, @Nullable EntityRef entity, String token);
}
