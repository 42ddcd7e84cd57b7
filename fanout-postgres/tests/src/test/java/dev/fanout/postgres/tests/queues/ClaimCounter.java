// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.queues;

import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.internal.Parts;
import java.sql.Connection;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import javax.sql.DataSource;

/** Counts the items and the payload bytes that each request of a consumer returns. */
public final class ClaimCounter {

    private final AtomicLong items = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();
    private final IntConsumer afterClaim;

    public ClaimCounter() {
        this(_ -> {});
    }

    /** The callback gets the size of each claim after its commit, before any of its calls. */
    ClaimCounter(IntConsumer afterClaim) {
        this.afterClaim = afterClaim;
    }

    public Storage<Connection> store(DataSource pool) {
        return Parts.intercept(Storage.of(PostgresStore.of(pool)), Claims.class, call -> {
            Object result = call.proceed();
            switch (result) {
                case Claims.NextClaim next -> {
                    read(next.events());
                    claimed(next.claims());
                }
                case Claims.BulkClaim bulk -> claimed(bulk.claims());
                case Claims.Claimed claimed -> claimed(claimed.claims());
                case List<?> claims when call.name().equals("claim") -> claimed(claims);
                case List<?> events when call.name().equals("events") -> read(events);
                case null, default -> {}
            }
            return result;
        });
    }

    /** Returns the number of items in the largest claim. */
    public long largest() {
        return items.get();
    }

    /** Returns the payload bytes of the largest response. */
    long mostBytes() {
        return bytes.get();
    }

    private void claimed(List<?> claims) {
        items.accumulateAndGet(claims.size(), Math::max);
        afterClaim.accept(claims.size());
    }

    private void read(List<?> events) {
        bytes.accumulateAndGet(
                events.stream().mapToLong(event -> ((LogRecord) event).size()).sum(), Math::max);
    }
}
