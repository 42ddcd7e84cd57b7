// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.torture;

import dev.fanout.postgres.tests.torture.Holds.Point;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.TcpProxy;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.time.Duration;

/** A process of a run as the test sees it, with the network between it and the server. */
final class Node implements AutoCloseable {

    static final Duration LIMIT = Duration.ofSeconds(90);

    private final String name;
    private final TestDatabase database;
    private final TcpProxy network;
    private final ChildJvm process;

    private Node(String name, TestDatabase database, TcpProxy network, ChildJvm process) {
        this.name = name;
        this.database = database;
        this.network = network;
        this.process = process;
    }

    static Node start(String name, TestDatabase database, Path directory, long seed) {
        TcpProxy network = TcpProxy.inFrontOf(database.jdbcUrl());
        ChildJvm process = ChildJvm.running(NodeProcess.class)
                .options("-Xmx96m", "-XX:+UseSerialGC")
                .property("org.slf4j.simpleLogger.defaultLogLevel", "warn")
                .arguments(directory.toString(), name, network.jdbcUrl(), database.user(), Long.toString(seed))
                .start();
        return new Node(name, database, network, process);
    }

    String name() {
        return name;
    }

    ChildJvm process() {
        return process;
    }

    TcpProxy network() {
        return network;
    }

    /** Waits until one of its attempts stands still; answers its number. */
    long awaitInFlight(Point point, int nth) {
        process.send("hold " + point + " " + nth);
        return Long.parseLong(process.awaitLine("in flight (\\d+)", LIMIT).group(1));
    }

    void go() {
        process.send("go");
    }

    /** How many leases it holds, as the database says. */
    long leases() {
        return database.number(
                "select count(*) from fanout.lease l join fanout.node n on n.id = l.node where n.name = ?", name);
    }

    /** How many partitions of projections it owns, as the database says. */
    long deliveries() {
        return database.number(
                "select count(*) from fanout.lease l join fanout.node n on n.id = l.node join fanout.attachment a"
                        + " on a.kind <> 'STREAM' and l.resource like 'child/' || a.child || '/%' where n.name = ?",
                name);
    }

    void quiet() {
        process.send("quiet");
        process.awaitLine("^quiet", LIMIT);
    }

    void stop() {
        process.send("stop");
    }

    void awaitStopped() {
        process.awaitLine("closed in time: true", LIMIT);
        process.awaitExit(LIMIT);
    }

    @Override
    public void close() {
        process.close();
        network.close();
    }
}
