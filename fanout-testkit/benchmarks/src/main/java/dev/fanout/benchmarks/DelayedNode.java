// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.ChildSpec;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.postgres.PostgresStore;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.sql.Connection;
import java.time.Duration;

/** Runs an engine with one delayed child in a process of its own, so that its heap can be measured. */
public final class DelayedNode {

    static final String CHILD = "later";

    private DelayedNode() {}

    /**
     * Starts the engine, and answers each line of input with the bytes of heap in use after a collection.
     *
     * @param args the database's URL, user and password
     * @throws IOException if the input cannot be read
     */
    public static void main(String[] args) throws IOException {
        try (HikariDataSource pool = Connections.pool(new Address(args[0], args[1], args[2]));
                Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(pool)).stream(
                                "things", stream -> stream.entities(Way.ENTITY_TYPE))
                        .child(CHILD, child -> delayed(child.of("things")))
                        .build()) {
            fanout.start();
            System.out.println("started");
            BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
            while (input.readLine() != null) {
                System.gc();
                System.out.println("heap "
                        + ManagementFactory.getMemoryPoolMXBeans().stream()
                                .filter(space -> space.getCollectionUsage() != null)
                                .mapToLong(space -> space.getCollectionUsage().getUsed())
                                .sum());
            }
        }
    }

    static ChildSpec<Connection> delayed(ChildSpec<Connection> child) {
        return child.delay(Duration.ofHours(1)).projection(event -> Outcome.applied());
    }
}
