// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.life;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Settings;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.postgres.MigrationMode;
import dev.fanout.postgres.PostgresStore;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

/** A started engine. It installs the triggers itself if its role owns the tables. */
final class ShopNode implements AutoCloseable {

    /** The lease is also the network timeout of the oracle's reads, so it must outlast a busy server's slowest answer. */
    private static final Settings SETTINGS =
            Settings.defaults().heartbeatInterval(Duration.ofMillis(1_500)).leaseLength(Duration.ofSeconds(20));

    final Fanout<Connection> fanout;
    final DocumentStream documents;

    private final HikariDataSource pool = new HikariDataSource();
    private final SearchIndex index;

    ShopNode(Address address, String role, Release release) throws SQLException {
        pool.setDataSource(address.as(role));
        pool.setMaximumPoolSize(5);
        pool.setMinimumIdle(0);
        index = new SearchIndex(address);
        FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.builder(pool)
                        .migration(MigrationMode.VALIDATE)
                        .build())
                .settings(SETTINGS);
        Documents definition = release.documents();
        documents = (role.equals(Address.OWNER) ? definition.installTriggers() : definition).declare(builder);
        fanout = builder.child(
                        SearchIndex.CHILD,
                        child -> child.of("product").selfGated(index).latestOnly())
                .build();
        try {
            documents.open(fanout);
            fanout.start();
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Discards the pooled connections after the server has ended them, so that the oracle gets a live one. */
    void reconnect() {
        pool.getHikariPoolMXBean().softEvictConnections();
    }

    /** Runs the release that each input line names until the next line, which saves starting a JVM for each deploy. */
    public static void main(String[] arguments) throws Exception {
        Address address = new Address(Integer.parseInt(arguments[0]), arguments[1]);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        String line = input.readLine();
        while (line != null) {
            String[] words = line.split(" ", -1);
            Release release = new Release(Release.Variant.valueOf(words[0]), words[1], words[2].equals("short"));
            try (ShopNode node = new ShopNode(address, arguments[2], release)) {
                System.out.println("running " + node.documents);
                line = input.readLine();
            }
        }
    }

    @Override
    public void close() throws SQLException {
        fanout.close();
        pool.close();
        index.close();
    }
}
