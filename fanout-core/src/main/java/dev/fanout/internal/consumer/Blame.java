// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.Settings;
import dev.fanout.spi.Claims.Line;
import dev.fanout.spi.Platform;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Whose fault a failure is: the item's, or that of whatever the handler needs and that is down. While nothing succeeds, nobody is to
 * blame, and nothing dies of an outage. An item is, if others succeeded since it failed before; or if it is the only one that there is
 * and goes on failing for longer than most outages last. For use by one thread at a time.
 */
final class Blame {

    /** More items than fail side by side in any outage that one consumer sees. */
    private static final int REMEMBERED = 10_000;

    /** So many instances of a tenant, or tenants, may fail for reasons of their own. */
    private static final int FEW = 8;

    private final Platform platform;
    private final long undecidedFor;
    /** An item that has not failed again for so long was settled by somebody else. */
    private final long stale;

    private final Map<Long, Failure> failures = new LinkedHashMap<>();
    /** Those since the last success that nobody was blamed for, the oldest first. */
    private final Map<Long, Failure> undecided = new LinkedHashMap<>();

    /** The lines that have failed since, or were tried during a pause, by tenant. */
    private final Map<String, Set<Long>> tried = new HashMap<>();

    private long successes;

    private record Failure(long successes, long aloneSince, long at) {}

    Blame(Platform platform, Settings settings) {
        this.platform = platform;
        this.undecidedFor = settings.undecidedFor().toNanos();
        this.stale = settings.undecidedFor()
                .plus(settings.retryBackoffCap().multipliedBy(2))
                .toNanos();
    }

    void succeeded() {
        successes++;
        undecided.clear();
        tried.clear();
    }

    /** Notes a failure; returns whether it counts against the item. */
    boolean failed(ClaimedItem item) {
        long now = platform.nanoTime();
        long no = item.claim().no();
        Failure before = failures.remove(no);
        boolean othersSucceeded = before != null && successes > before.successes();
        undecided.remove(no);
        long since = before == null || othersSucceeded || !undecided.isEmpty() ? now : before.aloneSince();
        Failure failure = new Failure(successes, since, now);
        failures.put(no, failure);
        if (failures.size() > REMEMBERED) {
            failures.remove(failures.keySet().iterator().next());
        }
        forgetStale(now);
        boolean counts = othersSucceeded || now - since > undecidedFor;
        if (!counts) {
            undecided.put(no, failure);
            tried(item.line());
        }
        return counts;
    }

    private void forgetStale(long now) {
        Iterator<Failure> oldest = undecided.values().iterator();
        while (oldest.hasNext() && now - oldest.next().at() > stale) {
            oldest.remove();
        }
        if (undecided.isEmpty()) {
            tried.clear();
        }
    }

    /** Whether several fail and nothing succeeds. */
    boolean isOutage() {
        return undecided.size() > 1;
    }

    /** Notes a line that is not worth another attempt during a pause, unless something succeeds. */
    void tried(Line line) {
        tried.computeIfAbsent(line.tenant(), any -> new HashSet<>()).add(line.no());
    }

    /** Whether an outage is not known to reach a line. Of many instances or tenants, a few that fail speak for the others. */
    boolean isSpared(Line line) {
        Set<Long> ofTenant = tried.getOrDefault(line.tenant(), Set.of());
        return tried.size() <= FEW && ofTenant.size() <= FEW && !ofTenant.contains(line.no());
    }
}
