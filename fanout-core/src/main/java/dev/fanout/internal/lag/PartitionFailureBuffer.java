// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import dev.fanout.internal.runtime.WarningThrottle;
import dev.fanout.spi.Distances.Failed;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Buffers this node's latest failure per partition until it is stored for other processes. Thread-safe. */
public final class PartitionFailureBuffer {

    private final WarningThrottle warnings;
    private final Map<PartitionKey, Failed> pending = new LinkedHashMap<>();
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
    public void add(Failed failed) {
        boolean first;
        synchronized (this) {
            first = pending.isEmpty();
            pending.put(new PartitionKey(failed.attachment(), failed.partition()), failed);
        }
        if (first) {
            onPending.run();
        }
    }

    synchronized List<Failed> pending() {
        return List.copyOf(pending.values());
    }

    /** Removes the stored failures, and keeps any that have replaced them since. */
    synchronized void stored(List<Failed> failures) {
        pending.values().removeAll(failures);
    }
}
