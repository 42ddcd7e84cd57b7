// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import dev.fanout.internal.runtime.WarningThrottle;
import dev.fanout.spi.Distances.Failed;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** What failed last on this node, until it is stored for all to see. Safe for use by many threads. */
public final class RecentFailures {

    private final WarningThrottle warnings;
    private final Map<Place, Failed> news = new LinkedHashMap<>();

    private record Place(int attachment, int partition) {}

    /**
     * Creates an empty record of failures.
     *
     * @param warnings limits the warnings about them
     */
    public RecentFailures(WarningThrottle warnings) {
        this.warnings = warnings;
    }

    /** {@return what limits the warnings about failures} */
    public WarningThrottle warnings() {
        return warnings;
    }

    /**
     * Notes a failure, in the place of the one before.
     *
     * @param failed what failed
     */
    public synchronized void add(Failed failed) {
        news.put(new Place(failed.attachment(), failed.partition()), failed);
    }

    synchronized List<Failed> news() {
        return List.copyOf(news.values());
    }

    /** Forgets what is stored, unless it has failed again since. */
    synchronized void stored(List<Failed> failures) {
        news.values().removeAll(failures);
    }
}
