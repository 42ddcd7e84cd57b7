// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.repartition;

import static dev.fanout.postgres.tests.kit.Engines.STREAM;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.OwnProcess;
import java.io.IOException;
import java.sql.Connection;

/** A node with a transactional projection, an external one, a queue and a child stream, in a process of its own. */
final class NodeProcess {

    private NodeProcess() {}

    public static void main(String[] arguments) throws IOException {
        OwnProcess.run(arguments, 20, NodeProcess::engine);
    }

    static Fanout<Connection> engine(HikariDataSource pool) {
        return Engines.on(pool, 2).stream("copy", stream -> stream.partitions(2))
                .child("table", child -> child.of(STREAM).transactional(new Deliveries("table")))
                .child("external", child -> child.of(STREAM).projection(new Deliveries("external").external(pool)))
                .child("jobs", child -> child.of(STREAM).queue())
                .child("forward", child -> child.of(STREAM).stream("copy"))
                .child("below", child -> child.of("copy").transactional(new Deliveries("below")))
                .build();
    }
}
