// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.life;

import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Locates a database on the embedded server, which needs no passwords. */
record Address(int port, String database) {

    static final String SUPERUSER = "postgres";
    static final String OWNER = "shop_owner";
    static final String NODE = "shop_node";
    static final String WRITER = "shop_writer";

    DataSource as(String role) {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setUrl("jdbc:postgresql://127.0.0.1:" + port + "/" + database + "?sslmode=disable");
        source.setUser(role);
        return source;
    }

    /** Connects to the server's own database, which a restore leaves alone. */
    DataSource maintenance() {
        return new Address(port, "postgres").as(SUPERUSER);
    }
}
