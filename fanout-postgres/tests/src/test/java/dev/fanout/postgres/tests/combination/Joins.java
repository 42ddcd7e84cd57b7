// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.combination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.EventType;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.StreamSpec;
import dev.fanout.postgres.tests.kit.RevenueTable;
import dev.fanout.postgres.tests.kit.Sales;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;

/**
 * Four children that join entities, on a stream that is partitioned by tenant. Two have a strict order and fail some
 * events twice, live and again in a replay; one of them takes lists. Another meets a missing table at some events, and the fourth
 * declares its join. The second release adds a
 * fifth child from the history of a stream that includes theirs. Each later release gives it a type without events, which
 * must not be reported.
 */
final class Joins {

    private static final String JOINED = "joined";
    private static final String STRICT = "strict";
    private static final String ADDED = "added";

    static final String TYPED = "typed";
    static final List<String> WITH_GENERATIONS = List.of(JOINED, STRICT);
    static final List<String> CHILDREN = List.of(JOINED, STRICT, TYPED, ListHandlers.TRANSACTIONAL);

    private final List<Sales> tenants = List.of(new Sales("cato"), new Sales("dune"));
    private final Map<String, Integer> attempts = new ConcurrentHashMap<>();
    private final AtomicInteger outages = new AtomicInteger();

    void declare(
            FanoutBuilder<Connection> builder, DataSource dataSource, int partitions, int release, ListHandlers lists) {
        builder.stream(
                Sales.STREAM, s -> Sales.entities(s).partitions(partitions).partitioner(StreamSpec.Partitioner.TENANT));
        builder.child(
                JOINED,
                c -> c.of(Sales.STREAM).transactional(new RevenueTable(dataSource, JOINED, this::loseTableSometimes)));
        builder.child(
                STRICT,
                c -> c.of(Sales.STREAM)
                        .transactional(new RevenueTable(dataSource, STRICT, event -> failSome(STRICT, event)))
                        .strictOrder());
        builder.child(
                TYPED,
                c -> withHandlers(c.of(Sales.STREAM).joins(true), new RevenueTable(dataSource, TYPED, event -> {})));
        RevenueTable listed = new RevenueTable(
                dataSource, ListHandlers.TRANSACTIONAL, event -> failSome(ListHandlers.TRANSACTIONAL, event));
        builder.child(
                ListHandlers.TRANSACTIONAL,
                c -> c.of(Sales.STREAM)
                        .transactional(lists.transactional(listed))
                        .strictOrder());
        if (release > 1) {
            builder.stream("all-sales", s -> s.including(Sales.STREAM));
            builder.child(
                    ADDED,
                    c -> c.of("all-sales")
                            .fromHistory()
                            .filter(Filter.type(
                                    "buyer.*",
                                    "product.*",
                                    "invoice.*",
                                    "purchase.*",
                                    "line.*",
                                    "release" + release + ".*"))
                            .transactional(new RevenueTable(dataSource, ADDED, event -> {})));
        }
    }

    private static ChildSpec<Connection> withHandlers(ChildSpec<Connection> child, RevenueTable table) {
        ChildSpec.TransactionalHandler<Object, Connection> handler = (change, event, tx) -> table.apply(event, tx);
        ChildSpec<Connection> typed = child.onReset(table::reset).on(EventType.deletionOf("buyer"), handler);
        for (String entity : Sales.entities(StreamSpec.named(Sales.STREAM)).entityTypes()) {
            typed = typed.on(EventType.of(entity + ".saved", Sales.Change.class), handler);
        }
        return typed;
    }

    /** Fails an event once, and each with its own SQLState. */
    private void loseTableSometimes(Event event) {
        if (event.payload().as(Sales.Change.class).ordinal() % 31 == 5
                && attempts.merge(event.id() + "/joined/" + event.replayed(), 1, Integer::sum) == 1) {
            String state = Integer.toString(42_000 + outages.incrementAndGet());
            throw new IllegalStateException(new SQLException("the table is being migrated", state));
        }
    }

    private void failSome(String child, Event event) {
        if (event.payload().as(Sales.Change.class).ordinal() % 9 == 3
                && attempts.merge(event.id() + "/" + child + "/" + event.replayed(), 1, Integer::sum) <= 2) {
            throw new IllegalStateException("the first two attempts fail");
        }
    }

    void write(Fanout<Connection> fanout, Random random) throws Exception {
        tenants.get(random.nextInt(tenants.size())).write(fanout, random);
    }

    /** Compares the tables with the model, unless the status asks for a rebuild or a rebuild may lack pruned events. */
    void assertEqualToModel(Fanout<Connection> fanout, TestDatabase database) {
        assertThat(fanout.status().problems())
                .noneMatch(problem ->
                        problem.subject().equals(ADDED) && problem.cause().contains("lacks earlier events"));
        for (Sales sales : tenants) {
            boolean pruned = database.number(
                            "select count(*) from fanout.event e join fanout.entity t on t.no = e.entity_no where t.tenant = ?",
                            sales.tenant())
                    < sales.events();
            for (String child : List.of(JOINED, STRICT, TYPED, ListHandlers.TRANSACTIONAL, ADDED)) {
                boolean incomplete = pruned && fanout.rebuilds().latest(child).isPresent();
                if (!incomplete && !Oracle.needsRebuild(fanout.status(), child)) {
                    assertThat(RevenueTable.rows(database, child, sales.tenant()))
                            .as("%s of %s", child, sales.tenant())
                            .isEqualTo(sales.revenue());
                }
            }
        }
    }
}
