// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Declares a stream: which entity types it carries, and in how many partitions. Immutable.
 *
 * <p>What is declared is stored at the first start and fixed from then on: a process that declares it otherwise is
 * refused, with both values, since two processes that disagree would put one entity in two partitions. Only the retention may
 * change: one that is declared replaces the stored one.
 *
 * @param name the stream's name
 * @param entityTypes the types whose appends go here unless they name their streams themselves; may be empty
 * @param partitions how many slices, 1 to 1024; order holds within one, and children work on as many at once
 * @param partitioner how an entity finds its partition
 * @param lane the share of the outbox that its events go through, 0 to 7; each lane has a relay of its own
 * @param retention how long published records are kept; null for what is stored, or else {@link Settings#streamRetention()}
 */
public record StreamSpec(
        String name,
        Set<String> entityTypes,
        int partitions,
        Partitioner partitioner,
        int lane,
        @Nullable Duration retention) {

    /**
     * How an entity finds its partition. It sees tenant, type and id and nothing else, so that an entity never spans two
     * partitions, however its events differ. What it computes can never change: it is named in what is stored.
     */
    public enum Partitioner {
        /** By tenant, type and id: entities spread evenly. Order holds for each entity. */
        ENTITY("entity-1"),
        /**
         * By tenant alone: all of a tenant's events are in one partition, in one order, and numbered in it ({@link
         * Event#tenantSequence()}). Publishing takes about twice as long.
         */
        TENANT("tenant-1");

        private final String stored;

        Partitioner(String stored) {
            this.stored = stored;
        }

        /**
         * Returns the name that is stored.
         *
         * @return the name, with the version of the hash
         */
        public String stored() {
            return stored;
        }

        /**
         * Finds a partitioner by the name that is stored.
         *
         * @param name the name
         * @return the partitioner
         * @throws StartRefusedException if this release doesn't know it
         */
        public static Partitioner ofStored(String name) {
            return Arrays.stream(values())
                    .filter(known -> known.stored.equals(name))
                    .findFirst()
                    .orElseThrow(() -> new StartRefusedException("partitioner '" + name
                            + "' is stored and not known here; this release knows "
                            + Arrays.stream(values()).map(Partitioner::stored).toList()
                            + ": use a release that knows it"));
        }
    }

    /** The longest retention, a century: what is to be kept for ever says this. */
    public static final Duration LONGEST_RETENTION = Duration.ofDays(36_500);

    private static final int MAX_PARTITIONS = 1024;
    private static final int MAX_LANE = 7;

    /**
     * Checks the names and the numbers.
     *
     * @throws IllegalArgumentException if a name is invalid or a number is out of range
     */
    public StreamSpec {
        Names.check("stream", name);
        Objects.requireNonNull(partitioner, "partitioner");
        entityTypes = Set.copyOf(Objects.requireNonNull(entityTypes, "entityTypes"));
        entityTypes.forEach(type -> Names.checkPrintable("entity type", type));
        if (partitions < 1 || partitions > MAX_PARTITIONS) {
            throw new IllegalArgumentException(
                    "stream " + name + ": " + partitions + " partitions; use 1 to " + MAX_PARTITIONS);
        }
        if (lane < 0 || lane > MAX_LANE) {
            throw new IllegalArgumentException("stream " + name + ": lane " + lane + "; use 0 to " + MAX_LANE);
        }
        if (retention != null) {
            checkRetention(name, retention);
        }
    }

    private static void checkRetention(String name, Duration retention) {
        if (retention.isNegative() || retention.isZero() || retention.compareTo(LONGEST_RETENTION) > 0) {
            throw new IllegalArgumentException("stream " + name + ": retention " + retention
                    + "; use more than zero and at most " + LONGEST_RETENTION.toDays()
                    + " days, which is for ever (StreamSpec.LONGEST_RETENTION)");
        }
    }

    /**
     * Begins a declaration: no entity types, one partition, lane 0.
     *
     * @param name the stream's name
     * @return the declaration
     * @throws IllegalArgumentException if the name is invalid
     */
    public static StreamSpec named(String name) {
        return new StreamSpec(name, Set.of(), 1, Partitioner.ENTITY, 0, null);
    }

    /**
     * Adds entity types that the stream carries.
     *
     * @param types the types
     * @return the declaration
     * @throws IllegalArgumentException if a type is invalid
     */
    public StreamSpec entities(String... types) {
        Set<String> all = new LinkedHashSet<>(entityTypes);
        for (String type : Objects.requireNonNull(types, "types")) {
            all.add(Names.checkPrintable("entity type", type));
        }
        return new StreamSpec(name, all, partitions, partitioner, lane, retention);
    }

    /**
     * Sets the number of partitions.
     *
     * @param count 1 to 1024
     * @return the declaration
     * @throws IllegalArgumentException if the number is out of range
     */
    public StreamSpec partitions(int count) {
        return new StreamSpec(name, entityTypes, count, partitioner, lane, retention);
    }

    /**
     * Sets how an entity finds its partition.
     *
     * @param how by entity, which is the default, or by tenant
     * @return the declaration
     */
    public StreamSpec partitioner(Partitioner how) {
        return new StreamSpec(name, entityTypes, partitions, how, lane, retention);
    }

    /**
     * Sets the lane. One relay publishes a lane, so streams on different lanes are published at the same time, on different
     * nodes where there are several, and none waits behind another's burst. Default 0: one relay moves tens of thousands of
     * events a second, and each further lane that is used costs a poll a second.
     *
     * @param number 0 to 7
     * @return the declaration
     * @throws IllegalArgumentException if the number is out of range
     */
    public StreamSpec lane(int number) {
        return new StreamSpec(name, entityTypes, partitions, partitioner, number, retention);
    }

    /**
     * Sets how long published records are kept for children that fall behind: at least an hour longer than the longest delay of
     * the stream's children. A child that stands still for longer loses what is removed before it, which is counted. Events
     * themselves are history and stay. {@link #LONGEST_RETENTION} is for ever.
     *
     * @param time how long, at least {@link Settings#retentionFloor()}, which is checked when the engine is built
     * @return the declaration
     * @throws IllegalArgumentException if it is not positive, or over {@link #LONGEST_RETENTION}
     */
    public StreamSpec retention(Duration time) {
        return new StreamSpec(
                name, entityTypes, partitions, partitioner, lane, Objects.requireNonNull(time, "retention"));
    }
}
