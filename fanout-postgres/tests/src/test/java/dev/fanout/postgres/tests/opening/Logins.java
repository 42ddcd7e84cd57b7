// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.opening;

import dev.fanout.testkit.TestDatabase;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Data sources for roles that a test has created with the password {@code x}. */
final class Logins {

    private Logins() {}

    static DataSource as(TestDatabase database, String role) {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setUrl(database.jdbcUrl());
        source.setUser(role);
        source.setPassword("x");
        return source;
    }
}
