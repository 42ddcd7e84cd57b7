// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.combination;

import dev.fanout.Audit;
import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.HistoryPolicy;
import dev.fanout.InstanceSpec;
import dev.fanout.Settings;
import dev.fanout.StreamSpec;
import dev.fanout.Upcaster;
import dev.fanout.documents.DocumentStream;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.rollup.Contribution;
import dev.fanout.postgres.rollup.Rollup;
import dev.fanout.postgres.tests.kit.Engines;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import javax.sql.DataSource;

/**
 * An application's nodes and derived stores. Each release renames a child, and lengthens or shortens a delay. The second release also renames two payload
 * fields, of which a filter reads one.
 */
final class Application implements AutoCloseable {

    static final String STREAM = "shop";
    static final String CHILD_STREAM = "audit";
    static final String FORWARDER = "to-audit";
    static final String FORWARDED = "audit-trail";
    static final String QUEUE = "jobs";
    static final String TOTALS = "totals";
    static final String AUDITED = "latest";
    static final String RETRIED = "orders";

    /** A stream without children. Its events show when pruning has run. */
    static final String MARKERS = "markers";

    /** Retention runs every 60 reconcile intervals. The long lease keeps a busy machine from causing takeovers. */
    private static final Settings SETTINGS = Engines.BRISK
            .pollInterval(Duration.ofMillis(500))
            .leaseLength(Duration.ofSeconds(6))
            .undecidedFor(Duration.ofMillis(300))
            .checkpointInterval(Duration.ofMillis(20));

    /** Long enough that deploys, pauses and rebuilds happen during calls. */
    private static final Duration SLOW_WRITE = Duration.ofMillis(40);

    private static final Audit AUDIT =
            Audit.defaults().grace(Duration.ofMillis(100)).interval(Duration.ofMillis(300));

    /** The stores of the projections, by the child's current name. */
    final Map<String, DerivedStore> stores = new LinkedHashMap<>();

    /** The stores that the queue's consumer writes, by tenant and instance. */
    final Map<List<String>, DerivedStore> instances = new LinkedHashMap<>();

    final Rollup totals = Rollup.named(
            TOTALS, event -> Contribution.to(Primary.region(event.entity()), DerivedStore.amountOf(event)));

    final LocalCache cache = new LocalCache();

    final Catalog catalog = new Catalog();

    final Joins joins = new Joins();

    final Receipts receipts = new Receipts();

    final Refunds refunds = new Refunds();

    final Shipments shipments = new Shipments();

    final Accounts accounts = new Accounts();

    final HistoryPolicy history;

    final LimitedAttempts limited;

    final ListHandlers lists;

    final DropBehind dropBehind;

    final Ledger ledger;

    /** Whether the rollup was rebuilt after a history window may have removed events. */
    boolean totalsAreIncomplete;

    private final DataSource dataSource;
    private final int partitions;
    private final Settings settings;
    private final boolean byTenant;
    private final Deque<Fanout<Connection>> nodes = new ArrayDeque<>();
    private final List<ChildSpec<Connection>> lateChildren = new ArrayList<>();
    private int release;

    Application(
            DataSource dataSource,
            int partitions,
            int batchSize,
            Duration relayLinger,
            boolean byTenant,
            HistoryPolicy history,
            LimitedAttempts limited,
            ListHandlers lists,
            DropBehind dropBehind,
            Ledger ledger) {
        this.ledger = ledger;
        this.dropBehind = dropBehind;
        this.lists = lists;
        this.limited = limited;
        this.history = history;
        this.dataSource = dataSource;
        this.partitions = partitions;
        this.settings = SETTINGS.slabRecords(batchSize).relayLinger(relayLinger);
        this.byTenant = byTenant;
        stores.put("all-0", DerivedStore.of(entity -> true));
        stores.get("all-0").writeTime = SLOW_WRITE;
        stores.put("orders", DerivedStore.selfGated(ofType("order")));
        stores.get(RETRIED).retriedOnSchedule = true;
        stores.put("eu", new DerivedStore(entity -> Primary.region(entity).equals("eu"), entity -> true, false));
        stores.put("latest", DerivedStore.selfGated(entity -> true));
        stores.put(FORWARDED, DerivedStore.of(ofType("customer")));
        stores.put(LimitedAttempts.CHILD, limited.store());
        stores.put(ListHandlers.PLAIN, DerivedStore.of(entity -> true));
        for (String tenant : Primary.TENANTS) {
            for (String type : List.of("order", "customer", "invoice")) {
                instances.put(
                        List.of(tenant, type),
                        DerivedStore.selfGated(
                                ofType(type).and(entity -> entity.tenant().equals(tenant))));
            }
            instances.get(List.of(tenant, "order")).writeTime = SLOW_WRITE;
        }
    }

    private static Predicate<EntityRef> ofType(String type) {
        return entity -> entity.type().equals(type);
    }

    /** Returns the newest node. */
    Fanout<Connection> fanout() {
        return nodes.getLast();
    }

    /** Returns the number of the newest release, from 1. */
    int release() {
        return release;
    }

    /** Returns the revision of the events that the newest release appends. */
    int revision() {
        return release == 1 ? 1 : 2;
    }

    /** Starts a node of the next release beside the running ones. */
    void startRelease() {
        String formerName = "all-" + release;
        String name = "all-" + ++release;
        stores.put(name, stores.remove(formerName));
        FanoutBuilder<Connection> builder =
                Fanout.builder(store()).settings(settings).nodeName("release-" + release);
        builder.stream(
                STREAM,
                s -> s.entities("order", "customer")
                        .partitions(partitions)
                        .history(history)
                        .partitioner(byTenant ? StreamSpec.Partitioner.TENANT : StreamSpec.Partitioner.ENTITY));
        builder.stream(CHILD_STREAM, s -> s.partitions(2));
        builder.stream(MARKERS, s -> s.entities("marker").history(history));
        Filter inEurope = Filter.anyType()
                .where(revision() == 1 ? "payload.area" : "payload.region")
                .equalTo("eu");
        builder.child(
                        name,
                        c -> dropBehind
                                .declare(c)
                                .of(STREAM)
                                .renamedFrom(formerName)
                                .projection(stores.get(name)))
                .child(
                        "orders",
                        c -> dropBehind
                                .declare(c)
                                .of(STREAM)
                                .filter(Filter.type("order.*"))
                                .selfGated(stores.get("orders"))
                                .retrySchedule(Duration.ofSeconds(1))
                                .delay(Duration.ofMillis(release % 2 == 0 ? 200 : 50)))
                .child(
                        "eu",
                        c -> dropBehind
                                .declare(c)
                                .of(STREAM)
                                .filter(inEurope)
                                .projection(new AsyncDelivery(stores.get("eu"))))
                .child(
                        "latest",
                        c -> dropBehind
                                .declare(c)
                                .of(STREAM)
                                .latestOnly()
                                .selfGated(stores.get("latest"))
                                .audit(AUDIT.store(stores.get(AUDITED).audited(0))))
                .child(
                        TOTALS,
                        c -> dropBehind
                                .declare(c)
                                .of(STREAM)
                                .transactional(totals)
                                .transactionPerEvent()
                                .timeout(Duration.ofSeconds(90)))
                .child(
                        LimitedAttempts.CHILD,
                        c -> limited.declare(dropBehind.declare(c).of(STREAM)))
                .child(
                        ListHandlers.PLAIN,
                        c -> dropBehind.declare(c).of(STREAM).projection(lists.plain(stores.get(ListHandlers.PLAIN))))
                .child(
                        FORWARDER,
                        c -> dropBehind.declare(c).of(STREAM).filter(Filter.type("customer.*")).stream(CHILD_STREAM))
                .child(FORWARDED, c -> dropBehind.declare(c).of(CHILD_STREAM).projection(stores.get(FORWARDED)))
                .child(
                        QUEUE,
                        c -> release % 2 == 0
                                ? dropBehind.declare(c).of(STREAM).queue().backOffByInstance()
                                : dropBehind.declare(c).of(STREAM).queue());
        lateChildren.forEach(spec -> builder.child(spec.name(), ignored -> spec));
        if (revision() == 2) {
            addUpcasters(builder, "order");
            addUpcasters(builder, "customer");
        }
        joins.declare(builder, dataSource, partitions, release, lists);
        DocumentStream documents = catalog.declare(builder);
        AtomicReference<Fanout<Connection>> built = new AtomicReference<>();
        receipts.declare(builder, built::get);
        ledger.declare(builder, built::get);
        refunds.declare(builder, release);
        shipments.declare(builder);
        accounts.declare(builder);
        Fanout<Connection> node = builder.build();
        built.set(node);
        nodes.add(node);
        documents.open(node);
        instances
                .keySet()
                .forEach(key -> node.queue(QUEUE)
                        .register(InstanceSpec.of(key.get(0), key.get(1)).filter(Filter.type(key.get(1) + ".*"))));
        cache.moveTo(node);
        node.start();
        shipments.consume(node);
        node.queue(QUEUE)
                .consume(ConsumerSpec.of(item ->
                        instances.get(List.of(item.tenant(), item.instance())).apply(item.event())));
    }

    /** Copies need an interceptor, which the Spring starter always has. The other seeds let the store commit. */
    private PostgresStore store() {
        if (!ledger.inCopies) {
            return PostgresStore.of(dataSource);
        }
        return PostgresStore.builder(dataSource)
                .deliveryInterceptor((connection, work) -> {
                    work.run(() -> {});
                    connection.commit();
                })
                .build();
    }

    private static void addUpcasters(FanoutBuilder<Connection> builder, String type) {
        builder.upcaster(Upcaster.ofMap(type + ".saved", 1, payload -> {
            payload.put("region", payload.remove("area"));
            payload.put("amount", payload.remove("sum"));
        }));
        builder.upcaster(
                Upcaster.ofMap(type + ".deleted", 1, payload -> payload.put("region", payload.remove("area"))));
    }

    /** Closes the nodes of earlier releases. */
    void finishRollout() {
        while (nodes.size() > 1) {
            nodes.removeFirst().close();
        }
    }

    /** Attaches one more projection, which later releases declare too. Returns its name. */
    String attachLate(boolean fromBeginning, long completeAfter) {
        String name = "late-" + lateChildren.size();
        DerivedStore store = DerivedStore.of(entity -> true);
        store.completeAfter = completeAfter;
        ChildSpec<Connection> spec =
                dropBehind.declare(ChildSpec.named(name)).of(STREAM).projection(store);
        lateChildren.add(fromBeginning ? spec.fromBeginning() : spec);
        stores.put(name, store);
        fanout().children().attach(lateChildren.get(lateChildren.size() - 1));
        return name;
    }

    @Override
    public void close() {
        nodes.forEach(Fanout::close);
    }

    /** Returns the current name of the child that each release renames. */
    String renamedChild() {
        return "all-" + release;
    }
}
