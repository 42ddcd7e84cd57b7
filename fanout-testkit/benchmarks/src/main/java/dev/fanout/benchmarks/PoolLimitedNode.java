// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.postgres.PostgresStore;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.sql.Connection;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;

/** Runs a replica whose transactional projection has more threads than its share of a pool of ten connections. */
public final class PoolLimitedNode {

    static final int PARTITIONS = 3;
    static final int CONCURRENCY = 8;
    static final Duration WAIT = Duration.ofMillis(50);

    private PoolLimitedNode() {}

    /**
     * Starts the engine, and answers each line of input with the number of calls that have ended.
     *
     * @param args the database's URL, user and password
     * @throws IOException if the input cannot be read
     */
    public static void main(String[] args) throws IOException {
        LongAdder calls = new LongAdder();
        try (HikariDataSource pool = Connections.ofSize(new Address(args[0], args[1], args[2]), 10);
                Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(pool)).stream(
                                "things",
                                stream -> stream.entities(Way.ENTITY_TYPE).partitions(PARTITIONS))
                        .child(
                                "waiting",
                                child -> child.of("things")
                                        .concurrency(CONCURRENCY)
                                        .transactional((event, tx) -> {
                                            Bench.pause(WAIT);
                                            calls.increment();
                                            return Outcome.applied();
                                        }))
                        .build()) {
            fanout.start();
            System.out.println("started");
            BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
            while (input.readLine() != null) {
                System.out.println("calls " + calls.sum());
            }
        }
    }
}
