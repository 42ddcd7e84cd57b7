// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.life;

import java.io.IOException;
import java.io.StringReader;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import org.postgresql.PGConnection;

/**
 * Runs random transactions on one connection, as a role without rights on fanout's schema.
 *
 * <p>A writer owns the rows whose id modulo 4 is its number. Writers therefore change the same documents but never the same
 * rows, and only a trigger can make one fail or wait for another.
 */
final class RandomWriter {

    private static final Pattern PLACEHOLDER = Pattern.compile("\\{(\\w+)}");
    private static final int IMPORTED_ROWS = 30;

    /** Each writer has its own level. Only one is serializable, so the tables themselves cause no serialization failure. */
    private static final List<String> LEVELS = List.of("read committed", "repeatable read", "serializable");

    private static final List<String> STATEMENTS = List.of(
            "insert into product (id, {name}, brand_id) values ({own}, 'new', {brand}) on conflict (id) do update set weight = 2",
            "update product set {name} = 'name {any}' where id = {own}",
            "update product set {name} = 'same' where id = {own}",
            "update product set note = 'note {any}' where id in ({own}, {own}, {own})",
            "update product set brand_id = {brand} where id = {own}",
            "update product set weight = {any} % 5 where id = {own}",
            "update product set weight = weight + 1 where id in ({own}, {own}, {own})",
            "update product set price = {any}.5, condition = enum_last(condition) where id = {own}",
            "update product set views = views + 1 where id % 4 = {writer}",
            "update product set id = {unused} where id = {own}",
            "delete from product where id = {own}",
            "savepoint s; delete from product where id = {own}; rollback to s",
            "insert into brand (id, name) values ({own} % 16, 'brand {any}') on conflict (id) do update set name = excluded.name",
            "delete from brand where id = {own} % 16",
            "insert into review (id, product_id, stars) values ({unused}, {any}, 4)",
            "update review set product_id = {any} where id = {own}",
            "delete from review_current where id = {own}",
            "update stock set amount = {any}, product_id = {any} where id = {own}",
            "merge into stock using (values ({own})) v (id) on stock.id = v.id when matched then delete"
                    + " when not matched then insert (id, product_id, amount) values (v.id, {any}, 1)");

    final Session session;

    private final int number;
    private final Random random;
    private int lastId;

    RandomWriter(Address address, int number, long seed) {
        this.session = new Session(address.as(Address.WRITER));
        this.number = number;
        this.random = new Random(seed);
        this.lastId = 1_000 + number;
    }

    /** Beside a migration the level is READ COMMITTED, because a rewritten table looks empty to an older snapshot. */
    void write(String nameColumn, boolean besideMigration) throws SQLException {
        session.execute("begin isolation level " + LEVELS.get(besideMigration ? 0 : number));
        for (int i = random.nextInt(3); i >= 0; i--) {
            String sql = PLACEHOLDER
                    .matcher(STATEMENTS.get(random.nextInt(STATEMENTS.size())))
                    .replaceAll(match ->
                            match.group(1).equals("name") ? nameColumn : Integer.toString(value(match.group(1))));
            try {
                session.execute(sql);
            } catch (SQLException e) {
                session.close();
                throw new AssertionError("a write failed: " + sql + ": " + e.getMessage(), e);
            }
        }
        session.execute(random.nextInt(6) == 0 ? "rollback" : "commit");
    }

    /** Imports products with COPY, their stock with a JDBC batch, and their reviews with one INSERT. */
    void importProducts() throws SQLException, IOException {
        int before = lastId;
        StringBuilder products = new StringBuilder();
        session.execute("begin");
        try (PreparedStatement stock =
                session.connection().prepareStatement("insert into stock (id, product_id, amount) values (?, ?, 7)")) {
            for (int i = 0; i < IMPORTED_ROWS; i++) {
                int id = unusedId();
                // One brand gets more products than fit into a page.
                products.append(id).append("\t0\n");
                stock.setInt(1, id);
                stock.setInt(2, id);
                stock.addBatch();
            }
            stock.executeBatch();
        }
        session.connection()
                .unwrap(PGConnection.class)
                .getCopyAPI()
                .copyIn("copy product (id, brand_id) from stdin", new StringReader(products.toString()));
        session.execute(
                "insert into review (id, product_id, stars) select i, i, 5 from generate_series(%d, %d, 4) i; commit"
                        .formatted(before + 4, lastId));
    }

    private int value(String placeholder) {
        return switch (placeholder) {
            case "own" -> 4 * random.nextInt(22) + number;
            case "any" -> random.nextInt(random.nextBoolean() ? 8 : 88);
            case "brand" -> random.nextInt(16);
            case "unused" -> unusedId();
            case "writer" -> number;
            default -> throw new IllegalArgumentException(placeholder);
        };
    }

    private int unusedId() {
        lastId += 4;
        return lastId;
    }
}
