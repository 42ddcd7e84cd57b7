// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.doctor;

import java.sql.SQLException;

/**
 * What all checks need to know. The names are quoted for SQL where necessary.
 *
 * @param readOnly whether transactions are read-only by default
 * @param role the role that statements run as
 * @param login the role that logged in, whose settings apply
 * @param installed whether the schema holds a store of any version
 * @param managedStorage whether the server is Aurora or Neon, whose storage provides durability and recovery
 */
record Server(
        boolean standby,
        boolean readOnly,
        String role,
        String login,
        String database,
        boolean installed,
        boolean managedStorage) {

    static Server read(Database database) throws SQLException {
        return database.query(
                        "doctor/describe-server",
                        row -> new Server(
                                row.getBoolean("standby"),
                                row.getBoolean("read_only"),
                                row.getString("role"),
                                row.getString("login"),
                                row.getString("database"),
                                row.getBoolean("installed"),
                                row.getBoolean("managed_storage")))
                .getFirst();
    }
}
