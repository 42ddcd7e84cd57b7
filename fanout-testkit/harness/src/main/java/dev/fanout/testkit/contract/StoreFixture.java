// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import dev.fanout.Entity;
import dev.fanout.ParkedEntity;
import dev.fanout.Settings;
import dev.fanout.StreamSpec;
import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Appends.Result;
import dev.fanout.internal.store.Appends.Route;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Outbox.Placed;
import dev.fanout.internal.store.Outbox.Publication;
import dev.fanout.internal.store.Parked.Position;
import dev.fanout.internal.store.Parked.Selection;
import dev.fanout.internal.store.Retention;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Base fixture: an open store with two streams (of two partitions and of one) and two children. */
abstract class StoreFixture<T> {

    static final StreamSpec ASSETS =
            StreamSpec.named("assets").entities("asset").partitions(2);
    static final StreamSpec AUDIT = StreamSpec.named("audit");
    static final Declaration.Child SEARCH =
            StoreRecords.child("search", "assets", "SELF_GATED", true, "00000000000000a1");
    static final Declaration.Child TABLE =
            StoreRecords.child("table", "assets", "TRANSACTIONAL", true, "00000000000000a2");

    Harness<T> harness;
    Storage<T> store;
    Layout layout;

    private final ExecutorService threads = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "contract");
        thread.setDaemon(true);
        return thread;
    });

    abstract Harness<T> newHarness() throws Exception;

    @BeforeEach
    void open() throws Exception {
        harness = newHarness();
        store = harness.connect();
        layout = store.lifecycle().open(declaration(Settings.defaults()));
    }

    @AfterEach
    void close() throws Exception {
        threads.shutdownNow();
        harness.close();
    }

    static Declaration declaration(Settings settings) {
        return new Declaration(List.of(ASSETS, AUDIT), List.of(SEARCH, TABLE), new TextCodec(), settings);
    }

    /** Opens a store for another node on the same database. */
    Storage<T> anotherNode() throws Exception {
        Storage<T> other = harness.connect();
        other.lifecycle().open(declaration(Settings.defaults()));
        return other;
    }

    StreamPartition assets(int partition) {
        return new StreamPartition(layout.stream("assets").orElseThrow().no(), partition);
    }

    StreamPartition audit() {
        return new StreamPartition(layout.stream("audit").orElseThrow().no(), 0);
    }

    static Route route(StreamPartition to) {
        return new Route(PollBuilder.LANE, to.stream(), to.partition(), null);
    }

    /** Declares {@code dropBehind} for every attached child. */
    void dropBehind() {
        store.retention()
                .storeDropBehind(store.leases().survey().layout().attachments().stream()
                        .collect(Collectors.toMap(Layout.Attachment::no, child -> true)));
    }

    /** Removes expired records, whether or not the children have read them. */
    Retention.Batch removeUnread(Lease lease, StreamPartition partition, long from, Instant before, int limit) {
        dropBehind();
        return store.retention().remove(lease, partition, from, before, limit);
    }

    List<ParkedEntity> oldestParked(Layout.Attachment child, int limit) {
        return store.parked().search(child, Selection.ALL, Position.START, limit, true).stream()
                .map(Map.Entry::getValue)
                .toList();
    }

    Layout.Attachment child(String name) {
        return layout.attachment(name).orElseThrow();
    }

    List<Result> append(T tx, AppendBuilder... appends) {
        List<EntityAppend> batch = new ArrayList<>();
        for (AppendBuilder append : appends) {
            batch.add(append.build());
        }
        return store.appends().append(tx, batch);
    }

    /** Appends in a new transaction, which is rolled back if the append is rejected. */
    List<Result> appended(AppendBuilder... appends) throws Exception {
        T tx = harness.begin();
        List<Result> results;
        try {
            results = append(tx, appends);
        } catch (RuntimeException e) {
            harness.rollback(tx);
            throw e;
        }
        harness.commit(tx);
        return results;
    }

    static Result written(long version) {
        return new Result.Written(version);
    }

    Optional<Entity> find(String id) throws Exception {
        T tx = harness.begin();
        Optional<Entity> found = store.appends().find(tx, AppendBuilder.asset(id));
        harness.rollback(tx);
        return found;
    }

    /** Acquires a lease that has no owner. */
    Lease take(String resource) {
        long token = store.leases().survey().leases().stream()
                .filter(one -> one.resource().equals(resource))
                .mapToLong(Leases.Held::token)
                .findFirst()
                .orElse(0);
        long node = store.leases().join("contract", Duration.ofSeconds(10), Set.of("search", "table"));
        return store.leases().take(resource, token, node).orElseThrow();
    }

    /** Takes over another node's lease, which makes the given lease stale. */
    Lease takeOver(Lease lease) {
        long node = store.leases().join("usurper", Duration.ofSeconds(10), Set.of("search", "table"));
        return store.leases().take(lease.resource(), lease.token(), node).orElseThrow();
    }

    Lease takeLane() {
        return take("lane/" + PollBuilder.LANE);
    }

    List<Placed> placed(PollBuilder poll) {
        return publish(poll).placed();
    }

    Publication publish(PollBuilder poll) {
        return store.outbox().publish(poll.build());
    }

    long waiting() {
        return store.outbox().waiting(PollBuilder.LANE);
    }

    /** Returns the attachment with a different epoch. */
    Layout.Attachment ofAnotherEpoch(Layout.Attachment own) {
        return new Layout.Attachment(
                own.no(),
                own.child(),
                own.kind(),
                own.stream(),
                "00000000000000ee",
                own.paused(),
                own.delay(),
                own.target(),
                0);
    }

    List<LogRecord> read(StreamPartition partition) {
        return store.log()
                .read(partition, 0, 100_000, Long.MAX_VALUE, Duration.ZERO)
                .records();
    }

    <R> Future<R> inBackground(Callable<R> work) {
        return threads.submit(work);
    }

    static <R> R await(Future<R> result) throws Exception {
        return result.get(60, TimeUnit.SECONDS);
    }
}
