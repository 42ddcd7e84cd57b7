// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import dev.fanout.ChildSpec;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.StreamPartition;
import org.jspecify.annotations.Nullable;

/**
 * A unit of work that one node at a time owns through a lease. A worker is replaced when its resource is no longer
 * equal to the one that it started with.
 * <p>The names are a stored format: nodes of different releases MUST agree on them.
 *
 * @param <T> the store's transaction handle
 */
public sealed interface Resource<T> {

    /** Returns the name under which the lease is stored. */
    String name();

    /** One lane of the outbox, which a relay publishes. A repartition of one of its streams replaces the relay. */
    record LaneResource<T>(int no, int repartitions) implements Resource<T> {

        @Override
        public String name() {
            return name(no);
        }

        /** Returns the lease name of a lane. */
        public static String name(int lane) {
            return "lane/" + lane;
        }
    }

    /** The removal of old records, for all streams. */
    record RetentionResource<T>() implements Resource<T> {

        /** The lease name. */
        public static final String NAME = "retention";

        @Override
        public String name() {
            return NAME;
        }
    }

    /** One partition of a child, under one attachment, declaration and incarnation, while it reads one partition set. */
    record PartitionResource<T>(
            ChildSpec<T> spec,
            Layout.Attachment attachment,
            StreamPartition partition,
            int incarnation,
            Layout.PartitionSet reading)
            implements Resource<T> {

        private static final String PREFIX = "child/";

        @Override
        public String name() {
            return name(attachment.child(), partition.partition());
        }

        /** Returns whether the partition is beyond the child's barrier. */
        public boolean isWaiting() {
            return partition.partition() >= reading.end();
        }

        /** Returns whether the child has passed the partition, to which nothing is published any more. */
        public boolean isPassed() {
            return partition.partition() < reading.first();
        }

        /** Returns the lease name of a child's partition. */
        public static String name(String child, int partition) {
            return PREFIX + child + "/" + partition;
        }

        /** Returns whether a lease name is that of a partition of a child, or of one of its generations. */
        static boolean isOf(String child, String name) {
            return name.startsWith(PREFIX + child + "/") || name.startsWith(PREFIX + child + "@");
        }
    }

    /** An audit: of a child under one declaration, or in shadow mode if the child is null. */
    record AuditResource<T>(String audit, @Nullable ChildSpec<T> child) implements Resource<T> {

        @Override
        public String name() {
            return "audit/" + audit;
        }
    }

    /** The coordination of a rebuild in one of its states. */
    record RebuildResource<T>(ChildSpec<T> spec, Rebuilding rebuild) implements Resource<T> {

        @Override
        public String name() {
            return name(spec.name());
        }

        /** Returns the lease name of a child's rebuild. */
        static String name(String child) {
            return "rebuild/" + child;
        }
    }
}
