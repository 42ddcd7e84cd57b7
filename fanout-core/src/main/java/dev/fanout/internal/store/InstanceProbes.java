// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Spares consumers empty claims. One read-only query checks the instances of all consumers in a process. */
public interface InstanceProbes {

    /** A probe counts up to this many instances. */
    int MAX_COUNTED = 9;

    /** The instances of a consumer. The tenant and the id are null for all instances of the queue. */
    record Target(
            String queue, @Nullable String tenant, @Nullable String id) {}

    /**
     * What a target holds. A paused instance holds nothing.
     *
     * @param claimable false only if a claim would find nothing: no new item, no due retry and no expired lease
     * @param hasDeadItems whether a named instance has some
     * @param paused whether the queue's child is paused
     * @param instances 1 for a named instance, or else the queue's number of instances
     */
    record Contents(boolean claimable, boolean hasDeadItems, boolean paused, int instances) {}

    /** Returns what each target holds, which is nothing if it does not exist. Updates {@link Claims#generation()}. */
    List<Contents> contents(List<Target> targets);

    /** Returns the number of each queue's latest change of an instance, or 0 if it has none. */
    List<Long> latestChanges(List<String> queues);

    /** The result of a bulk claim. {@code drained} names the instances that yielded items and have no others. */
    record BulkClaim(List<Claims.Claim> claims, Set<Long> drained) {}

    /** Acts as {@link Claims#claimPlain}. */
    BulkClaim claimInBulk(List<Long> instances, int most, Duration lease);

    /**
     * The result of {@link #claimNext}.
     *
     * @param events the events of the claims in their order. Large, missing and unreadable ones are left out
     * @param unacknowledged the completed items that still need {@link Claims#acknowledge}, because they are held or lost
     * @param inFlightLimit the instance's limit, or 0 if the claim was refused
     * @param drained whether the instance yielded items and has no others
     */
    record NextClaim(
            List<Claims.Claim> claims,
            List<LogRecord> events,
            List<Claims.Claim> unacknowledged,
            int inFlightLimit,
            boolean drained) {

        public boolean isRefused() {
            return inFlightLimit == 0;
        }
    }

    /**
     * In one transaction, durably acknowledges some first attempts, claims the next items of a FIFO instance beside those in
     * flight, and reads their events. Updates {@link Claims#generation()}.
     *
     * <p>It only acknowledges, and refuses the claim, if the instance has another name or needs {@link Claims#claim}: it is paused
     * or locked, has held or skipped items or an expired lease, or one of the next items follows one in flight of its entity.
     */
    NextClaim claimNext(List<Claims.Claim> done, String queue, Claims.InstanceQueue instance, int most, Duration lease);
}
