// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.store;

import dev.fanout.Codec;
import dev.fanout.EntityRef;
import dev.fanout.Settings;
import dev.fanout.StreamSpec;
import dev.fanout.WakeMode;
import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Appends.Route;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.postgres.MigrationMode;
import dev.fanout.postgres.internal.append.PostgresAppends;
import dev.fanout.postgres.internal.cluster.PostgresLeases;
import dev.fanout.postgres.internal.cursor.PostgresCursors;
import dev.fanout.postgres.internal.jdbc.DirectConnections;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.postgres.internal.log.PostgresLog;
import dev.fanout.postgres.internal.log.PostgresOutbox;
import dev.fanout.postgres.internal.log.TenantNotifyDebouncer;
import dev.fanout.postgres.internal.notify.PostgresNotifications;
import dev.fanout.postgres.internal.platform.SystemPlatform;
import dev.fanout.postgres.internal.schema.StoreOpener;
import dev.fanout.testkit.contract.StoreRecords;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import javax.sql.DataSource;

/** The parts of a store on PostgreSQL, opened with one stream of two partitions and one child, without an engine. */
final class Parts implements AutoCloseable {

    static final String LANE = "lane/0";

    private static final Codec NO_CODEC = new Codec() {
        @Override
        public String encode(Object value) {
            throw new UnsupportedOperationException();
        }

        @Override
        public <P> P decode(String json, Class<P> type) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void check(String json) {}
    };

    final StoreContext storeContext;
    final Layout layout;
    final PostgresAppends appends;
    final PostgresOutbox outbox;
    final PostgresLog log;
    final PostgresCursors cursors;
    final PostgresLeases leases;
    final PostgresNotifications wakes;
    private final SystemPlatform platform = SystemPlatform.create("parts");

    private Parts(StoreContext storeContext, Layout layout) {
        this.storeContext = storeContext;
        this.layout = layout;
        appends = new PostgresAppends(storeContext);
        outbox = new PostgresOutbox(storeContext, new TenantNotifyDebouncer(storeContext, platform));
        log = new PostgresLog(storeContext);
        cursors = new PostgresCursors(storeContext, platform, 4, null);
        leases = new PostgresLeases(storeContext);
        wakes = new PostgresNotifications(storeContext, Supplier::get);
    }

    static Parts open(DataSource pool, DataSource direct) {
        StoreContext storeContext =
                new StoreContext(new SchemaName("fanout"), pool, DirectConnections.of(pool, direct));
        Declaration declaration = declaration(Settings.defaults().wakeMode(WakeMode.ADAPTIVE));
        return new Parts(storeContext, new StoreOpener(storeContext, MigrationMode.MIGRATE, false).open(declaration));
    }

    private static Declaration declaration(Settings settings) {
        return new Declaration(
                List.of(StreamSpec.named("assets").entities("asset").partitions(2)),
                List.of(StoreRecords.child("search", "assets", "PLAIN", true, "00000000000000aa")),
                NO_CODEC,
                settings);
    }

    /** Goes on with other numbers. */
    void declare(Settings settings) {
        storeContext.declare(declaration(settings));
    }

    int stream() {
        return layout.stream("assets").orElseThrow().no();
    }

    StreamPartition partition(int no) {
        return new StreamPartition(stream(), no);
    }

    Layout.Attachment child() {
        return layout.attachment("search").orElseThrow();
    }

    /** Takes a resource for a new node, whoever had it. */
    Lease lease(String resource) {
        long node = leases.join("node", Duration.ofSeconds(10), Set.of("search"));
        long seen = leases.survey().leases().stream()
                .filter(held -> held.resource().equals(resource))
                .mapToLong(held -> held.token())
                .findFirst()
                .orElse(0);
        return leases.take(resource, seen, node).orElseThrow();
    }

    /** Appends one event to an entity, in the partition that its name ends with. */
    void append(Connection tx, String id) {
        int partition = Character.digit(id.charAt(id.length() - 1), 10) % 2;
        NewEvent event = new NewEvent(
                UUID.randomUUID(),
                "asset.renamed",
                "{\"name\": \"" + id + "\"}",
                Map.of("trace", "t-\u00e9\"1"),
                false,
                List.of(new Route(0, stream(), partition, null)));
        appends.append(
                tx,
                List.of(new EntityAppend(
                        EntityRef.of("asset", id),
                        OptionalLong.empty(),
                        OptionalLong.empty(),
                        Optional.empty(),
                        List.of(event),
                        Optional.empty())));
    }

    /** Appends one event to each entity, and commits. */
    void append(DataSource source, String... ids) throws Exception {
        try (Connection tx = source.getConnection()) {
            tx.setAutoCommit(false);
            for (String id : ids) {
                append(tx, id);
            }
            tx.commit();
        }
    }

    Outbox.Publication publish(Lease lease, Frontier frontier) {
        return publish(lease, frontier, 4096, Map.of());
    }

    /** As a relay looks that expects nothing. */
    Outbox.Publication probe(Lease lease, Frontier frontier) {
        return outbox.publish(
                new Outbox.Request(lease, 0, frontier, false, false, 4096, 4 << 20, true, Map.of(), false));
    }

    Outbox.Publication publish(Lease lease, Frontier frontier, int limit, Map<StreamPartition, Long> tails) {
        return outbox.publish(new Outbox.Request(lease, 0, frontier, false, true, limit, 4 << 20, true, tails, false));
    }

    @Override
    public void close() {
        wakes.stop();
        platform.shutdown(Duration.ZERO);
        leases.close();
    }
}
