// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import java.util.function.Consumer;
import javax.sql.DataSource;

/**
 * A migrated database from which test databases are cloned. Cloning takes tens of milliseconds, about a tenth of the
 * time of a migration.
 *
 * <p>Created by {@link PostgresServer#template}. Thread-safe.
 */
public final class DatabaseTemplate implements AutoCloseable {

    private final PostgresServer server;
    private final String name;

    private DatabaseTemplate(PostgresServer server, String name) {
        this.server = server;
        this.name = name;
    }

    static DatabaseTemplate of(PostgresServer server, Consumer<? super DataSource> migration) {
        TestDatabase database = server.createDatabase();
        try {
            migration.accept(database.dataSource());
            Databases.seal(server, database.name());
            database.terminateBackends();
        } catch (RuntimeException e) {
            database.close();
            throw e;
        }
        return new DatabaseTemplate(server, database.name());
    }

    /**
     * Clones the template.
     *
     * @return a new database, which {@link TestDatabase#close()} drops
     */
    public TestDatabase newDatabase() {
        return Databases.cloneOf(server, name);
    }

    /** Drops the template. Its clones are not affected. */
    @Override
    public void close() {
        Databases.drop(server, name);
    }
}
