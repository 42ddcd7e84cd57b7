// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import dev.fanout.internal.store.Limits;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Records the time of the last successful poll of each lane by this store's relays. Thread-safe. */
public final class RelayPollTimes {

    private final AtomicReferenceArray<@Nullable Long> lastPolls = new AtomicReferenceArray<>(Limits.LANES);

    public void recordPoll(int lane) {
        lastPolls.set(lane, System.nanoTime());
    }

    /** Forgets the polls of all lanes that the node does not own. After a takeover, they would count as its relay's silence. */
    public void retain(IntPredicate owned) {
        IntStream.range(0, Limits.LANES).filter(owned.negate()).forEach(lane -> lastPolls.set(lane, null));
    }

    /** Returns the microseconds since each lane's last poll, or null for a lane without one. */
    public @Nullable Long[] ages() {
        long now = System.nanoTime();
        @Nullable Long[] ages = new @Nullable Long[Limits.LANES];
        for (int lane = 0; lane < ages.length; lane++) {
            Long lastPoll = lastPolls.get(lane);
            ages[lane] = lastPoll == null ? null : TimeUnit.NANOSECONDS.toMicros(now - lastPoll);
        }
        return ages;
    }
}
