// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Rate;
import dev.fanout.RateLimits.Limit;
import dev.fanout.RateLimits.Target;
import dev.fanout.internal.store.RateLimitRecords;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/** One process's access to the {@link RateLimitTable}. */
final class MemoryRateLimits implements RateLimitRecords {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;

    MemoryRateLimits(MemoryDatabase database, NodeConnection nodeConnection) {
        this.database = database;
        this.nodeConnection = nodeConnection;
    }

    @Override
    public long stamp() {
        return nodeConnection.read(this::surveyedStamp);
    }

    /** Returns the current stamp, which costs nothing here. */
    @Override
    public long surveyedStamp() {
        synchronized (database) {
            return database.rateLimits.stamp(database.layout);
        }
    }

    @Override
    public List<Limit> list() {
        return nodeConnection.read(() -> database.rateLimits.list(database.layout.layout(), database.clock.instant()));
    }

    @Override
    public void put(Target target, Source source, Rate rate) {
        nodeConnection.write(() -> {
            database.rateLimits.put(target, source, rate);
            return true;
        });
    }

    @Override
    public boolean remove(Target target, Source source) {
        return nodeConnection.write(() -> database.rateLimits.remove(target, source));
    }

    @Override
    public Duration reserve(Target target, Rate rate, int permits, Duration horizon) {
        Supplier<Duration> reserve =
                () -> database.rateLimits.reserve(target, rate, permits, horizon, database.clock.instant());
        return rate.eventsPerSecond() < 1 ? nodeConnection.write(reserve) : nodeConnection.writeAsync(reserve);
    }

    @Override
    public void cancel(Target target, Duration age) {
        nodeConnection.writeAsync(() -> {
            database.rateLimits.cancel(target, age, database.clock.instant());
            return true;
        });
    }

    @Override
    public void sweep() {
        nodeConnection.writeAsync(() -> {
            database.rateLimits.sweep(database.clock.instant());
            return true;
        });
    }
}
