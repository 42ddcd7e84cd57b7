// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.Outbox.Placed;
import dev.fanout.internal.store.Outbox.Publication;
import dev.fanout.internal.store.Outbox.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;

/** From the outbox to the log, and what reads it and removes from it. */
final class Publications {

    private Publications() {}

    /** What of a lease is used. */
    enum Held {
        NEWEST,
        EARLIER,
        /** The newest token, in the name of another node. */
        ANOTHERS;

        Lease of(String resource, Book book) {
            Lease lease = book.lease(resource, this != EARLIER);
            return this == ANOTHERS ? new Lease(resource, lease.node() + 1, lease.token()) : lease;
        }
    }

    /** How a relay looks; {@code tooHigh} is by how much it remembers tails that the log never had. */
    record Look(
            int lane,
            Held held,
            boolean full,
            boolean fromStart,
            boolean expected,
            int limit,
            long bytes,
            boolean withEvents,
            int tooHigh,
            boolean announce)
            implements Operation {

        static Look everything(int lane) {
            return new Look(lane, Held.NEWEST, true, true, true, 1_000, 100_000, true, 0, false);
        }

        @Override
        public <T> String on(Side<T> side) throws Exception {
            Frontier frontier = fromStart ? Frontier.START : side.relay.frontier(lane);
            Publication publication = side.store
                    .outbox()
                    .publish(new Request(
                            held.of("lane/" + lane, side.book),
                            lane,
                            frontier,
                            full,
                            expected,
                            limit,
                            bytes,
                            withEvents,
                            side.relay.tails(tooHigh),
                            announce));
            side.relay.placed(lane, publication.placed());
            return placed(publication.placed(), side.book) + horizon(publication, side);
        }

        private static String placed(List<Placed> placed, Book book) {
            StringBuilder words = new StringBuilder();
            long before = 0;
            for (Placed row : placed) {
                words.append("\n    ")
                        .append(book.partition(row.at()))
                        .append('@')
                        .append(row.position());
                words.append(row.id() > before ? "" : " out of order");
                words.append(Words.records(row.record().stream().toList(), book));
                before = row.id();
            }
            return words.toString();
        }

        /** All who have written are seen to run, and have lower numbers than the next. */
        private static String horizon(Publication publication, Side<?> side) {
            return side.slots.stream()
                    .flatMapToLong(slot -> slot.id.stream())
                    .mapToObj(id -> (id >= publication.running() ? "\n    runs" : "\n    has ended")
                            + (publication.placed().isEmpty() || id < publication.next() ? "" : ", beyond the next"))
                    .collect(Collectors.joining());
        }
    }

    /** Stores a frontier by itself. */
    record Keep(int lane, Held held, int tooHigh) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            Lease lease = held.of("lane/" + lane, side.book);
            side.store.outbox().keep(lease, lane, side.relay.frontier(lane), side.relay.tails(tooHigh));
            return "kept";
        }
    }

    /** Reads a stored frontier: whether it is one that was given, and its mark by what came after it. */
    record ReadFrontier(int lane) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            Frontier stored = side.store.outbox().frontier(lane);
            return stored.equals(Frontier.START) ? "the start" : "below " + side.relay.isBelow(lane, stored.mark());
        }
    }

    /** Counts the outbox. */
    record Waiting(int lane) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            return side.store.outbox().waiting(lane) + " wait";
        }
    }

    /** Reads a partition. */
    record Read(String stream, int partition, long from, int limit, long bytes, boolean delayed) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            Log.Batch slab = side.store
                    .log()
                    .read(
                            side.book.partition(stream, partition),
                            from,
                            limit,
                            bytes,
                            delayed ? World.DELAY : Duration.ZERO);
            return Words.records(slab.records(), side.book)
                    + slab.dueIn()
                            .map(time -> "\n    more in " + Words.roughly(time))
                            .orElse("");
        }
    }

    /** Reads a tenant's events by their numbers. */
    record ReadTenant(String tenant, long after, int limit, long bytes) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            return side.store.log().readTenant(side.book.number("audit"), tenant, after, limit, bytes).stream()
                    .map(event -> "\n    " + Words.event(event) + " " + event.gateVersion())
                    .collect(Collectors.joining());
        }
    }

    /** Reads history. */
    record ReadEvent(EntityRef entity, long version) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            return side.store.log().event(entity, version).map(Words::event).toString();
        }
    }

    /** Time passes for the records of a partition below a position: 40 minutes. */
    record Age(String stream, int partition, long to) implements Operation {

        @Override
        public <T> String on(Side<T> side) throws Exception {
            side.host.age(side.book.partition(stream, partition), to, Duration.ofMinutes(40));
            return "aged";
        }
    }

    /** Removes records that are older than half an hour, or none, or all but the last. */
    record Retain(String stream, int partition, Held held, int limit, Duration age) implements Operation {

        @Override
        public <T> String on(Side<T> side) {
            Instant before = side.store.retention().now().minus(age);
            return side.store
                    .retention()
                    .remove(held.of("retention", side.book), side.book.partition(stream, partition), 0, before, limit)
                    .toString();
        }
    }
}
