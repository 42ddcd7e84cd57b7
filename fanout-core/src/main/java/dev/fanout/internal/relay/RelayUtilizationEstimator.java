// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.relay;

import java.time.Duration;

/**
 * Estimates the duration of a publication, the commit rate, and the share of its time that a relay would spend publishing
 * if it polled once per commit. Rate and share are exponentially weighted moving averages. All times are in nanoseconds.
 */
final class RelayUtilizationEstimator {

    /** The lower bound of the estimate. It makes a high commit rate count as load even if polls take no time. */
    static final long MIN_COST = Duration.ofNanos(500_000).toNanos();

    /** The upper bound of the share, so that a burst is forgotten within about one window. */
    private static final double MAX_SHARE = 0.4;

    /** The upper bound of the rate, for the same reason. */
    private static final double MAX_RATE = 2 * PollScheduler.FULL_RATE;

    private final double window;
    private long cost = MIN_COST;
    private double share;
    private double rate;
    private double transactionRate;
    private long lastTransaction;
    private long updatedAt;

    RelayUtilizationEstimator(Duration window, long now) {
        this.window = (double) window.toNanos();
        this.updatedAt = now;
    }

    /** Records a publication that had the id {@code transaction}, took {@code took} and covered up to {@code commits} commits. */
    void record(int commits, long transaction, long took, long now) {
        // The estimate falls fast and rises slowly, so that a garbage collection or a large batch does not count as
        // load.
        long change = took < cost ? (took - cost) / 2 : Math.min(took - cost, cost) / 8;
        cost = Math.max(MIN_COST, cost + change);
        share = Math.min(MAX_SHARE, share(now) + commits * (cost / window));
        rate = Math.min(MAX_RATE, commitsPerSecond(now) + commits * (1e9 / window));
        long transactions = Math.max(1, Math.min(commits, transaction - lastTransaction - 1));
        transactionRate = Math.min(MAX_RATE, transactionsPerSecond(now) + transactions * (1e9 / window));
        lastTransaction = transaction;
        updatedAt = now;
    }

    /** Returns the commit rate, limited by the transaction ids used, so that large transactions do not inflate it. */
    double transactionsPerSecond(long now) {
        return transactionRate * decay(now);
    }

    long cost() {
        return cost;
    }

    double share(long now) {
        return share * decay(now);
    }

    double commitsPerSecond(long now) {
        return rate * decay(now);
    }

    private double decay(long now) {
        return StrictMath.exp((double) (updatedAt - now) / window);
    }
}
