// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A new database for an {@link InsertWorkload}. A remote one is reached through a proxy that adds 1 ms to a round trip. */
final class DistantDatabase implements AutoCloseable {

    private static final Duration ONE_WAY = Duration.ofNanos(500_000);

    private final TestDatabase database;
    private final TcpProxy proxy;
    private final boolean remote;

    DistantDatabase(Bench bench, boolean remote) {
        this.remote = remote;
        this.database = bench.server().createDatabase();
        this.proxy = TcpProxy.inFrontOf(database.jdbcUrl());
        database.execute(Sql.named("transactions-create-tables"));
        proxy.delay(ONE_WAY);
    }

    /** Returns the JDBC URL, with the credentials. */
    String url() {
        String url = remote ? proxy.jdbcUrl() : database.jdbcUrl();
        return url + (url.contains("?") ? "&" : "?") + "user=" + database.user() + "&password="
                + URLEncoder.encode(database.password(), StandardCharsets.UTF_8);
    }

    InsertWorkload workload() {
        return new InsertWorkload(url(), proxy::roundTrips);
    }

    /** Returns the median duration of an empty query, which includes the proxy's own overhead. */
    double roundTripMillis() throws SQLException {
        List<Double> millis = new ArrayList<>();
        try (Connection connection = DriverManager.getConnection(url())) {
            for (long begun = System.nanoTime();
                    millis.size() < 200 && connection.isValid(0);
                    begun = System.nanoTime()) {
                millis.add((System.nanoTime() - begun) / 1e6);
            }
        }
        return Statistics.median(millis);
    }

    @Override
    public void close() {
        proxy.close();
        database.close();
    }
}
