// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.spi.Limits;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/** When this store's relays last looked into each lane and got an answer. Safe for use by many threads. */
public final class RelayPollTimes {

    private final AtomicReferenceArray<@Nullable Long> looks = new AtomicReferenceArray<>(Limits.LANES);

    public void looked(int lane) {
        looks.set(lane, System.nanoTime());
    }

    /** How many microseconds ago that was, by lane; null for never. */
    public @Nullable Long[] ages() {
        long now = System.nanoTime();
        @Nullable Long[] ages = new @Nullable Long[Limits.LANES];
        for (int lane = 0; lane < ages.length; lane++) {
            Long look = looks.get(lane);
            ages[lane] = look == null ? null : TimeUnit.NANOSECONDS.toMicros(now - look);
        }
        return ages;
    }
}
