// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.internal.store.Claims.InstanceQueue;
import java.util.List;

/** Converts instance queues to the numbers by which the store addresses them. */
final class InstanceQueues {

    private InstanceQueues() {}

    static List<Long> numbers(List<InstanceQueue> instanceQueues) {
        return instanceQueues.stream().map(InstanceQueue::no).toList();
    }
}
