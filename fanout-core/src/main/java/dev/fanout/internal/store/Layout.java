// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.ChildSpec.Kind;
import dev.fanout.EntityRef;
import dev.fanout.Rebuild;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec.Partitioner;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.BinaryOperator;

/**
 * The stored topology: the streams and children declared by all processes.
 *
 * @param streams all streams
 * @param attachments all attached children, including paused but not detached ones
 * @param rebuilds the rebuilds in progress
 * @param barriers for each attachment that still reads a sealed partition set, the index of that set, by attachment
 *     number (see {@link Repartitioning})
 * @param sources the sources of each stream that includes others, by stream number (see {@link Inclusions})
 */
public record Layout(
        List<Stream> streams,
        List<Attachment> attachments,
        List<Rebuilding> rebuilds,
        Map<Integer, Integer> barriers,
        Map<Integer, List<Integer>> sources) {

    /** The maximum number of partitions in all sets of a stream. */
    private static final int ALL_PARTITIONS = 4096;

    /**
     * Creates a layout with no rebuilds in progress.
     *
     * @param streams all streams
     * @param attachments all attached children
     */
    public Layout(List<Stream> streams, List<Attachment> attachments) {
        this(streams, attachments, List.of(), Map.of(), Map.of());
    }

    /**
     * The partitions that a stream publishes to between two repartitions. An entity's partition is {@code first} plus
     * the unsigned remainder of its hash by {@code size}.
     *
     * @param index the number of earlier sets
     * @param first the lowest partition
     * @param size the number of partitions
     */
    public record PartitionSet(int index, int first, int size) {

        /**
         * Returns the end of the set.
         *
         * @return the highest partition plus one
         */
        public int end() {
            return first + size;
        }
    }

    /**
     * A stored stream.
     *
     * @param no the stream number in the store
     * @param name the stream's name
     * @param entityTypes the entity types that any process has declared for the stream
     * @param partitions the number of partitions, including sealed ones
     * @param lane the lane (outbox shard) that publishes the stream
     * @param partitioner how entities are assigned to partitions
     * @param retention the minimum time for which records are kept
     * @param setSizes the sizes of the partition sets, oldest first; their sum is {@code partitions}
     */
    public record Stream(
            int no,
            String name,
            Set<String> entityTypes,
            int partitions,
            int lane,
            Partitioner partitioner,
            Duration retention,
            List<Integer> setSizes) {

        /** Copies the collections. */
        public Stream {
            entityTypes = Set.copyOf(entityTypes);
            setSizes = List.copyOf(setSizes);
        }

        /**
         * Creates a stream that was never repartitioned.
         *
         * @param no the stream number in the store
         * @param name the stream's name
         * @param entityTypes the entity types routed to the stream
         * @param partitions the number of partitions
         * @param lane the lane that publishes the stream
         * @param partitioner how entities are assigned to partitions
         * @param retention the minimum time for which records are kept
         */
        public Stream(
                int no,
                String name,
                Set<String> entityTypes,
                int partitions,
                int lane,
                Partitioner partitioner,
                Duration retention) {
            this(no, name, entityTypes, partitions, lane, partitioner, retention, List.of(partitions));
        }

        /**
         * Returns whether the stream was ever repartitioned.
         *
         * @return true if it has more than one partition set
         */
        public boolean isRepartitioned() {
            return setSizes.size() > 1;
        }

        /**
         * Checks a declared number of partitions. Any number is accepted after a repartition, so that processes with
         * the old and the new declaration can both start.
         *
         * @param declared the declared number
         * @throws StartRefusedException if the stream was never repartitioned and has another number
         */
        public void checkPartitions(int declared) {
            if (declared != partitions && !isRepartitioned()) {
                throw StartRefusedException.of(
                        "stream " + name + " is stored with partitions=" + partitions
                                + " and declared with partitions="
                                + declared + "; stored settings win:",
                        "declare the same, or first call repartition(\"" + name + "\", " + declared
                                + ") in a process that declares " + partitions + " or omits the stream");
            }
        }

        /**
         * Returns the hash by which an entity is partitioned. It is part of the stored format and never changes.
         *
         * @param entity the entity
         * @param partitioner whether to hash the whole reference or only its tenant
         * @return the 64-bit hash
         */
        public static long hash(EntityRef entity, Partitioner partitioner) {
            return switch (partitioner) {
                case ENTITY -> PartitionFunction.hash(entity);
                case TENANT -> PartitionFunction.hash(entity.tenant());
            };
        }

        /**
         * Returns an entity's partition.
         *
         * @param entity the entity
         * @param set one of this stream's partition sets
         * @return a partition of that set
         */
        public int partition(EntityRef entity, PartitionSet set) {
            return set.first() + (int) Long.remainderUnsigned(hash(entity, partitioner), set.size());
        }

        /**
         * Returns a partition set.
         *
         * @param index the number of earlier sets
         * @return the set
         */
        public PartitionSet set(int index) {
            int first = 0;
            for (int earlier = 0; earlier < index; earlier++) {
                first += setSizes.get(earlier);
            }
            return new PartitionSet(index, first, setSizes.get(index));
        }

        /**
         * Returns the partition set that new records are published to.
         *
         * @return the last set
         */
        public PartitionSet currentSet() {
            return set(setSizes.size() - 1);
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
     * @param kindChanged whether the projection's kind changed while it was attached, so that a process that declares
     *     any kind of projection may run it
     * @param formerNames the names that the child had before it was renamed, and that stay reserved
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
            int generation,
            boolean kindChanged,
            Set<String> formerNames) {

        private static final String COPY = "@";

        /** Copies the set. */
        public Attachment {
            formerNames = Set.copyOf(formerNames);
        }

        /**
         * Creates an attachment whose kind and name have never changed.
         *
         * @param no the attachment number in the store, never reused
         * @param child the child's name
         * @param kind the declared kind
         * @param stream the number of the stream that the child subscribes to
         * @param epoch the unique id of this attachment
         * @param paused whether the child is paused
         * @param delay the minimum age of a record before delivery
         * @param target the number of the stream that the child publishes to; empty for a projection
         * @param generation the generation of the child's store that this attachment writes to
         */
        public Attachment(
                int no,
                String child,
                String kind,
                int stream,
                String epoch,
                boolean paused,
                Duration delay,
                OptionalInt target,
                int generation) {
            this(no, child, kind, stream, epoch, paused, delay, target, generation, false, Set.of());
        }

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

        public boolean isQueue() {
            return kind.equals(Kind.QUEUE.name());
        }

        public boolean isProjection() {
            return !isQueue() && !kind.equals(Kind.STREAM.name());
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

    /** Copies the collections. */
    public Layout {
        streams = List.copyOf(streams);
        attachments = List.copyOf(attachments);
        rebuilds = List.copyOf(rebuilds);
        barriers = Map.copyOf(barriers);
        sources = Map.copyOf(sources);
    }

    /**
     * Returns the streams that a stream includes. They may not be in effect yet.
     *
     * @param stream a stream of this layout
     * @return its sources, in the order of their inclusion
     */
    public List<Stream> sources(Stream stream) {
        return sources.getOrDefault(stream.no(), List.of()).stream()
                .flatMap(no -> stream(no).stream())
                .toList();
    }

    /**
     * Returns the partition set that an attachment reads.
     *
     * @param attachment an attachment of this layout
     * @return the set before its barrier, or the stream's current set if it has no barrier
     */
    public PartitionSet reading(Attachment attachment) {
        Stream stream = stream(attachment.stream()).orElseThrow();
        Integer sealed = barriers.get(attachment.no());
        return sealed == null ? stream.currentSet() : stream.set(sealed);
    }

    /**
     * Returns how long a stream keeps its records, read or not.
     *
     * @param stream the number of a stream of this layout
     * @return the stream's retention, extended if a delayed child needs more
     */
    public Duration retention(int stream) {
        Duration retention = stream(stream).orElseThrow().retention();
        return attachments.stream()
                .filter(child -> child.stream() == stream && !child.delay().isZero())
                .map(child -> child.delay().plus(Limits.BEYOND_DELAY))
                .reduce(retention, BinaryOperator.maxBy(Comparator.naturalOrder()));
    }

    /**
     * Checks that a stream can get another partition set.
     *
     * @param stream the stream
     * @param partitions the size of the new set
     * @throws IllegalStateException if a child of the stream, or of a stream below it, is being rebuilt, or if the
     *     stream would have too many partitions
     */
    public void checkMayRepartition(Stream stream, int partitions) {
        for (Rebuilding rebuild : rebuilds) {
            if (attachment(rebuild.child())
                    .filter(child -> receivesFrom(child, stream))
                    .isPresent()) {
                throw new IllegalStateException("stream '" + stream.name() + "' cannot be repartitioned while child '"
                        + rebuild.child() + "' is being rebuilt: wait for the rebuild to end, or cancel it");
            }
        }
        if (stream.partitions() + partitions > ALL_PARTITIONS) {
            throw new IllegalStateException("stream '" + stream.name() + "' has used " + stream.partitions() + " of "
                    + ALL_PARTITIONS + " partition numbers and cannot get " + partitions
                    + " more: choose fewer partitions, or declare a new stream");
        }
    }

    /**
     * Returns whether a child reads a stream, or one below it.
     *
     * @param child the child's attachment
     * @param stream the stream
     * @return true if the stream's events can reach the child
     */
    public boolean receivesFrom(Attachment child, Stream stream) {
        return child.stream() == stream.no()
                || stream(child.stream())
                        .flatMap(this::feeding)
                        .filter(parent -> receivesFrom(parent, stream))
                        .isPresent();
    }

    /**
     * Checks that a child reads its stream's current partition set, which a rebuild requires.
     *
     * @param attachment the child's attachment
     * @throws StartRefusedException if the child has a barrier
     */
    public void checkMayRebuild(Attachment attachment) {
        if (barriers.containsKey(attachment.no())) {
            throw StartRefusedException.of(
                    "child '" + attachment.child() + "' cannot be rebuilt yet: it has not"
                            + " finished the records from before its stream was repartitioned.",
                    "Wait until it has, or detach it, attach it at the tail and then rebuild it");
        }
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
     * Finds the attachment of a child that was renamed.
     *
     * @param formerName a name that the child had before
     * @return the attachment, or empty if no attached child had that name
     */
    public Optional<Attachment> renamedFrom(String formerName) {
        return attachments.stream()
                .filter(a -> a.formerNames().contains(formerName))
                .findFirst();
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

    public List<String> streamNames() {
        return streams.stream().map(Stream::name).toList();
    }

    /** Returns the stream that an attachment publishes to. */
    public Optional<Stream> target(Attachment attachment) {
        return attachment.target().isPresent() ? stream(attachment.target().getAsInt()) : Optional.empty();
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
