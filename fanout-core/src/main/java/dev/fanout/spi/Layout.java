// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi;

import dev.fanout.Rebuild;
import dev.fanout.Settings;
import dev.fanout.StreamSpec.Partitioner;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/**
 * The stored topology: the streams and children declared by all processes.
 *
 * @param streams all streams
 * @param attachments all attached children, including paused but not detached ones
 * @param rebuilds the rebuilds in progress
 */
public record Layout(List<Stream> streams, List<Attachment> attachments, List<Rebuilding> rebuilds) {

    /**
     * Creates a layout with no rebuilds in progress.
     *
     * @param streams all streams
     * @param attachments all attached children
     */
    public Layout(List<Stream> streams, List<Attachment> attachments) {
        this(streams, attachments, List.of());
    }

    /**
     * A stored stream.
     *
     * @param no the stream number in the store
     * @param name the stream's name
     * @param entityTypes the entity types routed to the stream
     * @param partitions the number of partitions
     * @param lane the lane (outbox shard) that publishes the stream
     * @param partitioner how entities are assigned to partitions
     * @param retention the minimum time for which records are kept
     */
    public record Stream(
            int no,
            String name,
            Set<String> entityTypes,
            int partitions,
            int lane,
            Partitioner partitioner,
            Duration retention) {

        /** Copies the set. */
        public Stream {
            entityTypes = Set.copyOf(entityTypes);
        }

        /**
         * Creates a stream that is partitioned by entity and has the default retention.
         *
         * @param no the stream number in the store
         * @param name the stream's name
         * @param entityTypes the entity types routed to the stream
         * @param partitions the number of partitions
         * @param lane the lane that publishes the stream
         */
        public Stream(int no, String name, Set<String> entityTypes, int partitions, int lane) {
            this(
                    no,
                    name,
                    entityTypes,
                    partitions,
                    lane,
                    Partitioner.ENTITY,
                    Settings.defaults().streamRetention());
        }
    }

    /**
     * One attachment of a child to a stream. Cursors, gates and parked events belong to its epoch.
     *
     * @param no the attachment number in the store, never reused
     * @param child the child's name
     * @param kind the {@linkplain Declaration.Child#kind() declared kind}, which determines how events are gated
     * @param stream the number of the stream that the child subscribes to
     * @param epoch the unique id of this attachment
     * @param paused whether the child is paused
     * @param delay the minimum age of a record before delivery
     * @param target the number of the stream that the child publishes to; empty for a projection
     * @param generation the generation of the child's store that this attachment writes to; 0 for the first
     */
    public record Attachment(
            int no,
            String child,
            String kind,
            int stream,
            String epoch,
            boolean paused,
            Duration delay,
            OptionalInt target,
            int generation) {

        private static final String COPY = "@";

        /**
         * Returns the name of the attachment that builds a new generation while the child keeps running. No child can
         * be declared with such a name.
         *
         * @param child the child's name
         * @param generation the generation number
         * @return the attachment's name
         */
        public static String copyOf(String child, int generation) {
            return child + COPY + generation;
        }

        /**
         * Returns the name of the child whose code this attachment runs.
         *
         * @return the declared name, without a generation suffix
         */
        public String declared() {
            return isCopy() ? child.substring(0, child.indexOf(COPY)) : child;
        }

        /**
         * Returns whether this attachment builds a generation that is not live yet.
         *
         * @return true until the generation replaces the child's current one
         */
        public boolean isCopy() {
            return child.contains(COPY);
        }

        /**
         * Creates an attachment that has no target stream and writes to the first generation.
         *
         * @param no the attachment number in the store, never reused
         * @param child the child's name
         * @param kind the declared kind
         * @param stream the number of the stream that the child subscribes to
         * @param epoch the unique id of this attachment
         * @param paused whether the child is paused
         * @param delay the minimum age of a record before delivery
         */
        public Attachment(int no, String child, String kind, int stream, String epoch, boolean paused, Duration delay) {
            this(no, child, kind, stream, epoch, paused, delay, OptionalInt.empty(), 0);
        }
    }

    /**
     * A rebuild in progress.
     *
     * @param no the rebuild number in the store
     * @param child the child's name
     * @param attachment the number of the attachment being backfilled
     * @param generation the generation being backfilled or, in state {@link Rebuild.State#DROPPING}, the one to drop
     * @param form the form of the rebuild
     * @param state the current state
     * @param effects whether events are delivered as new events instead of replays
     * @param lastEntity the highest entity number when the rebuild started; the cursor delivers all events of later
     *     entities
     */
    public record Rebuilding(
            int no,
            String child,
            int attachment,
            int generation,
            Rebuild.Form form,
            Rebuild.State state,
            boolean effects,
            long lastEntity) {

        /**
         * Returns whether an attachment's store is incomplete because of this rebuild.
         *
         * @param attached the attachment
         * @return true while the store is being reset or backfilled
         */
        public boolean isFilling(Attachment attached) {
            return attached.no() == attachment && state != Rebuild.State.DROPPING;
        }
    }

    /** Copies the lists. */
    public Layout {
        streams = List.copyOf(streams);
        attachments = List.copyOf(attachments);
        rebuilds = List.copyOf(rebuilds);
    }

    /**
     * Checks that no stream has too many children, counting those of all processes.
     *
     * @throws dev.fanout.StartRefusedException if a stream exceeds {@link Limits#CHILDREN}
     */
    public void checkNumberOfChildren() {
        for (Stream stream : streams) {
            long count = attachments.stream()
                    .filter(child -> child.stream() == stream.no())
                    .count();
            Limits.checkChildren(stream.name(), count);
        }
    }

    /**
     * Finds a stream by name.
     *
     * @param name the stream's name
     * @return the stream, or empty if it is not stored
     */
    public Optional<Stream> stream(String name) {
        return streams.stream().filter(s -> s.name().equals(name)).findFirst();
    }

    /**
     * Finds the attachment of a child.
     *
     * @param child the child's name
     * @return the attachment, or empty if the child is not attached
     */
    public Optional<Attachment> attachment(String child) {
        return attachments.stream().filter(a -> a.child().equals(child)).findFirst();
    }

    /**
     * Finds a stream by number.
     *
     * @param no the stream number
     * @return the stream, or empty if it is not stored
     */
    public Optional<Stream> stream(int no) {
        return streams.stream().filter(s -> s.no() == no).findFirst();
    }

    /**
     * Finds the rebuild that is backfilling an attachment.
     *
     * @param attachment the attachment
     * @return the rebuild, or empty unless the store is being reset or backfilled
     */
    public Optional<Rebuilding> filling(Attachment attachment) {
        return rebuilds.stream()
                .filter(rebuild -> rebuild.isFilling(attachment))
                .findFirst();
    }

    /**
     * Finds the attachment that publishes to a stream from its parent stream.
     *
     * @param stream the stream
     * @return the attachment, or empty if the stream takes appends directly
     */
    public Optional<Attachment> feeding(Stream stream) {
        return attachments.stream()
                .filter(a -> a.target().isPresent() && a.target().getAsInt() == stream.no())
                .findFirst();
    }

    /**
     * Checks that the stored and the declared children together keep the streams a tree.
     *
     * @param declared the declared children, which may already be stored
     * @throws dev.fanout.StartRefusedException if a stream would get a second parent, a stream that takes appends would
     *     get a parent, or the streams would form a cycle
     */
    public void checkTree(List<Declaration.Child> declared) {
        new StreamLinks(this, declared).check();
    }
}
