// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.Outcome;
import dev.fanout.internal.delivery.CursorState;
import dev.fanout.internal.delivery.Disposition;
import dev.fanout.internal.delivery.FilterRunner;
import dev.fanout.internal.delivery.RetryTracker;
import dev.fanout.internal.delivery.SlabPlan;
import dev.fanout.spi.Cursors.Gate;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Platform;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Shows the records of one step to the child's filter and to the gates, also those that come while the others are delivered. What
 * comes of it is a plan.
 */
final class SlabPlanner {

    private final FilterRunner filterRunner;
    private final CursorState<?> cursorState;
    private final RetryTracker retryTracker;
    private final Platform platform;
    private final Map<Long, Disposition> settled;

    /** Of each entity that is left alone, from which position on. */
    private final Map<Long, Long> still = new HashMap<>();

    private final SlabPlan plan;
    private final boolean isWhole;
    private @Nullable Outcome refusal;

    /**
     * Examines a view.
     *
     * @param view what is before the cursor
     * @param filterRunner the child's filter
     * @param cursorState where cursor and entities stand
     * @param retryTracker the entities that are left alone for now
     * @param latestOnly whether an event that a newer one of the slab supersedes need not be delivered
     * @param platform the clock
     * @param begun when the step began
     */
    SlabPlanner(
            SlabSelector.View view,
            FilterRunner filterRunner,
            CursorState<?> cursorState,
            RetryTracker retryTracker,
            boolean latestOnly,
            Platform platform,
            long begun) {
        this.filterRunner = filterRunner;
        this.cursorState = cursorState;
        this.retryTracker = retryTracker;
        this.platform = platform;
        this.settled = new HashMap<>(cursorState.ahead());
        retryTracker.waiting(begun).forEach(entity -> still.put(entity, 0L));
        FilterRunner.Sifted sifted = sift(view.records());
        List<LogRecord> seen = sifted.examined();
        this.isWhole = seen.size() == view.records().size();
        this.plan = new SlabPlan(seen, view.slab(), settled, gatesOf(seen), this::isStill, latestOnly);
        blame(sifted);
    }

    /** What is to be done, and has been. */
    SlabPlan plan() {
        return plan;
    }

    /** What the filter failed with last, if it did. */
    @Nullable
    Outcome refusal() {
        return refusal;
    }

    /** What was settled ahead of the cursor before this step, by position. */
    Map<Long, Disposition> ahead() {
        return cursorState.ahead();
    }

    /**
     * Returns whether all could be shown to the filter. If not, nothing more may come in this step: what is left was before it.
     */
    boolean isWhole() {
        return isWhole;
    }

    /**
     * Examines more, which overtakes the rest.
     *
     * @param newcomers records from behind all others
     * @return whether all could be shown to the filter, as in {@link #isWhole}
     */
    boolean add(List<LogRecord> newcomers) {
        FilterRunner.Sifted sifted = sift(newcomers);
        List<LogRecord> seen = sifted.examined();
        plan.add(seen, settled, gatesOf(seen), this::isStill);
        blame(sifted);
        return seen.size() == newcomers.size();
    }

    private FilterRunner.Sifted sift(List<LogRecord> records) {
        if (filterRunner.defersParked()) {
            // MUST NOT be shown what is parked: it may be what hangs, and what has a row ahead of the cursor is counted
            // as parked
            gatesOf(records).forEach((entity, gate) -> {
                if (gate.parked()) {
                    still.put(entity, 0L);
                }
            });
        }
        FilterRunner.Sifted sifted = filterRunner.sift(records, settled, still.keySet());
        sifted.failures()
                .forEach(one -> still.put(one.record().entityNo(), one.record().position()));
        return sifted;
    }

    private boolean isStill(LogRecord record) {
        return !still.isEmpty() && record.position() >= still.getOrDefault(record.entityNo(), Long.MAX_VALUE);
    }

    /** A filter that fails is a failure of the event, once it is its turn: its entity is held like any other that fails. */
    private void blame(FilterRunner.Sifted sifted) {
        if (sifted.failures().isEmpty()) {
            return;
        }

        Map<Long, Gate> gates = gatesOf(sifted.examined());
        Set<Long> withEarlier = plan.left().stream().map(SlabPlan.Due::entityNo).collect(Collectors.toSet());
        for (FilterRunner.Failed one : sifted.failures()) {
            long entity = one.record().entityNo();
            // one that is parked is known to be broken, and says nothing of the child
            if (!withEarlier.contains(entity)
                    && !gates.getOrDefault(entity, Gate.OPEN).parked()) {
                retryTracker.failed(one.record(), one.refusal(), platform.nanoTime());
                refusal = one.refusal();
            }
        }
    }

    private Map<Long, Gate> gatesOf(List<LogRecord> records) {
        Set<Long> entities = new LinkedHashSet<>();
        for (LogRecord record : records) {
            if (!settled.containsKey(record.position())) {
                entities.add(record.entityNo());
            }
        }
        return cursorState.gates(entities);
    }
}
