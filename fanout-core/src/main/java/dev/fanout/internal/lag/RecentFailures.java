// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import dev.fanout.internal.runtime.WarningThrottle;
import dev.fanout.spi.Distances.Failed;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Buffers this node's latest failure per partition until it is stored for other processes. Thread-safe. */
public final class RecentFailures {

    private final WarningThrottle warnings;
    private final Map<Place, Failed> news = new LinkedHashMap<>();

    private record Place(int attachment, int partition) {}

    public RecentFailures(WarningThrottle warnings) {
        this.warnings = warnings;
    }

    /** Returns the throttle for warnings about failures. */
    public WarningThrottle warnings() {
        return warnings;
    }

    /** Records a failure, replacing the partition's previous one. */
    public synchronized void add(Failed failed) {
        news.put(new Place(failed.attachment(), failed.partition()), failed);
    }

    synchronized List<Failed> news() {
        return List.copyOf(news.values());
    }

    /** Removes the stored failures, and keeps any that have replaced them since. */
    synchronized void stored(List<Failed> failures) {
        news.values().removeAll(failures);
    }
}
