// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.cutover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Consumer;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.StreamSpec;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.rollup.Contribution;
import dev.fanout.postgres.rollup.Rollup;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.MarkedStore;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

/** A node with every kind of child, and the external stores, which outlive the node and its database. */
final class OrderService implements AutoCloseable {

    static final List<String> TENANTS = List.of("acme", "bolt", "core");
    static final List<String> EXTERNAL =
            List.of("plain", "gated", "latest", "delayed", "paused", "downstream", "search");
    static final String TABLES = """
            create table written (tenant text, id text, version bigint, note text primary key);
            create table applied (child text, line text, at timestamptz default clock_timestamp(), primary key (child, line, at));
            create table product (id text primary key, tenant text, note text);
            create view product_search as select id, tenant, jsonb_build_array(note) as document from product;
            """;

    private final AtomicReference<String> owners = new AtomicReference<>("");
    private final Map<String, Queue<String>> received = new ConcurrentHashMap<>();
    private final Map<EntityRef, Event> latest = new ConcurrentHashMap<>();
    private final Map<EntityRef, Event> search = new ConcurrentHashMap<>();
    private final DataSource pool;
    private Fanout<Connection> node;
    private Consumer consumer;

    OrderService(DataSource pool) {
        this.pool = pool;
    }

    static FanoutBuilder<Connection> streams(DataSource pool) {
        return Fanout.builder(PostgresStore.of(pool)).settings(Engines.BRISK.leaseLength(Engines.PATIENCE)).stream(
                "orders", s -> s.entities("order").partitions(2))
                .stream("by-tenant", s -> s.partitions(2).partitioner(StreamSpec.Partitioner.TENANT));
    }

    void start() {
        FanoutBuilder<Connection> builder = streams(pool);
        DocumentStream products =
                Documents.of("product").view("product_search").installTriggers().declare(builder);
        node = builder.child("plain", c -> c.of("orders").projection(recording("plain")))
                .child("gated", c -> c.of("orders").selfGated(MarkedStore.of(owners, recording("gated"))))
                .child(
                        "latest",
                        c -> c.of("orders").selfGated(keepingNewest(latest)).latestOnly())
                .child(
                        "delayed",
                        c -> c.of("orders").projection(recording("delayed")).delay(Duration.ofMillis(300)))
                .child("paused", c -> c.of("orders").projection(recording("paused")))
                .child("shared", c -> c.of("orders").transactional((event, tx) -> insert(tx, "shared", event)))
                .child(
                        "single",
                        c -> c.of("orders")
                                .transactional((event, tx) -> insert(tx, "single", event))
                                .transactionPerEvent())
                .child(
                        "totals",
                        c -> c.of("orders")
                                .transactional(Rollup.named(
                                        "totals",
                                        event -> Contribution.to(event.entity().tenant(), event.version()))))
                .child("forward", c -> c.of("orders").stream("by-tenant"))
                .child("downstream", c -> c.of("by-tenant").projection(recording("downstream")))
                .child("jobs", c -> c.of("orders").queue())
                .child(
                        "search",
                        c -> c.of("product").selfGated(keepingNewest(search)).latestOnly())
                .build();
        products.open(node);
        TENANTS.forEach(tenant -> node.queue("jobs").register(InstanceSpec.of(tenant, tenant)));
        node.start();
    }

    Fanout<Connection> node() {
        return node;
    }

    /** Lets the log and the queue build up a backlog. */
    void pauseSomeChildren() {
        eventually(() -> assertThat(node.status().isDrained()).isTrue());
        node.children().pause("paused");
        consumer.close();
    }

    void resumeAllChildren() {
        node.children().resume("paused");
        consumer = node.queue("jobs").consume(ConsumerSpec.of(item -> {
            received("jobs").add(line(item.instance(), item.event()));
            return Outcome.applied();
        }));
    }

    /** Waits until each child has exactly the committed events, in order. Only external effects may repeat. */
    void assertComplete(TestDatabase database) {
        List<String> written = database.column(
                "select format('%s/%s %s \"%s\"', tenant, id, version, note) from written order by version");
        Map<String, List<String>> expected = byEntity(written);
        for (String child : List.of("plain", "gated", "delayed", "paused", "downstream", "jobs")) {
            eventually(() -> assertThat(
                            byEntity(received(child).stream().distinct().toList()))
                    .as(child)
                    .containsExactlyInAnyOrderEntriesOf(expected));
        }
        for (String child : List.of("shared", "single")) {
            eventually(() -> assertThat(
                            byEntity(database.column("select line from applied where child = ? order by at", child)))
                    .as(child)
                    .containsExactlyInAnyOrderEntriesOf(expected));
        }
        eventually(() -> assertThat(latest.values())
                .map(OrderService::line)
                .as("latest")
                .containsExactlyInAnyOrderElementsOf(expected.values().stream()
                        .map(lines -> lines.get(lines.size() - 1))
                        .toList()));
        eventually(() -> assertThat(
                        database.column("select group_id || amount::bigint from fanout.rollup_total order by 1"))
                .as("totals")
                .isEqualTo(database.column("select tenant || count(*) from written group by tenant order by 1")));
        eventually(() -> assertThat(search.values())
                .map(e -> e.entity().tenant() + "/" + e.entity().id()
                        + e.payload().json())
                .as("search")
                .containsExactlyInAnyOrderElementsOf(
                        database.column("select tenant || '/' || id || document::text from product_search")));
        for (EntityRef order : latest.keySet()) {
            List<String> all = expected.get(order.tenant() + "/" + order.id());
            List<String> history = node.history(order, 0, 1000).events().stream()
                    .map(OrderService::line)
                    .toList();
            assertThat(all).as("history of %s", order).endsWith(history.toArray(String[]::new));
        }
    }

    @Override
    public void close() {
        if (node != null) {
            node.close();
        }
    }

    static void eventually(ThrowingRunnable assertion) {
        Awaitility.await().pollDelay(Duration.ZERO).atMost(Engines.PATIENCE).untilAsserted(assertion);
    }

    static void execute(Connection tx, String sql, Object... parameters) throws SQLException {
        try (PreparedStatement statement = tx.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) {
                statement.setObject(i + 1, parameters[i]);
            }
            statement.execute();
        }
    }

    private Queue<String> received(String child) {
        return received.computeIfAbsent(child, name -> new ConcurrentLinkedQueue<>());
    }

    private Projection recording(String child) {
        return event -> {
            received(child).add(line(event));
            return Outcome.applied();
        };
    }

    private static Projection keepingNewest(Map<EntityRef, Event> store) {
        return event -> {
            store.merge(event.entity(), event, (held, next) -> next.gateVersion() > held.gateVersion() ? next : held);
            return Outcome.applied();
        };
    }

    private static Outcome insert(Connection tx, String child, Event event) throws SQLException {
        execute(tx, "insert into applied values (?, ?)", child, line(event));
        return Outcome.applied();
    }

    private static String line(Event event) {
        return line(event.entity().tenant(), event);
    }

    private static String line(String tenant, Event event) {
        return tenant + "/" + event.entity().id() + " " + event.version() + " "
                + event.payload().json();
    }

    private static Map<String, List<String>> byEntity(List<String> lines) {
        Map<String, List<String>> entities = new TreeMap<>();
        lines.forEach(line -> entities.computeIfAbsent(line.substring(0, line.indexOf(' ')), key -> new ArrayList<>())
                .add(line));
        return entities;
    }
}
