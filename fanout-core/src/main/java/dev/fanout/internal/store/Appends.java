// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.Entity;
import dev.fanout.EntityRef;
import dev.fanout.Work;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Appends events inside the application's own transaction. An append never commits, rolls back or opens a connection,
 * and waits only for entity locks.
 *
 * @param <T> the application's transaction handle
 */
public interface Appends<T> {

    /**
     * An encoded and routed append to one entity.
     *
     * @param entity the entity
     * @param expecting the version that the entity must have before the append; 0 if it must not exist
     * @param sourceVersion the application's own version, which must increase
     * @param state the new state as JSON; empty leaves the state unchanged
     * @param events the events in order, at least one. A tombstone clears the previous state. If the last event is a
     *     tombstone, the new state is not written either
     * @param key the idempotency key, unique per entity; the store checks it before it compares any version
     */
    record EntityAppend(
            EntityRef entity,
            OptionalLong expecting,
            OptionalLong sourceVersion,
            Optional<String> state,
            List<NewEvent> events,
            Optional<String> key) {

        /** Copies the list. */
        public EntityAppend {
            events = List.copyOf(events);
        }
    }

    /**
     * An event to append.
     *
     * @param id the event id
     * @param type the event type
     * @param payload validated JSON, formatted as it will be read back
     * @param headers the event's metadata
     * @param deleted whether the event is a tombstone
     * @param routes the destinations, the same for all events of one append; empty for a history-only event
     */
    record NewEvent(
            UUID id, String type, String payload, Map<String, String> headers, boolean deleted, List<Route> routes) {

        /** Copies the collections. */
        public NewEvent {
            headers = Map.copyOf(headers);
            routes = List.copyOf(routes);
        }

        /**
         * Returns the size that is stored with the event and counts against the byte limit of a batch.
         *
         * @return the size of payload and headers in bytes
         */
        public int size() {
            return Math.toIntExact(payload.getBytes(UTF_8).length + size(headers));
        }

        /**
         * Returns the size of headers encoded as a JSON object of strings.
         *
         * @param headers the headers
         * @return the size in bytes; 0 if there are no headers
         */
        public static long size(Map<String, String> headers) {
            long bytes = 0;
            for (Map.Entry<String, String> header : headers.entrySet()) {
                bytes += quoted(header.getKey()) + quoted(header.getValue()) + ", : ".length();
            }
            return bytes == 0 ? 0 : bytes + "{}".length() - ", ".length();
        }

        private static long quoted(String text) {
            long bytes = text.getBytes(UTF_8).length + 2L;
            for (int i = 0; i < text.length(); i++) {
                char c = text.charAt(i);
                bytes += c == '"' || c == '\\' ? 1 : c < ' ' ? 5 : 0;
            }
            return bytes;
        }
    }

    /**
     * The destination of an event.
     *
     * @param lane the lane (outbox shard) that publishes the event
     * @param stream the stream number
     * @param partition the partition of the stream
     * @param set the partition set that the partition was computed for, so that a store need not hash the entity again
     *     while a set of this size is current; null if the stream is not known to be {@linkplain Repartitioning
     *     repartitioned}
     */
    record Route(int lane, int stream, int partition, Layout.@Nullable PartitionSet set) {}

    /** The result of one append in a batch. */
    sealed interface Result {

        /**
         * The append was written.
         *
         * @param version the entity's version after the last event
         */
        record Written(long version) implements Result {}

        /**
         * The idempotency key was already used, so the append wrote nothing.
         *
         * @param events the events of the original append, in order
         * @param streams the numbers of the streams that the original append was routed to
         */
        record Repeated(List<dev.fanout.Appended.Id> events, Set<Integer> streams) implements Result {

            /** Copies the collections. */
            public Repeated {
                events = List.copyOf(events);
                streams = Set.copyOf(streams);
            }
        }
    }

    /**
     * Appends a batch atomically in one round trip. A refused batch writes nothing and leaves the transaction usable.
     *
     * @param tx the application's transaction
     * @param batch at least one append, in the caller's order; appends to the same entity apply in list order. The store
     *     sorts its locks by entity
     * @return one result per append
     * @throws dev.fanout.AppendRefusedException if the handle has no active, writable transaction
     * @throws dev.fanout.VersionConflictException if an expected version does not match, or a source version does not
     *     increase
     */
    List<Result> append(T tx, List<EntityAppend> batch);

    /**
     * Adds ignored appends to the report of the rebuild that has created an attachment, if the transaction commits. Does nothing
     * if there is no such rebuild. MUST NOT wait for another transaction that counts.
     *
     * @param tx the application's open transaction
     * @param attachment the attachment that is replaying events
     * @param appends the number of appends
     * @since 0.13.0
     */
    void countIgnored(T tx, Layout.Attachment attachment, int appends);

    /**
     * Reads an entity in the application's transaction.
     *
     * @param tx the application's transaction
     * @param entity the entity to read
     * @return the entity, or empty if it does not exist
     */
    Optional<Entity> find(T tx, EntityRef entity);

    /**
     * Looks for entities with the same types and ids in the default tenant, in one round trip. An erased one does not count.
     *
     * @return the ids that it found, by type. May omit a type only if the default tenant has no entity of it
     */
    Map<String, Set<String>> inDefaultTenant(T tx, List<EntityRef> entities);

    /**
     * Reads streams and children in the application's transaction, which stays usable even if the schema does not exist
     * yet. The engine calls this while {@link Lifecycle#open} has not succeeded.
     *
     * @param tx the application's transaction
     * @return the layout, or empty if none is stored yet
     */
    Optional<Layout> layout(T tx);

    /**
     * Opens a transaction, runs a callback in it and commits.
     *
     * @param <R> the result type
     * @param work the callback; an exception rolls the transaction back
     * @return the callback's result
     * @throws Exception if the callback throws
     */
    <R> R inTransaction(Work<T, R> work) throws Exception;

    /**
     * Runs a callback like {@link #inTransaction}, for a thread that may already hold a connection of the store's pool.
     *
     * @throws Exception if the callback throws
     */
    <R> R inIndependentTransaction(Work<T, R> work) throws Exception;

    /**
     * Throws if another transaction of this thread has locked one of the entities. For a caller that takes other locks
     * before it appends.
     *
     * @param tx the transaction that needs the locks
     */
    void refuseSelfDeadlock(T tx, List<EntityRef> entities);
}
