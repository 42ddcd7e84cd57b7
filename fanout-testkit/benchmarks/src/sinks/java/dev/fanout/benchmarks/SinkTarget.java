// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.Projection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.IntFunction;

/**
 * A running store or broker, with its sink and a plain client. Each implementation is in its sink's package, because the
 * test servers are package-private.
 */
public interface SinkTarget {

    String ENTITY_TYPE = "order";
    String EVENT_TYPE = "order.changed";

    /** JSON of 200 bytes, spaced as PostgreSQL returns it. */
    String PAYLOAD = "{\"text\": \"" + "x".repeat(188) + "\"}";

    Duration TIMEOUT = Duration.ofMinutes(2);

    /**
     * The backlog, and how the plain loop reads it.
     *
     * @param payload returns the JSON of the event with a given number
     * @param batchSize the rows that the loop reads and sends at a time
     * @param withEnvelope whether the loop needs each event's id and time
     */
    record Workload(int events, int entities, IntFunction<String> payload, int batchSize, boolean withEnvelope) {}

    /** One event. Its id and time are null if the loop does not read them. */
    record Row(String entityId, long version, String payload, String eventId, Instant occurredAt) {}

    /** The sending half of a plain loop. */
    interface Client {

        /** Returns when the server has acknowledged all rows. */
        void send(List<Row> rows) throws Exception;
    }

    Workload workload();

    /** Creates an empty destination, and a sink with default settings that writes to it. */
    Projection openSink() throws Exception;

    /** Creates an empty destination, and a client that sends the sink's records with the sink's durability. */
    Client openClient() throws Exception;

    /** Returns further clients to compare with, by the name of their figure. */
    default Map<String, Callable<Client>> otherClients() {
        return Map.of();
    }

    /** Closes the open sink or client, checks that its destination holds so many events, and removes them. */
    void verifyAndClear(int events) throws Exception;

    /** Stops the server, so that it takes no CPU time from the next target. */
    void stop() throws Exception;
}
