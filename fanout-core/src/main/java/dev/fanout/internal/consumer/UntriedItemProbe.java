// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.ConsumerSpec;
import dev.fanout.Queue.Item;
import dev.fanout.Settings;
import dev.fanout.spi.Claims.Line;
import dev.fanout.spi.Platform;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds items that have not failed yet while a consumer fails for one item after another. Only such an item can show whether
 * the failures are poison or an outage, and an ordinary claim never reaches it, because due retries come first.
 *
 * <p>A probe claims single items and postpones those that are known to fail, without calling the handler. Probes alternate
 * between one instance, to get past a long run of poison items that all instances share, and all instances in turn.
 *
 * <p>The n-th probe since the last success waits n/500 of {@code retryBackoff}. With the default that allows 50 probes in
 * 2.5 s, 250 in a minute and 1,900 in an hour, so an outage causes ever less load. For use by one thread at a time.
 */
final class UntriedItemProbe {

    private static final int PROBES_PER_BACKOFF = 500;
    private static final int CLAIMS_PER_PROBE = 16;

    /** Bounds the memory in a long outage. Clearing the sets only repeats some probes. */
    private static final int MAX_REMEMBERED = 20_000;

    private final ItemClaimer itemClaimer;
    private final ConsumerSpec spec;
    private final FailureClassifier failureClassifier;
    private final Settings settings;
    private final Platform platform;
    private final Consumer<ClaimedItem> postpone;

    /** The items that were claimed without success since the last success, by instance. */
    private final Map<Long, Set<Long>> seen = new HashMap<>();

    private final Set<FailureClassifier.EventIdentity> failedEvents = new HashSet<>();
    private final Deque<Line> candidates = new ArrayDeque<>();
    private @Nullable Line focus;
    private int remembered;
    private int failures;
    private long probes;
    private long probedAt;

    /** Whether the last probe found nothing or its item is still being handled. */
    private boolean waiting;

    UntriedItemProbe(
            ItemClaimer itemClaimer,
            ConsumerSpec spec,
            FailureClassifier failureClassifier,
            Settings settings,
            Platform platform,
            Consumer<ClaimedItem> postpone) {
        this.itemClaimer = itemClaimer;
        this.spec = spec;
        this.failureClassifier = failureClassifier;
        this.settings = settings;
        this.platform = platform;
        this.postpone = postpone;
    }

    void succeeded() {
        clear();
        candidates.clear();
        focus = null;
        failures = 0;
        probes = 0;
        waiting = false;
    }

    private void clear() {
        seen.clear();
        failedEvents.clear();
        remembered = 0;
    }

    void failed(ClaimedItem item) {
        see(item);
        failedEvents.add(FailureClassifier.EventIdentity.of(item));
        failures = Math.min(failures + 1, 2);
        waiting = false;
        if (focus == null) {
            focus = item.line();
        }
    }

    /** Returns whether the item is new. */
    private boolean see(ClaimedItem item) {
        if (remembered >= MAX_REMEMBERED) {
            clear();
        }
        boolean isNew = seen.computeIfAbsent(item.line().no(), line -> new HashSet<>())
                .add(item.claim().no());
        remembered += isNew ? 1 : 0;
        return isNew;
    }

    /** Returns the nanoseconds until the next probe; {@link Long#MAX_VALUE} unless two items in a row have failed. */
    long dueIn() {
        if (failures < 2) {
            return Long.MAX_VALUE;
        }
        double growing = (double) settings.retryBackoff().toNanos() * probes / PROBES_PER_BACKOFF;
        long pause =
                (long) Math.min(growing, (double) settings.retryBackoffCap().toNanos());
        long interval = waiting ? Math.max(pause, settings.pollInterval().toNanos()) : pause;
        return interval == 0 ? 0 : probedAt + interval - platform.nanoTime();
    }

    /** Claims one item that has not failed yet, if a probe is due and finds one. */
    List<Item> claim() {
        if (dueIn() > 0) {
            return List.of();
        }
        probedAt = platform.nanoTime();
        waiting = true;
        if (candidates.isEmpty()) {
            candidates.addAll(itemClaimer.instancesDeeperThan(
                    spec, line -> seen.getOrDefault(line.no(), Set.of()).size()));
        }
        Line line = focus != null && probes % 2 == 0 ? focus : nextCandidate();
        for (int i = 0; i < CLAIMS_PER_PROBE && line != null; i++) {
            List<Item> items = itemClaimer.claim(line, 1, spec.lease());
            if (items.isEmpty()) {
                focus = line.equals(focus) ? null : focus;
                line = nextCandidate();
            } else if (isWorthCalling((ClaimedItem) items.get(0))) {
                probes++;
                return items;
            } else {
                postpone.accept((ClaimedItem) items.get(0));
            }
        }
        if (line != null) {
            probes++;
            waiting = false;
        }
        return List.of();
    }

    private @Nullable Line nextCandidate() {
        return candidates.isEmpty() ? focus : candidates.removeFirst();
    }

    /** An event that has just failed for other instances is no reason to try each of many more. */
    private boolean isWorthCalling(ClaimedItem item) {
        boolean isRepeat =
                !seen.containsKey(item.line().no()) && failedEvents.contains(FailureClassifier.EventIdentity.of(item));
        return see(item) && !isRepeat && !failureClassifier.hasFailed(item);
    }
}
