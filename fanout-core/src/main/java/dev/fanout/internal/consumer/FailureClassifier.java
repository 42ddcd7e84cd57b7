// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.internal.runtime.OutageSigns;
import dev.fanout.spi.Claims.Line;
import dev.fanout.spi.Platform;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Whose fault a failure is: the item's, or that of whatever the handler needs and that is down. While nothing succeeds, nobody is to
 * blame, and nothing dies of an outage. An item is, if others succeeded since it failed before; or if it is the only one that there is
 * and goes on failing for longer than most outages last. For use by one thread at a time.
 *
 * <p>An event is <em>isolated</em> once it fails again, for any instance, although a call that began after its first failure has
 * applied another item. Its failures then indicate no outage, unless they are network errors or timeouts. They count without further
 * successes after {@code undecidedFor}, so poison items also die on a queue that has become quiet.
 */
final class FailureClassifier {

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

    private final Map<EventKey, FailedEvent> events = new LinkedHashMap<>();

    private long successes;

    /** When the latest call began that applied an item. */
    private long appliedAt;

    /** Identifies an event across instances. */
    record EventKey(long entity, long version) {

        static EventKey of(ClaimedItem item) {
            return new EventKey(item.claim().entityNo(), item.claim().version());
        }
    }

    /** The time is that of the first failure, or of the isolation. */
    private record FailedEvent(long successes, long since, boolean isolated) {}

    private record Failure(Line line, long successes, long aloneSince, long at) {}

    FailureClassifier(Platform platform, Settings settings) {
        this.platform = platform;
        this.appliedAt = platform.nanoTime() - 1;
        this.undecidedFor = settings.undecidedFor().toNanos();
        this.stale = settings.undecidedFor()
                .plus(settings.retryBackoffCap().multipliedBy(2))
                .toNanos();
    }

    void succeeded(ItemDispatcher.Handled handled) {
        if (handled.outcome() instanceof Outcome.Done && handled.begun() - appliedAt > 0) {
            appliedAt = handled.begun();
        }
        if (!failures.isEmpty()) {
            failures.remove(handled.item().claim().no());
            events.remove(EventKey.of(handled.item()));
        }
        successes++;
        undecided.clear();
        tried.clear();
    }

    /** Notes a failure; returns whether it counts against the item. */
    boolean failed(ClaimedItem item, Outcome outcome) {
        long now = platform.nanoTime();
        long no = item.claim().no();
        Failure before = failures.remove(no);
        boolean othersSucceeded = before != null && successes > before.successes();
        undecided.remove(no);
        long since = before == null || othersSucceeded || !undecided.isEmpty() ? now : before.aloneSince();
        Failure failure = new Failure(item.line(), successes, since, now);
        failures.put(no, failure);
        if (failures.size() > REMEMBERED) {
            failures.remove(failures.keySet().iterator().next());
        }
        forgetStale(now);
        FailedEvent event = failedEvent(item, now);
        if (event.isolated() && !OutageSigns.in(outcome)) {
            return othersSucceeded || (undecided.isEmpty() && now - event.since() > undecidedFor);
        }
        boolean counts = othersSucceeded || now - since > undecidedFor;
        if (!counts) {
            undecided.put(no, failure);
            tried(item.line());
        }
        return counts;
    }

    private FailedEvent failedEvent(ClaimedItem item, long now) {
        EventKey key = EventKey.of(item);
        FailedEvent event = events.remove(key);
        if (event == null) {
            event = new FailedEvent(successes, now, false);
        } else if (!event.isolated() && successes > event.successes() && appliedAt - event.since() >= 0) {
            event = new FailedEvent(successes, now, true);
        }
        events.put(key, event);
        if (events.size() > REMEMBERED) {
            events.remove(events.keySet().iterator().next());
        }
        return event;
    }

    /** Returns whether this consumer has seen the item fail. */
    boolean hasFailed(ClaimedItem item) {
        return failures.containsKey(item.claim().no());
    }

    /** Keeps an undecided failure from going stale while its item is postponed, which would make another item look alone. */
    void postponed(ClaimedItem item) {
        long no = item.claim().no();
        Failure failure = undecided.remove(no);
        if (failure != null) {
            undecided.put(
                    no, new Failure(failure.line(), failure.successes(), failure.aloneSince(), platform.nanoTime()));
        }
    }

    /** Returns some of the instances with an undecided failure. */
    List<Line> undecidedLines() {
        return undecided.values().stream()
                .map(Failure::line)
                .distinct()
                .limit(FEW)
                .toList();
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
