// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.life;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Copies the application's database into a second one, and later puts that in its place. */
final class Backup {

    private final ShopDatabase database;
    private final String name;
    private final String copy;
    private final Path programs;

    Backup(ShopDatabase database) throws SQLException {
        this.database = database;
        this.name = database.address.database();
        this.copy = name + "_backup";
        int version = database.maintenance.connection().getMetaData().getDatabaseMajorVersion();
        this.programs = Path.of("/usr/lib/postgresql/" + version + "/bin");
    }

    /** The embedded server has no pg_dump, so a dump needs an installed one of the same version. */
    boolean canDump() {
        return Files.isExecutable(programs.resolve("pg_dump"));
    }

    void dump() throws Exception {
        Path file = Files.createTempFile("shop", ".dump");
        try {
            run("pg_dump", "--format=custom", "--file=" + file, name);
            database.maintenance.execute("create database " + copy);
            run("pg_restore", "--single-transaction", "--dbname=" + copy, file.toString());
        } finally {
            Files.delete(file);
        }
    }

    /** Ends all connections, because PostgreSQL copies only a database that has none. */
    void copyAsTemplate() throws SQLException {
        disconnectAll();
        database.maintenance.execute("create database " + copy + " template " + name);
        database.maintenance.execute("alter database " + name + " allow_connections true");
    }

    void restore() throws SQLException {
        disconnectAll();
        database.maintenance.execute("drop database " + name + " with (force)");
        database.maintenance.execute("alter database " + copy + " rename to " + name);
    }

    private void disconnectAll() throws SQLException {
        database.disconnect();
        database.maintenance.execute("alter database " + name + " allow_connections false");
        // A session that is still starting holds a lock on the database, but is not yet listed as active.
        String terminate = """
                select pid, pg_terminate_backend(pid)
                  from (select pid from pg_locks join pg_database d on d.oid = objid where datname = '%1$s'
                        union select pid from pg_stat_activity where datname = '%1$s') sessions
                """.formatted(name);
        Oracle.await("the end of all sessions")
                .until(() -> database.maintenance.pairs(terminate).isEmpty());
    }

    private void run(String program, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                programs.resolve(program).toString(),
                "--host=127.0.0.1",
                "--port=" + database.address.port(),
                "--username=" + Address.SUPERUSER));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor())
                .as("the exit code of %s: %s", program, output)
                .isZero();
    }
}
