// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.volume;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.ProgressBar;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Settings;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.OwnProcess;
import java.sql.Connection;
import java.time.Duration;

/** An engine in a process of its own that rebuilds a projection which keeps nothing, and shows how far it is. */
final class RebuildProcess {

    /** Keeps nothing. */
    private static final class Nothing implements Projection {
        @Override
        public Outcome apply(Event event) {
            return Outcome.applied();
        }

        @Override
        public void reset() {}
    }

    private RebuildProcess() {}

    public static void main(String[] arguments) throws Exception {
        try (HikariDataSource pool = OwnProcess.pool(arguments, 4);
                Fanout<Connection> fanout = Engines.on(pool, Integer.getInteger("partitions"))
                        .settings(Settings.defaults())
                        .child(Engines.CHILD, child -> child.of(Engines.STREAM).projection(new Nothing()))
                        .build()) {
            fanout.start();
            fanout.rebuilds().start(Engines.CHILD);
            Rebuild end = fanout.rebuilds()
                    .await(Engines.CHILD, Duration.ofMinutes(30), ProgressBar.on(System.out))
                    .orElseThrow();
            System.out.println(end.state() + " applied " + end.applied());
        }
    }
}
