// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.jdksearch;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

/** A process that counts bookmarks, and hangs inside a delivery's transaction until the demo kills it. */
final class SecondNode {

    static final int HANGS_AT = 600;

    private SecondNode() {}

    /** Takes the JDBC URL, the user and the password. */
    static void main(String[] args) throws InterruptedException {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(args[0]);
        pool.setUsername(args[1]);
        pool.setPassword(args[2]);
        // A short lease lets the other node take over sooner.
        Settings settings =
                Settings.defaults().heartbeatInterval(Duration.ofMillis(400)).leaseLength(Duration.ofSeconds(2));
        try (Fanout<Connection> fanout = Bookmarks.engine(pool, SecondNode::countOrHang)
                .settings(settings)
                .build()) {
            fanout.start();
            Thread.currentThread().join();
        }
    }

    private static Outcome countOrHang(Event event, Connection tx) throws SQLException, InterruptedException {
        Outcome outcome = Bookmarks.count(event, tx);
        if (event.version() == HANGS_AT) {
            System.out.println("ready to be killed");
            Thread.currentThread().join();
        }
        return outcome;
    }
}
