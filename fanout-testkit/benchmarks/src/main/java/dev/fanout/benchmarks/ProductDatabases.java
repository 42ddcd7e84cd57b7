// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.testkit.DatabaseTemplate;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.Map;
import javax.sql.DataSource;

/** Creates databases with the product tables. Each size is filled once, and then copied from a template. */
final class ProductDatabases implements AutoCloseable {

    /** The products of the second brand, which receive the single-row changes. */
    static final int SINGLES = 1_000;

    private final PostgresServer server;
    private final Map<Integer, DatabaseTemplate> templates = new HashMap<>();

    ProductDatabases(PostgresServer server) {
        this.server = server;
    }

    /** Returns a database without fanout's schema, in which the first brand has all products. */
    TestDatabase copy(int products) {
        TestDatabase database = templates
                .computeIfAbsent(products, size -> server.template(source -> fill(source, size)))
                .newDatabase();
        database.execute(Sql.named("checkpoint"));
        return database;
    }

    /** Like {@link #copy}, for a size that is needed only once. */
    TestDatabase create(int products) {
        TestDatabase database = server.createDatabase();
        fill(database.dataSource(), products);
        database.execute(Sql.named("checkpoint"));
        return database;
    }

    /** Like {@link #copy}, but adds the second brand and fills the table without triggers. */
    TestDatabase withSingles(int firstBrand) {
        TestDatabase database = copy(firstBrand);
        database.execute(Sql.named("documents-insert-brand"), 2, firstBrand + 1, firstBrand + SINGLES);
        database.execute(Sql.named("documents-copy-products"));
        database.execute(Sql.named("vacuum-analyze"));
        return database;
    }

    private static void fill(DataSource source, int products) {
        try (Connection connection = source.getConnection();
                Statement statement = connection.createStatement();
                PreparedStatement insert = connection.prepareStatement(Sql.named("documents-insert-brand"))) {
            statement.execute(Sql.named("documents-create-tables"));
            statement.execute(Sql.named("documents-skip-foreign-keys"));
            insert.setInt(1, 1);
            insert.setInt(2, 1);
            insert.setInt(3, products);
            insert.execute();
            statement.execute(Sql.named("vacuum-analyze"));
        } catch (SQLException e) {
            throw new IllegalStateException("cannot insert " + products + " products", e);
        }
    }

    @Override
    public void close() {
        templates.values().forEach(DatabaseTemplate::close);
    }
}
