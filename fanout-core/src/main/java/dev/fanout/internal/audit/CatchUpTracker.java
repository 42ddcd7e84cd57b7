// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.internal.store.Lag;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the time up to which a child has examined all committed events.
 *
 * <p>A round follows the events that were committed before its start along the child's path. For each stream it waits until the
 * outbox has no older row, notes the log's heads, and waits until the cursors have passed them.
 */
final class CatchUpTracker {

    private final AuditContext context;
    private final Target target;

    private long caughtUpTo = -1;
    private long roundStart = -1;
    private long stageStart;
    private int stage;
    private @Nullable Map<Integer, Long> heads;

    CatchUpTracker(AuditContext context, Target target) {
        this.context = context;
        this.target = target;
    }

    /** Returns whether the child has examined all events that were committed before a time. */
    boolean hasPassed(long time) {
        return caughtUpTo >= time;
    }

    /** Returns whether waiting is pointless, because the round needs a paused child or has taken too long. */
    boolean isStalled() {
        if (roundStart < 0) {
            return false;
        }
        Layout layout = context.layout().get();
        if (heads != null
                && layout.attachment(target.path().get(stage).child())
                        .map(Attachment::paused)
                        .orElse(true)) {
            return true;
        }
        long patience = context.audit().patience();
        if (!context.audit().followsEvents()) {
            // Without gates to go by, no entry of a delayed child could be judged sooner.
            for (Attachment link : target.path()) {
                patience += layout.attachment(link.child()).orElse(link).delay().toNanos();
            }
        }
        return context.now() - roundStart > patience;
    }

    /** Reads the lag once, and advances the round as far as that allows. */
    void poll() {
        long before = context.now();
        if (roundStart < 0) {
            roundStart = before;
            stageStart = before;
            stage = 0;
        }
        Lag.Reading reading = context.store().lag().read();
        while (isPublished(reading, before) && isExamined(reading)) {
            heads = null;
            stageStart = context.now();
            if (++stage == target.path().size()) {
                caughtUpTo = roundStart;
                roundStart = -1;
                return;
            }
        }
    }

    private boolean isPublished(Lag.Reading reading, long readAt) {
        if (heads != null) {
            return true;
        }
        int lane = context.layout().get().stream(target.path().get(stage).stream())
                .orElseThrow()
                .lane();
        boolean published = reading.lanes().stream()
                .filter(one -> one.lane() == lane)
                .allMatch(one -> one.waiting() == 0 || one.age().toNanos() < readAt - stageStart);
        if (published) {
            heads = places(reading).stream().collect(Collectors.toMap(Lag.Place::partition, Lag.Place::head));
        }
        return published;
    }

    private boolean isExamined(Lag.Reading reading) {
        Map<Integer, Long> goal = Objects.requireNonNull(heads);
        List<Lag.Place> places = places(reading);
        return !places.isEmpty()
                && places.stream()
                        .allMatch(place -> place.cursor().position() >= goal.getOrDefault(place.partition(), 0L));
    }

    private List<Lag.Place> places(Lag.Reading reading) {
        String child = target.path().get(stage).child();
        return reading.places().stream()
                .filter(place -> place.child().equals(child))
                .toList();
    }
}
