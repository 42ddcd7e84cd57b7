// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.benchmarks.Ways.Address;

/** The same pool for every way, so that none has a lighter connection than another. */
final class Connections {

    private static final int MOST = 48;

    private Connections() {}

    static HikariDataSource pool(Address address) {
        return pool(address, 1);
    }

    /** Allows two more connections for each further consumer: one to read and one to acknowledge. */
    static HikariDataSource pool(Address address, int consumers) {
        return ofSize(address, MOST + 2 * (consumers - 1));
    }

    static HikariDataSource ofSize(Address address, int size) {
        HikariConfig config = new HikariConfig();
        config.setJdbcUrl(address.url());
        config.setUsername(address.user());
        config.setPassword(address.password());
        config.setMaximumPoolSize(size);
        config.setMinimumIdle(0);
        return new HikariDataSource(config);
    }
}
