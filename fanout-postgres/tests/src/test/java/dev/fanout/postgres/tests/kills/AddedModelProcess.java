// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kills;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.OwnProcess;
import dev.fanout.postgres.tests.kit.RevenueTable;
import dev.fanout.postgres.tests.kit.Sales;
import java.io.IOException;
import java.sql.Connection;
import java.util.function.Consumer;
import javax.sql.DataSource;

/** A node of the release that adds a read model. It blocks inside a delivery to that model until the test kills it. */
final class AddedModelProcess {

    static final String FIRST = "first";
    static final String ADDED = "added";

    private AddedModelProcess() {}

    /** Takes the database's URL and user, and the replay flag and number of the call that blocks. */
    public static void main(String[] arguments) throws IOException {
        Runnable countAndBlock = OwnProcess.stillFrom(Integer.parseInt(arguments[3]));
        Consumer<Event> afterWrite = event -> {
            if (event.replayed() == Boolean.parseBoolean(arguments[2])) {
                countAndBlock.run();
            }
        };
        OwnProcess.run(arguments, 8, pool -> newRelease(pool, afterWrite));
    }

    /** Has a model from the start, on a stream of all types. Buyers also go to the stream of products. */
    static FanoutBuilder<Connection> oldRelease(DataSource pool) {
        return Fanout.builder(PostgresStore.of(pool)).settings(Engines.BRISK.slabRecords(16)).stream(
                        Sales.STREAM, Sales::entities)
                .stream("buyers", stream -> stream.entities("buyer").partitions(2))
                .stream("products", stream -> stream.entities("product", "buyer"))
                .stream("documents", stream -> stream.entities("invoice", "purchase", "line"))
                .child(
                        FIRST,
                        child -> child.of(Sales.STREAM).transactional(new RevenueTable(pool, FIRST, event -> {})));
    }

    static Fanout<Connection> newRelease(DataSource pool, Consumer<Event> afterWrite) {
        return oldRelease(pool).stream("joined", stream -> stream.including("buyers", "products", "documents"))
                .child(
                        ADDED,
                        child -> child.of("joined")
                                .fromHistory()
                                .strictOrder()
                                .transactional(new RevenueTable(pool, ADDED, afterWrite)))
                .build();
    }
}
