// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static dev.fanout.cli.Application.eventually;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Audits;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.Generations;
import dev.fanout.Inspectable;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Queue;
import dev.fanout.Rate;
import dev.fanout.Rebuilds;
import dev.fanout.Settings;
import dev.fanout.TransactionalProjection;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.fixture.AuditedMaps;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.ProjectionAdapter;
import dev.fanout.internal.store.TableCopies;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;

/**
 * A running application with the handlers, queues and entities that the manual's commands name. It starts healthy, and
 * has a method for each state that a command repairs.
 */
final class ManualShop implements AutoCloseable {

    static final EntityRef ORDER = EntityRef.of("order", "7");

    private static final Filter PLACED = Filter.type("order.placed");
    private static final Filter PLACED_OR_REFUNDED = Filter.type("order.placed", "order.refunded");

    final TestDatabase database;
    volatile Fanout<Connection> node;

    private final Set<String> words;
    private final HikariDataSource pool;
    private final AuditedMaps audited = new AuditedMaps();
    private final Index names = new Index();
    private Filter salesFilter = PLACED;
    private Filter revenueFilter = PLACED;
    private volatile boolean totalsFails;

    /** Declares {@code totals}, and the other handlers, queues and documents only if the commands name them. */
    ManualShop(TestDatabase database, List<String> commands) throws Exception {
        this.words = Set.copyOf(List.of(("totals " + String.join(" ", commands)).split("[\\s@]", -1)));
        this.database = database;
        this.pool = database.pool(10);
        database.execute("""
                create table revenue (order_id text primary key);
                create table product (id int primary key, name text);
                insert into product values (1, 'Teapot');
                create view product_document as select id, jsonb_build_object('name', name) as document from product""");
        deploy();
        if (words.contains("invoices")) {
            node.queue("invoices").register(InstanceSpec.of("default").filter(Filter.type("order.paid")));
        }
        if (words.contains("webhooks")) {
            node.queue("webhooks").register(InstanceSpec.of("acme", "billing").filter(Filter.type("order.paid")));
        }
        if (words.contains("product")) {
            eventually(() -> database.number("select count(*) from fanout.document_status where backfilled") == 1);
        }
        append(EntityRef.of("item", "1"), "item.saved");
        append(new EntityRef("acme", "order", "7"), "order.placed");
        deliver(EntityRef.of("order", "6"), "order.placed");
    }

    /** Replaces the node by one with the current filters. */
    private void deploy() {
        if (node != null) {
            node.close();
        }
        // Copies of tables need an interceptor, which the starter always has.
        PostgresStore store = PostgresStore.builder(pool)
                .deliveryInterceptor((connection, work) -> {
                    work.run(() -> {});
                    connection.commit();
                })
                .build();
        FanoutBuilder<Connection> builder = Fanout.builder(store)
                .settings(Settings.defaults()
                        .attempts(1)
                        .pollInterval(Duration.ofMillis(100))
                        .reconcileInterval(Duration.ofMillis(100))
                        .heartbeatInterval(Duration.ofMillis(300))
                        .leaseLength(Duration.ofSeconds(3)))
                .stream("order", s -> s.entities("order").partitions(1))
                .stream("items", s -> s.entities("item").partitions(1));
        children().forEach((name, child) -> {
            if (words.contains(name)) {
                builder.child(name, child);
            }
        });
        Optional<DocumentStream> products = Optional.of("product")
                .filter(words::contains)
                .map(name -> Documents.of(name)
                        .view("product_document")
                        .installTriggers()
                        .declare(builder));
        node = builder.build();
        products.ifPresent(documents -> documents.open(node));
        node.start();
    }

    private Map<String, UnaryOperator<ChildSpec<Connection>>> children() {
        Projection accept = _ -> Outcome.applied();
        Projection totals = _ -> totalsFails ? Outcome.park("too long") : Outcome.applied();
        Map<String, UnaryOperator<ChildSpec<Connection>>> children = new LinkedHashMap<>();
        children.put("totals", c -> c.of("order").projection(totals));
        children.put("order-mails", c -> c.of("order").projection(accept));
        children.put("charge", c -> c.of("order").projection(accept));
        children.put("warehouse", c -> c.of("order").rate(Rate.perSecond(20)).projection(accept));
        children.put("sales", c -> c.of("order").filter(salesFilter).projection(accept));
        children.put(
                "revenue",
                c -> c.of("order").fromHistory().filter(revenueFilter).transactional(new Revenue()));
        children.put("invoices", c -> c.of("order").queue());
        children.put("webhooks", c -> c.of("order").queue());
        children.put("search", c -> c.of("items").audit(audited.audit()).projection(new Index()));
        children.put("names", c -> c.of("items").projection(names));
        children.put("asset-search", c -> c.of("items").projection(new Index()));
        children.put("asset-cache", c -> c.of("items").projection(new Index()));
        return children;
    }

    private void append(EntityRef entity, String type) throws Exception {
        node.inTransaction(tx -> node.append(tx, Append.to(entity).eventJson(type, "{\"item\": \"teapot\"}")));
    }

    private void deliver(EntityRef entity, String type) throws Exception {
        append(entity, type);
        eventually(() -> node.status().isDrained());
    }

    boolean has(String problem) {
        return node.inspect().problems(node.status()).stream()
                .anyMatch(found -> found.kind().equals(problem));
    }

    boolean isParked() {
        return node.children().parked("totals", ORDER).isPresent();
    }

    void placeOrder() throws Exception {
        deliver(ORDER, "order.placed");
    }

    /** Parks order 7 in {@code totals}, unless it is parked, and then fixes the handler. */
    void parkOrder() throws Exception {
        if (!isParked()) {
            totalsFails = true;
            placeOrder();
            eventually(this::isParked);
            totalsFails = false;
        }
    }

    void failInvoice() throws Exception {
        Queue invoices = node.queue("invoices");
        deliver(ORDER, "order.paid");
        eventually(() -> !invoices.fail(invoices.claim(1, Duration.ofMinutes(1)), "no address")
                .done()
                .isEmpty());
    }

    void scheduleExpiry() throws Exception {
        Instant due = Instant.now().plus(Duration.ofDays(3));
        node.inTransaction(tx -> {
            node.schedule(tx, "expire-7", due, Append.to(ORDER).eventJson("order.expired", "{}"));
            return true;
        });
    }

    void damageSearch() {
        eventually(() ->
                node.audits().find("search").flatMap(Audits.Summary::lastPass).isPresent());
        audited.stored.put("2", "{\"n\":2}");
        node.audits().run("search");
        eventually(() -> !node.audits().findings("search", 1).isEmpty());
    }

    void rollBackSales() throws Exception {
        salesFilter = PLACED_OR_REFUNDED;
        deploy();
        salesFilter = PLACED;
        deploy();
        deliver(ORDER, "order.refunded");
        eventually(() -> has("filter_rollout"));
    }

    void addRefundsToRevenue() throws Exception {
        deliver(ORDER, "order.refunded");
        revenueFilter = PLACED_OR_REFUNDED;
        deploy();
        eventually(() -> has("rebuild_incomplete"));
    }

    void loseRecordOfSearch() throws Exception {
        node.children().pause("search");
        deploy();
        append(EntityRef.of("item", "2"), "item.saved");
        eventually(() -> database.number("select count(*) from fanout.outbox") == 0);
        node.close();
        database.execute("delete from fanout.event where seq = (select max(seq) from fanout.event)");
        deploy();
        node.children().resume("search");
        eventually(() -> has("lost_records"));
    }

    /** Starts a blue/green rebuild of {@code names} whose new generation parks an event, and then fixes the handler. */
    void blockSwitchOfNames() {
        names.copiesFail = true;
        node.rebuilds().start("names", Rebuilds.Option.BESIDE);
        eventually(() -> has("switch_blocked"));
        names.copiesFail = false;
    }

    boolean namesHasSwitched() {
        return names.serving == 1;
    }

    /** Starts a rebuild of {@code revenue} that would lose a row. */
    void blockSwitchOfRevenue() {
        database.execute("insert into revenue values ('by hand')");
        node.rebuilds().start("revenue", Rebuilds.Option.BESIDE);
        eventually(() -> has("switch_blocked"));
    }

    /** Replaces the database by a copy, which loses nothing, as an upgrade of PostgreSQL does. */
    void moveDatabase() {
        node.close();
        pool.getHikariPoolMXBean().softEvictConnections();
        TestDatabase maintenance = database.server().database("postgres");
        database.terminateBackends();
        maintenance.execute("create database moved template " + database.name());
        maintenance.execute("drop database " + database.name() + " with (force)");
        maintenance.execute("alter database moved rename to " + database.name());
        deploy();
        eventually(() -> has("needs_rebuild"));
    }

    /** Stops the application, and leaves a database with only this script's objects. */
    void replaceSchema(String script) {
        node.close();
        database.execute("drop schema fanout cascade;" + script);
    }

    @Override
    public void close() {
        node.close();
        database.close();
    }

    /** Stands for an external store, with one map for each generation. */
    private static final class Index implements Projection, Inspectable<Projection> {

        private final Map<Integer, Map<EntityRef, Long>> generations = new ConcurrentHashMap<>();
        volatile boolean copiesFail;
        volatile int serving;

        @Override
        public Outcome apply(Event event) {
            return write(0, event);
        }

        @Override
        public void reset() {
            generation(0).clear();
        }

        @Override
        public Projection open(int generation) {
            return event -> copiesFail ? Outcome.park("too long") : write(generation, event);
        }

        @Override
        public void activate(int generation) {
            serving = generation;
        }

        @Override
        public Optional<Long> read(int generation, EntityRef entity) {
            return Optional.ofNullable(generation(generation).get(entity));
        }

        private Outcome write(int generation, Event event) {
            generation(generation).put(event.entity(), event.version());
            return Outcome.applied();
        }

        private Map<EntityRef, Long> generation(int number) {
            return generations.computeIfAbsent(number, _ -> new ConcurrentHashMap<>());
        }
    }

    /** A handler with {@code tables}, as the Spring Boot starter declares it. */
    private final class Revenue
            implements ProjectionAdapter,
                    TransactionalProjection<Connection>,
                    Generations<TransactionalProjection<Connection>> {

        @Override
        public Outcome apply(Event event, Connection tx) throws SQLException {
            try (PreparedStatement insert = tx.prepareStatement("insert into revenue values (?)")) {
                insert.setString(1, event.entity().toString());
                insert.execute();
            }
            return Outcome.applied();
        }

        @Override
        public void reset(Connection tx) throws Exception {
            copies().truncate(tx, tables());
        }

        @Override
        public TransactionalProjection<Connection> open(int generation) {
            Optional<TableCopies.Copy> copy = copies().open("revenue", generation, tables());
            return (event, tx) -> {
                if (copy.isPresent()) {
                    copy.get().enter(tx);
                }
                return apply(event, tx);
            };
        }

        @Override
        public void activate(int generation) {
            copies().replaceRows("revenue", generation);
        }

        @Override
        public List<String> tables() {
            return List.of("revenue");
        }

        @Override
        public boolean canReset() {
            return true;
        }

        @Override
        public Generations<?> generations() {
            return this;
        }

        private TableCopies copies() {
            return EngineAccess.of(node).tableCopies();
        }
    }
}
