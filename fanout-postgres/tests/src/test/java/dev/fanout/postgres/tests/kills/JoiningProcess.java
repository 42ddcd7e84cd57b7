// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kills;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.StreamSpec;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.OwnProcess;
import dev.fanout.postgres.tests.kit.RevenueTable;
import dev.fanout.postgres.tests.kit.Sales;
import java.io.IOException;
import java.sql.Connection;
import java.util.List;
import java.util.function.BiConsumer;
import javax.sql.DataSource;

/** A node with two children that join entities. On request, it blocks inside a delivery until the test kills it. */
final class JoiningProcess {

    static final String LIVE = "live";
    static final String BACKLOG = "backlog";

    private JoiningProcess() {}

    /** Takes the database's URL and user, the partitions, and the child, replay flag and number of the call that blocks. */
    public static void main(String[] arguments) throws IOException {
        Runnable countAndBlock = OwnProcess.stillFrom(Integer.parseInt(arguments[5]));
        BiConsumer<String, Event> afterWrite = (child, event) -> {
            if (child.equals(arguments[3]) && event.replayed() == Boolean.parseBoolean(arguments[4])) {
                countAndBlock.run();
            }
        };
        OwnProcess.run(arguments, 8, pool -> engine(pool, Integer.parseInt(arguments[2]), afterWrite));
    }

    /** Uses small pages, so that a node commits several before it is killed. */
    static Fanout<Connection> engine(DataSource pool, int partitions, BiConsumer<String, Event> afterWrite) {
        FanoutBuilder<Connection> builder =
                Fanout.builder(PostgresStore.of(pool)).settings(Engines.BRISK.slabRecords(16));
        builder.stream(
                Sales.STREAM,
                stream -> Sales.entities(stream)
                        .partitions(partitions)
                        .partitioner(partitions == 1 ? StreamSpec.Partitioner.ENTITY : StreamSpec.Partitioner.TENANT));
        for (String name : List.of(LIVE, BACKLOG)) {
            RevenueTable table = new RevenueTable(pool, name, event -> afterWrite.accept(name, event));
            builder.child(
                    name, child -> child.of(Sales.STREAM).transactional(table).fromBeginning());
        }
        return builder.build();
    }
}
