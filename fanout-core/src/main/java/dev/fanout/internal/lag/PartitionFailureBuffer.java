// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import dev.fanout.internal.runtime.WarningThrottle;
import dev.fanout.internal.store.FailureFacts.Failure;
import dev.fanout.internal.store.Lag.Failed;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Buffers this node's latest failure per partition until it is stored for other processes. Thread-safe. */
public final class PartitionFailureBuffer {

    private final WarningThrottle warnings;
    private final Map<PartitionKey, Failure> pending = new LinkedHashMap<>();
    private volatile Runnable onPending = () -> {};

    private record PartitionKey(int attachment, int partition) {}

    public PartitionFailureBuffer(WarningThrottle warnings) {
        this.warnings = warnings;
    }

    /** Returns the throttle for warnings about failures. */
    public WarningThrottle warnings() {
        return warnings;
    }

    /** Sets the action that runs when a failure arrives in the empty buffer. */
    public void onPending(Runnable action) {
        onPending = action;
    }

    /** Records a failure, replacing the partition's previous one. */
    public void add(Failure failure) {
        Failed failed = failure.failed();
        boolean first;
        synchronized (this) {
            first = pending.isEmpty();
            pending.put(new PartitionKey(failed.attachment(), failed.partition()), failure);
        }
        if (first) {
            onPending.run();
        }
    }

    synchronized List<Failure> pending() {
        return List.copyOf(pending.values());
    }

    /** Removes the stored failures, and keeps any that have replaced them since. */
    synchronized void stored(List<Failure> failures) {
        pending.values().removeAll(failures);
    }
}
