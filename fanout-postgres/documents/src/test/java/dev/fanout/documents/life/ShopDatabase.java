// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.life;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.DatabaseTemplate;
import dev.fanout.testkit.EmbeddedPostgres;
import java.io.IOException;
import java.io.InputStream;
import java.sql.SQLException;
import java.util.Set;

/** The application's database, with the sessions of its administrator and its migration tool. */
final class ShopDatabase implements AutoCloseable {

    /** The writers' long deadlock timeout makes the migration the victim of a deadlock with one of them. */
    private static final String ROLES = """
            create role shop_owner login in role shop_runner;
            create role shop_node login in role shop_runner;
            create role shop_writer login;
            alter role shop_writer set lock_timeout = '60s';
            alter role shop_writer set deadlock_timeout = '90s';
            grant create on schema public to shop_owner;
            """;

    private static final Set<String> LOCK_CONFLICTS = Set.of("55P03", "40P01");

    final Address address;

    /** Bypasses row-level security, so it reads what the store should hold. */
    final Session admin;

    final Session maintenance;

    private final Session owner;
    private final History history;

    ShopDatabase(EmbeddedPostgres server, String name, History history) {
        this.address = new Address(server.port(), name);
        this.admin = new Session(address.as(Address.SUPERUSER));
        this.maintenance = new Session(address.maintenance());
        this.owner = new Session(address.as(Address.OWNER));
        this.history = history;
    }

    static DatabaseTemplate template(EmbeddedPostgres server) throws IOException {
        String tables;
        try (InputStream file = ShopDatabase.class.getResourceAsStream("shop.sql")) {
            tables = new String(file.readAllBytes(), UTF_8);
        }
        return server.template(dataSource -> {
            try (Session session = new Session(dataSource)) {
                int version = session.connection().getMetaData().getDatabaseMajorVersion();
                session.execute(PostgresStore.script("fanout", "shop"));
                session.execute(ROLES);
                session.execute("set role shop_owner;" + tables.replace("${stored}", version < 18 ? "stored" : ""));
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        });
    }

    void migrate(String sql) {
        history.add("  " + sql.strip().replaceAll("\\s+", " "));
        runAsOwner(sql);
    }

    void installTriggers(Release release) {
        history.add("  run the trigger SQL of " + release);
        runAsOwner(release.documents().triggerSql(address.as(Address.OWNER)));
    }

    /** Runs one transaction, and repeats it after a lock conflict, as a tool for online migrations does. */
    private void runAsOwner(String sql) {
        Oracle.await("the locks of a migration").until(() -> {
            try {
                owner.execute("begin; set local lock_timeout = '500ms';" + sql + "\n; commit");
                return true;
            } catch (SQLException e) {
                owner.execute("rollback");
                if (!LOCK_CONFLICTS.contains(e.getSQLState())) {
                    throw e;
                }
                return false;
            }
        });
    }

    void disconnect() throws SQLException {
        admin.close();
        owner.close();
    }

    @Override
    public void close() throws SQLException {
        disconnect();
        maintenance.close();
    }
}
