// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.combination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.handler.CallGrouping;
import java.sql.Connection;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Makes handlers that take lists, as the Spring starter does. A list fails as a whole, and its handler has no generations. */
final class ListHandlers {

    static final String PLAIN = "plain-lists";
    static final String TRANSACTIONAL = "transactional-lists";

    private static final int DEFAULT_MAX_BATCH = 100;
    private static final List<Integer> MAX_BATCHES = List.of(2, 5, 20, DEFAULT_MAX_BATCH);

    final int maxBatch;

    private final Queue<List<Event>> calls = new ConcurrentLinkedQueue<>();

    private ListHandlers(int maxBatch) {
        this.maxBatch = maxBatch;
    }

    /** Consecutive seeds take the bounds in turn. */
    static ListHandlers drawn(long seed) {
        return new ListHandlers(MAX_BATCHES.get(Math.floorMod(seed, MAX_BATCHES.size())));
    }

    Projection plain(Projection target) {
        return new Plain(target);
    }

    TransactionalProjection<Connection> transactional(TransactionalProjection<Connection> target) {
        return new Transactional(target);
    }

    /** Checks that the engine has formed lists, each within its bound and with either replays or new events. */
    void assertWellFormed() {
        assertThat(calls).anyMatch(list -> list.size() > 1).allSatisfy(list -> {
            assertThat(list).hasSizeLessThanOrEqualTo(maxBatch);
            assertThat(list.stream().map(Event::replayed).distinct()).hasSize(1);
        });
    }

    private List<Outcome> call(List<Event> list, Callable<List<Outcome>> target) throws Exception {
        calls.add(List.copyOf(list));
        List<Outcome> outcomes = target.call();
        if (list.size() > 1 && !outcomes.stream().allMatch(Outcome::acknowledged)) {
            throw new IllegalStateException("the list has a poison event");
        }
        return outcomes;
    }

    private abstract class Grouping implements CallGrouping {
        @Override
        public boolean mayJoin(Event first, int size, Event next) {
            return size < maxBatch;
        }

        @Override
        public int eventsPerTransaction() {
            return maxBatch < DEFAULT_MAX_BATCH ? maxBatch : Integer.MAX_VALUE;
        }
    }

    private final class Plain extends Grouping implements Projection {
        private final Projection target;

        Plain(Projection target) {
            this.target = target;
        }

        @Override
        public Outcome apply(Event event) throws Exception {
            return target.apply(event);
        }

        @Override
        public List<Outcome> apply(List<Event> list) throws Exception {
            return call(list, () -> target.apply(list));
        }

        @Override
        public void reset() throws Exception {
            target.reset();
        }
    }

    private final class Transactional extends Grouping implements TransactionalProjection<Connection> {
        private final TransactionalProjection<Connection> target;

        Transactional(TransactionalProjection<Connection> target) {
            this.target = target;
        }

        @Override
        public Outcome apply(Event event, Connection tx) throws Exception {
            return target.apply(event, tx);
        }

        @Override
        public List<Outcome> apply(List<Event> list, Connection tx) throws Exception {
            return call(list, () -> target.apply(list, tx));
        }

        @Override
        public void reset(Connection tx) throws Exception {
            target.reset(tx);
        }
    }
}
