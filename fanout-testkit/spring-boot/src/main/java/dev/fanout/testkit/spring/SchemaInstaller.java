// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import dev.fanout.postgres.MigrationMode;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.spring.boot.PostgresStoreCustomizer;
import dev.fanout.spring.boot.internal.DataSourceSelection;
import dev.fanout.spring.boot.internal.FanoutProperties;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import org.springframework.context.ConfigurableApplicationContext;

/** Lets an application that only validates fanout's schema install it in the test's empty database. */
record SchemaInstaller(ConfigurableApplicationContext context, TestDatabase database)
        implements PostgresStoreCustomizer {

    @Override
    public void customize(PostgresStore.Builder store) {
        if (context.getBean(FanoutProperties.class).migration() == FanoutProperties.Migration.VALIDATE
                && usesTestDatabase()) {
            store.migration(MigrationMode.MIGRATE);
        }
    }

    /** The application's own {@code DataSource} bean may point to a real database, which a test MUST NOT migrate. */
    private boolean usesTestDatabase() {
        try (Connection connection = DataSourceSelection.select(context).getConnection()) {
            return database.name().equals(connection.getCatalog());
        } catch (SQLException _) {
            return false; // the store reports it when it opens
        }
    }
}
