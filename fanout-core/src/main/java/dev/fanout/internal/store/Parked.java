// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.EntityRef;
import dev.fanout.ParkedEntity;
import dev.fanout.internal.store.Layout.Attachment;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads parked (dead-lettered) events and stores operators' requests to requeue or discard them. Only the partition's
 * owner changes parked events, through {@link Cursors.Checkpoint}, so a requeue cannot race with parking.
 */
public interface Parked {

    /** Where the counts for a status end, so that their cost does not grow with the number of parked entities. */
    int MAX_COUNTED = 100;

    /** The action that an operator requests. */
    enum Action {
        /** Redeliver the parked events in order. */
        REQUEUE,
        /** Discard the parked events. */
        DISCARD
    }

    /**
     * A pending request for one entity.
     *
     * @param entityNo the entity number
     * @param entity the entity
     * @param wish the requested action
     * @param upTo the highest version that was parked at the time of the request; later versions are not covered.
     *     It may be 0 for a scheduled retry, which then yields to the other requests
     * @param asks the number of requests since the entity was parked, from 1; distinguishes this request from a later
     *     one
     */
    record Request(long entityNo, EntityRef entity, Action wish, long upTo, int asks) {}

    /**
     * Reads the pending requests in one partition of a child.
     *
     * @param attachment the child's attachment
     * @param partition the partition of the stream
     * @param limit the maximum number of entities
     * @return the requests, oldest first, but those whose {@code upTo} is 0 last
     */
    List<Request> requests(Layout.Attachment attachment, int partition, int limit);

    /**
     * Reads the parked events of an entity in version order, in one statement.
     *
     * @param attachment the child's attachment
     * @param entityNo the entity number
     * @param limit the maximum number of events
     * @param bytes the maximum size of payloads; the first event is always returned
     * @return the events, with their original positions and replay flags
     */
    List<LogRecord> events(Layout.Attachment attachment, long entityNo, int limit, long bytes);

    /**
     * Reads the {@link #events} of several entities in one statement. The limits apply to each entity. Unlike that method, it
     * returns nothing for an entity whose first event exceeds {@code bytes}, so that the size of the result is bounded.
     *
     * @return the events, each entity's in version order
     */
    List<LogRecord> firstEvents(Layout.Attachment attachment, List<Long> entities, int limit, long bytes);

    /** Returns those of some entities for which {@link #events} finds nothing, in one statement. */
    List<Long> withoutEvents(Layout.Attachment attachment, List<Long> entities);

    /**
     * Reads the parked events of an entity below a version, newest first.
     *
     * @param attachment the child's attachment
     * @param entityNo the entity number
     * @param version the version to start below
     * @param limit the maximum number of events
     * @param bytes the maximum size of payloads, which the memory store ignores; the first event is always returned
     * @return the events, with their original positions and replay flags
     */
    List<LogRecord> eventsBefore(Layout.Attachment attachment, long entityNo, long version, int limit, long bytes);

    /**
     * Counts the parked events in a range of positions. These events do not count as lost when retention removes them
     * from the log.
     *
     * @param attachment the child's attachment
     * @param partition the partition of the stream
     * @param from the first position, inclusive
     * @param to the end position, exclusive
     * @return the number of events
     */
    long count(Layout.Attachment attachment, int partition, long from, long to);

    /**
     * Selects the parked entities that meet all of its conditions. An empty text matches all.
     *
     * @param entity the entity; null for all
     * @param causeKey the key of a {@linkplain #causes group}; null for all
     * @param idPart a substring of the id, ignoring case
     * @param causePart a substring of the cause, ignoring case
     */
    record Selection(
            @Nullable EntityRef entity, @Nullable String causeKey, String tenant, String idPart, String causePart) {

        public static final Selection ALL = ofCause(null);

        public static Selection of(@Nullable EntityRef entity) {
            return new Selection(entity, null, "", "", "");
        }

        public static Selection ofCause(@Nullable String key) {
            return new Selection(null, key, "", "", "");
        }
    }

    /**
     * Stores a request for the partitions' owners to execute, and notifies the nodes.
     *
     * @return the number of entities affected
     */
    long request(Attachment attachment, Selection selection, Action action);

    /**
     * A position in the order of parked entities: by parking time, then by entity number.
     *
     * @param parkedAt when the entity was parked
     * @param entityNo the entity number
     */
    record Position(Instant parkedAt, long entityNo) {

        /** The position before all entities. */
        public static final Position START = new Position(Instant.EPOCH, 0);
    }

    /**
     * Lists the selected entities after a position.
     *
     * @param counted false to return 0 as each entity's number of waiting events. Counting reads each event, which is too slow
     *     for a status
     * @return the entities with their positions, longest parked first
     */
    List<Map.Entry<Position, ParkedEntity>> search(
            Attachment attachment, Selection selection, Position after, int limit, boolean counted);

    /**
     * Looks up a parked entity.
     *
     * @param attachment the child's attachment
     * @param entity the entity
     * @return the entity and its failure, or empty if it is not parked
     */
    Optional<ParkedEntity> find(Layout.Attachment attachment, EntityRef entity);

    /**
     * Groups the parked entities as {@link ParkedCause} describes. A key has 1 to 64 lower-case hexadecimal digits.
     *
     * @param attachment the child's attachment
     * @param limit the maximum number of groups
     * @return the groups, largest first; groups of equal size are ordered by their first position
     */
    List<ParkedCause> causes(Layout.Attachment attachment, int limit);

    // Retry schedules

    /** An entity that a queue instance's filter function has parked. */
    record InstanceEntity(String instance, EntityRef entity) {}

    /**
     * Requests a requeue of due, retryable entities that have no pending request, and returns their number.
     *
     * <p>A row that was retried n times is <em>due</em> once its last failure is as old as interval n, or the last interval, by the
     * database's clock. The retry is counted atomically, so nodes may call this concurrently. A manual requeue resets the count.
     */
    int retryParked(Attachment attachment, List<Duration> schedule, int limit);

    /**
     * The parked entities of an attachment. Each count ends at {@link #MAX_COUNTED}.
     *
     * @param automatic those that wait for an automatic retry; at least 1
     * @param others those that do not
     * @param otherCause the cause of any one of the others; null if there are none
     */
    record Waiting(
            int attachment,
            long automatic,
            long others,
            @Nullable String otherCause) {}

    /**
     * Like {@link #retryParked}, for the entities that wait for an automatic retry. An entity waits from a failure that is
     * {@linkplain Cursors.Blocked#automatic marked so} until one of these occurs:
     *
     * <ul>
     *   <li>It has had a retry for each interval. The last interval does not repeat.
     *   <li>It fails permanently, or five times in a row without the mark, or in a release that does not know the mark.
     *   <li>Its last failure is older than {@code staleAfter}.
     * </ul>
     */
    int retryTransient(Attachment attachment, List<Duration> schedule, Duration staleAfter, int limit);

    /** Lists the attachments with entities that wait for an automatic retry, under a schedule of {@code retries} intervals. */
    List<Waiting> waiting(int retries, Duration staleAfter);

    /** Returns the numbers of the attachments of {@link #waiting}, without the cost of counting their entities. */
    List<Integer> waitingAttachments(int retries, Duration staleAfter);

    /** Returns whether an entity that has just failed waits for an automatic retry, by the rule of {@link #retryTransient}. */
    boolean isWaiting(Attachment attachment, long entityNo, int retries);

    /**
     * Requests a requeue of a partition's entities that wait for a retry, due or not, and returns their number. It does not
     * count the retry, so that restarts cannot use up a schedule.
     *
     * @param declared true for the entities of {@link #retryParked}, false for those of {@link #retryTransient}
     */
    int retryNow(Attachment attachment, int partition, boolean declared, int retries, Duration staleAfter);

    /**
     * Requeues the due dead items that died of counted failures or expired leases, and returns their number. It selects and counts as
     * {@link #retryParked} does.
     */
    int retryDead(String queue, List<Duration> schedule, int limit);

    /**
     * Returns due entities for the caller to unpark. If it does not, they are due again after the next interval. It selects and counts as
     * {@link #retryParked} does.
     */
    List<InstanceEntity> takeDueInstanceEntities(String queue, List<Duration> schedule, int limit);

    /**
     * Like {@link #takeDueInstanceEntities}, for the entities that wait for an automatic retry by the rule of {@link
     * #retryTransient}. {@link #waiting} counts them for their queue.
     *
     * @param counts false for a retry that does not use up an interval
     */
    List<InstanceEntity> takeWaitingInstanceEntities(
            String queue, List<Duration> schedule, Duration staleAfter, boolean counts, int limit);

    /**
     * What the retries of a parked entity depend on.
     *
     * @param failures the counted failures of the event that failed last
     * @param inFallback whether that event was handed to the fallback
     * @param retryable whether a declared schedule applies
     * @param automatic whether {@link #retryTransient} applies, unless the retries are used up or stale
     * @param awaitsNode whether the event waits for a node whose filter accepts it
     * @param retries the scheduled retries so far
     * @param request the pending request, if there is one
     */
    record RetryState(
            int failures,
            boolean inFallback,
            boolean retryable,
            boolean automatic,
            boolean awaitsNode,
            int retries,
            Instant lastTriedAt,
            @Nullable Action request) {}

    /**
     * Reads the states of those of some entities that are parked, in one statement.
     *
     * @param instance the instance of the queue whose filter function has parked them; null for the child's own
     */
    Map<EntityRef, RetryState> retryStates(Attachment attachment, @Nullable String instance, List<EntityRef> entities);

    // Search and selection by operators

    /** A bound that excludes nothing, and that every store can represent. */
    Instant UNBOUNDED = Instant.parse("9999-01-01T00:00:00Z");

    /**
     * A parked entity and the first of its parked events.
     *
     * @param upTo the version of the last of these events; 0 if there are none
     * @param events their number
     * @param publishedAt the latest publication time among them
     * @param message the {@linkplain Causes#message message} of its cause
     */
    record Selected(long entityNo, Instant parkedAt, long upTo, long events, Instant publishedAt, String message) {}

    /** Reads the database's clock. */
    Instant now();

    /**
     * Reads, in one snapshot and by entity number, the entities that were parked up to a time, each with its events up to
     * the last one that was published up to another time.
     */
    List<Selected> select(
            Attachment attachment,
            @Nullable String causeKey,
            @Nullable EntityRef entity,
            Instant parkedUntil,
            Instant publishedUntil);

    /**
     * Stores a request like {@link #request} for each entity that is still parked, which covers its versions up to
     * {@link Selected#upTo()}. Returns the number of entities.
     */
    long requestSelected(Attachment attachment, List<Selected> selected, Action action);
}
