// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.opening;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.postgres.PostgresStore;
import java.sql.Connection;
import java.util.concurrent.CountDownLatch;

/** A first application, which names nothing but fanout's API: delivers one event and exits. */
public final class PackagedApplication {

    private PackagedApplication() {}

    /** Takes the JDBC URL, the user and the password. */
    public static void main(String[] arguments) throws Exception {
        deliverOne(PostgresStore.connect(arguments[0], arguments[1], arguments[2]));
    }

    static void deliverOne(PostgresStore store) throws Exception {
        CountDownLatch delivered = new CountDownLatch(1);
        try (Fanout<Connection> fanout = Fanout.builder(store).stream("assets", stream -> stream.entities("asset"))
                .child(
                        "search",
                        child -> child.of("assets")
                                .projection(event -> {
                                    delivered.countDown();
                                    return Outcome.applied();
                                })
                                .fromBeginning())
                .build()) {
            fanout.start();
            fanout.inTransaction(tx -> fanout.append(tx, Append.to("asset", "a").eventJson("asset.renamed", "{}")));
            delivered.await();
        }
    }
}
