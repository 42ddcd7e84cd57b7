// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.testkit.TestDatabase;
import java.sql.SQLException;
import java.util.Map;
import java.util.stream.IntStream;

/** A queue of the library's in a database of its own, with the consumers that work it off. */
final class Lines implements AutoCloseable {

    private static final String NAME = "lines";

    private final int instances;
    private final TestDatabase database;
    private final Family family;
    private final Crew crew;
    private long events;

    private Lines(Bench bench, int inFlight) throws SQLException {
        this.instances = bench.form().queues().instances();
        this.database = bench.migratedDatabase();
        this.family = Family.start(database, Map.of(NAME, child -> child.queue()));
        Queue queue = family.fanout().queue(NAME);
        queue.register(IntStream.range(0, instances)
                .mapToObj(i -> InstanceSpec.of("instance-" + i).inFlight(inFlight))
                .toList());
        this.crew = Crew.hire(() -> new ClaimLoop(queue));
    }

    /** Of instances that may have so many items in flight; its consumers have worked off a first backlog. */
    static Lines warm(Bench bench, int inFlight) throws SQLException {
        Lines lines = new Lines(bench, inFlight);
        lines.rate(bench.form().queues().few());
        return lines;
    }

    /** Puts so many more items into the lines. */
    void fill(int items) throws SQLException {
        events += items / instances;
        family.fill(items / instances);
        Bench.await(items + " items in their lines", () -> family.delivered() >= events);
        QueueFigure.settle(database);
    }

    /** Puts so many more items into the lines; returns how many a second the consumers do of as many. */
    double rate(int items) throws SQLException {
        fill(items);
        return work(items);
    }

    double work(int items) {
        return crew.rate(items);
    }

    TestDatabase database() {
        return database;
    }

    @Override
    public void close() throws SQLException {
        crew.close();
        family.close();
        database.close();
    }
}
