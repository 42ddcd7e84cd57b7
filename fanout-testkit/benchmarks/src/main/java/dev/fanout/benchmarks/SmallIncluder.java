// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.benchmarks.Ways.Address;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** A process with a small heap that backfills a new child of an including stream. */
public final class SmallIncluder {

    private SmallIncluder() {}

    /**
     * Backfills, then prints the events per second since the start, and the most bytes that were in use after a collection.
     *
     * @param args the database's URL, user and password, and the number of stored events
     */
    public static void main(String[] args) {
        long expected = Long.parseLong(args[3]);
        AtomicLong received = new AtomicLong();
        AtomicLong most = new AtomicLong();
        Projection projection = event -> {
            if (received.incrementAndGet() % Math.max(1, expected / 10) == 0) {
                most.accumulateAndGet(SmallRebuilder.inUse(), Math::max);
            }
            return Outcome.applied();
        };
        long rate;
        try (HikariDataSource pool = Connections.pool(new Address(args[0], args[1], args[2]));
                Fanout<Connection> fanout =
                        IncludedHistory.engine(pool, IncludedHistory.MODEL, List.of(), projection)) {
            long begun = System.nanoTime();
            fanout.start();
            Bench.await("the backfill", received::get, expected);
            rate = expected * 1_000_000_000 / (System.nanoTime() - begun);
            Rebuild end = fanout.rebuilds()
                    .await(IncludedHistory.MODEL, Duration.ofMinutes(1), progress -> {})
                    .orElseThrow();
            if (end.state() != Rebuild.State.DONE || received.get() != expected) {
                throw new IllegalStateException(received + " of " + expected + " events arrived: " + end);
            }
        }
        System.out.println("backfilled " + rate + " " + most);
    }
}
