// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.internal.store.Claims.InstanceQueue;
import java.util.List;

/** Converts instance queues to the numbers by which the store addresses them. */
final class Lines {

    private Lines() {}

    static List<Long> numbers(List<InstanceQueue> lines) {
        return lines.stream().map(InstanceQueue::no).toList();
    }
}
