// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;

/**
 * The thresholds that classify a lag as a burst or as stuck, by the age of its oldest event and by its trend.
 * Immutable; start from {@link #defaults()}.
 */
public final class LagLimits {

    private final Duration late;
    private final Duration stuck;
    private final double retentionUsed;

    private LagLimits(Duration late, Duration stuck, double retentionUsed) {
        this.late = late;
        this.stuck = stuck;
        this.retentionUsed = retentionUsed;
    }

    /**
     * Returns the defaults.
     *
     * @return the limits
     */
    public static LagLimits defaults() {
        return new LagLimits(Duration.ofSeconds(30), Duration.ofMinutes(1), 0.8);
    }

    /**
     * {@return how late the oldest waiting event must be for a lag to count as a {@link Status.State#BURST}} The
     * default is 30 seconds, which outlasts a restart, a takeover and most transient failures of a store.
     */
    public Duration late() {
        return late;
    }

    /**
     * Sets {@link #late()}.
     *
     * @param value the new value
     * @return a copy with the new value
     * @throws IllegalArgumentException if it is not positive, or over a year
     */
    @CheckReturnValue
    public LagLimits late(Duration value) {
        return new LagLimits(Bounds.positive("late", value), stuck, retentionUsed);
    }

    /**
     * {@return how long a burst may last without shrinking before it counts as {@link Status.State#STUCK}} The default
     * is 1 minute.
     */
    public Duration stuck() {
        return stuck;
    }

    /**
     * Sets {@link #stuck()}.
     *
     * @param value the new value
     * @return a copy with the new value
     * @throws IllegalArgumentException if it is not positive, or over a year
     */
    @CheckReturnValue
    public LagLimits stuck(Duration value) {
        return new LagLimits(late, Bounds.positive("stuck", value), retentionUsed);
    }

    /**
     * {@return the share of a stream's retention, less the child's delay, from which an unread event raises the problem
     * {@code retention_near} for a child with {@link ChildSpec#dropBehind()}} The default is 0.8.
     */
    public double retentionUsed() {
        return retentionUsed;
    }

    /**
     * Sets {@link #retentionUsed()}.
     *
     * @param share the new value
     * @return a copy with the new value
     * @throws IllegalArgumentException if it is not above 0 and at most 1
     */
    @CheckReturnValue
    public LagLimits retentionUsed(double share) {
        if (!(share > 0 && share <= 1)) {
            throw new IllegalArgumentException("retentionUsed must be above 0 and at most 1, but is " + share);
        }
        return new LagLimits(late, stuck, share);
    }

    @Override
    public String toString() {
        return "late " + late + ", stuck " + stuck;
    }
}
