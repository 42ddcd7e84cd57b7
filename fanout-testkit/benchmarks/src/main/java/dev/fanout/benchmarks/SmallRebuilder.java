// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.benchmarks.Ways.Address;
import java.sql.Connection;
import java.util.concurrent.atomic.AtomicLong;

/** Another process, with a small heap, that rebuilds a projection which does nothing. */
public final class SmallRebuilder {

    private SmallRebuilder() {}

    /**
     * Rebuilds, then prints how many events that were, and the most bytes that were in use after a collection.
     *
     * @param args the database's URL, user and password
     */
    public static void main(String[] args) {
        AtomicLong most = new AtomicLong();
        try (HikariDataSource pool = Connections.pool(new Address(args[0], args[1], args[2]));
                Fanout<Connection> fanout = RebuildFigure.engine(pool, new RebuildFigure.Nothing())) {
            fanout.start();
            long events = RebuildFigure.rebuild(fanout, progress -> most.accumulateAndGet(inUse(), Math::max));
            System.out.println("rebuilt " + events + " " + most);
        }
    }

    static long inUse() {
        System.gc();
        return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }
}
