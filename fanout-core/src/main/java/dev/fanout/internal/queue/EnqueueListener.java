// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import dev.fanout.internal.store.Claims.InstanceQueue;
import java.util.List;

/** Receives the instances for which this process has committed items. */
@FunctionalInterface
public interface EnqueueListener {

    /** {@code isOnlyWriter} means that no other process enqueues for the queue, because its stream has one partition. */
    void enqueued(String queue, List<InstanceQueue> instanceQueues, boolean isOnlyWriter);
}
