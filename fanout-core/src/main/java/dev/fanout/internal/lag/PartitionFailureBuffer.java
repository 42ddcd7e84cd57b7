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

    private record PartitionKey(int attachment, int partition) {}

    public PartitionFailureBuffer(WarningThrottle warnings) {
        this.warnings = warnings;
    }

    /** Returns the throttle for warnings about failures. */
    public WarningThrottle warnings() {
        return warnings;
    }

    /** Records a failure, replacing the partition's previous one. */
    public synchronized void add(Failed failed) {
        pending.put(new PartitionKey(failed.attachment(), failed.partition()), failed);
    }

    synchronized List<Failed> pending() {
        return List.copyOf(pending.values());
    }

    /** Removes the stored failures, and keeps any that have replaced them since. */
    synchronized void stored(List<Failed> failures) {
        pending.values().removeAll(failures);
    }
}
