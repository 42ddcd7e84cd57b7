// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Queue.InstanceStatus;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Pauses, retries and describes the instances of queues. No claim takes the items of a paused instance. */
public interface InstanceControls {

    /** Which instances to list. */
    enum Selection {
        FAILING,
        PAUSED,
        WITH_DEAD_ITEMS
    }

    /** Pauses or resumes an instance, and returns whether that has changed it. */
    boolean pause(long instance, boolean paused);

    /** Returns those of some instances that are paused. */
    Set<Long> paused(List<Long> instances);

    /**
     * Makes the items due that wait for a retry, and returns their number. Until each is claimed, {@link Claims} reports it
     * like a manually requeued one.
     */
    long retryNow(long instance);

    Optional<InstanceStatus> status(String queue, String tenant, String id);

    /** Lists instances of all tenants, ordered by tenant and id. */
    List<InstanceStatus> statuses(String queue, Selection selection, int limit);
}
