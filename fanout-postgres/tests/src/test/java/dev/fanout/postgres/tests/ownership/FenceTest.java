// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.ownership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.EntityRef;
import dev.fanout.Settings;
import dev.fanout.StreamSpec;
import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Appends.Route;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Forward;
import dev.fanout.internal.store.Cursors.Freed;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases.Held;
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.Outbox.Publication;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Shop;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.contract.StoreRecords;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Guards against this failure: a fencing token was computed and checked by nobody. Each stale write is tried twice: as it is, and by a store
 * whose fence always agrees; the second commits, so that nothing but the fence refuses the first.
 */
@FanoutTest
@Tag("long")
@Tag("core")
class FenceTest {

    private final TestDatabase database;
    private PostgresStore fenced;
    private PostgresStore unfenced;
    private Layout layout;
    private Lease lane;
    private Lease child;

    FenceTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void open() throws Exception {
        database.reset();
        database.execute("create table told (asset text)");
        fenced = PostgresStore.of(database.pool(2));
        unfenced = PostgresStore.of(Unfenced.of(database.dataSource()));
        Declaration declaration = new Declaration(
                List.of(StreamSpec.named("assets").entities("asset")),
                List.of(StoreRecords.child("search", "assets", "TRANSACTIONAL", true, "00000000000000aa")),
                Shop.CODEC,
                Settings.defaults());
        layout = Storage.of(fenced).lifecycle().open(declaration);
        Storage.of(unfenced).lifecycle().open(declaration);
        append();
        lane = take("lane/0");
        child = take("child/search/0");
        // another node takes both: from here on the leases in hand are stale
        take("lane/0");
        take("child/search/0");
    }

    @AfterEach
    void close() {
        fenced.close();
        unfenced.close();
    }

    @Test
    void a_stale_relay_publishes_nothing_and_without_the_fence_it_would() {
        assertThatThrownBy(() -> publish(fenced)).isInstanceOf(FencedException.class);
        assertThat(database.number("select count(*) from fanout.log")).isZero();
        assertThat(database.number("select count(*) from fanout.outbox")).isOne();
        assertThat(database.number("select count(*) from fanout.frontier")).isZero();

        assertThat(publish(unfenced).placed()).hasSize(1);
        assertThat(database.number("select count(*) from fanout.log")).isOne();
    }

    @Test
    void a_stale_cursor_moves_nothing_and_without_the_fence_it_would() {
        assertThatThrownBy(() -> Storage.of(fenced).cursors().advance(step())).isInstanceOf(FencedException.class);
        assertThat(database.number("select count(*) from fanout.cursor where position > 0"))
                .isZero();
        assertThat(database.number("select count(*) from fanout.gate")).isZero();

        Storage.of(unfenced).cursors().advance(step());
        assertThat(database.number("select max(position) from fanout.cursor")).isOne();
    }

    @Test
    void a_stale_transactional_delivery_leaves_no_effect_and_without_the_fence_it_would() throws Exception {
        assertThatThrownBy(() -> deliver(fenced)).isInstanceOf(FencedException.class);
        assertThat(database.number("select count(*) from told")).isZero();

        assertThat(deliver(unfenced)).isTrue();
        assertThat(database.number("select count(*) from told")).isOne();
    }

    @Test
    void a_stale_relay_leaves_no_frontier_and_without_the_fence_it_would() {
        Frontier known = new Frontier(7, List.of());
        assertThatThrownBy(() -> Storage.of(fenced).outbox().keep(lane, 0, known, Map.of()))
                .isInstanceOf(FencedException.class);
        assertThat(Storage.of(fenced).outbox().frontier(0)).isEqualTo(Frontier.START);

        Storage.of(unfenced).outbox().keep(lane, 0, known, Map.of());
        assertThat(Storage.of(fenced).outbox().frontier(0)).isEqualTo(known);
    }

    @Test
    void a_stale_cursor_parks_nothing_and_without_the_fence_it_would() {
        publish(unfenced);
        Checkpoint parking = step(Cursor.START, parked(), List.of());
        assertThatThrownBy(() -> Storage.of(fenced).cursors().advance(parking)).isInstanceOf(FencedException.class);
        assertThat(database.number("select count(*) from fanout.parked_entity")).isZero();
        assertThat(database.number("select count(*) from fanout.parked_event")).isZero();

        Storage.of(unfenced).cursors().advance(parking);
        assertThat(database.number("select count(*) from fanout.parked_event")).isOne();
    }

    @Test
    void a_stale_owner_carries_out_no_requeue_and_no_discard_and_without_the_fence_it_would() {
        publish(unfenced);
        Checkpoint parking = step(Cursor.START, parked(), List.of());
        Storage.of(unfenced).cursors().advance(parking);
        Parking freed = new Parking(List.of(), List.of(), List.of(new Freed(entity(), 1, true)));
        Checkpoint replayed = step(parking.to(), freed, List.of());
        assertThatThrownBy(() -> Storage.of(fenced).cursors().advance(replayed)).isInstanceOf(FencedException.class);
        assertThat(database.number("select count(*) from fanout.parked_event")).isOne();
        assertThat(database.number("select count(*) from fanout.parked_entity")).isOne();

        Storage.of(unfenced).cursors().advance(replayed);
        assertThat(database.number("select count(*) from fanout.parked_entity")).isZero();
    }

    @Test
    void a_stale_cursor_passes_nothing_on_and_without_the_fence_it_would() {
        publish(unfenced);
        int stream = layout.stream("assets").orElseThrow().no();
        List<Forward> forward = List.of(new Forward(0, entity(), 1, new Route(0, stream, 0, null)));
        Checkpoint passing = step(Cursor.START, Parking.NONE, forward);
        assertThatThrownBy(() -> Storage.of(fenced).cursors().advance(passing)).isInstanceOf(FencedException.class);
        assertThat(database.number("select count(*) from fanout.outbox")).isZero();

        Storage.of(unfenced).cursors().advance(passing);
        assertThat(database.number("select count(*) from fanout.outbox")).isOne();
    }

    @Test
    void a_stale_cursor_counts_no_loss_and_marks_nothing_and_without_the_fence_it_would() {
        Cursor skipped = Cursor.START.next(1, new Counts(0, 0, 0, 0, 0, 0, 1));
        Checkpoint losing = step(Cursor.START, skipped, Parking.NONE, List.of());
        assertThatThrownBy(() -> Storage.of(fenced).cursors().advance(losing)).isInstanceOf(FencedException.class);
        assertThat(database.number("select count(*) from fanout.attachment where needs_rebuild"))
                .isZero();

        Storage.of(unfenced).cursors().advance(losing);
        assertThat(database.number("select count(*) from fanout.attachment where needs_rebuild"))
                .isOne();
    }

    @Test
    void a_stale_janitor_removes_nothing_and_without_the_fence_it_would() throws Exception {
        append();
        publish(unfenced);
        Lease janitor = take("retention");
        take("retention");
        StreamPartition assets =
                new StreamPartition(layout.stream("assets").orElseThrow().no(), 0);
        database.execute("update fanout.attachment set drop_behind = true");
        Instant tomorrow = Storage.of(fenced).retention().now().plus(Duration.ofDays(1));
        assertThatThrownBy(() -> Storage.of(fenced).retention().remove(janitor, assets, 0, tomorrow, 10))
                .isInstanceOf(FencedException.class);
        assertThat(database.number("select count(*) from fanout.log")).isEqualTo(2);

        Storage.of(unfenced).retention().remove(janitor, assets, 0, tomorrow, 10);
        assertThat(database.number("select count(*) from fanout.log")).isOne();
    }

    /** Moving to the tail is attaching again: it raises the token in its own transaction, and asks nobody's leave. */
    @Test
    void an_owner_from_before_a_move_to_the_tail_moves_nothing_back() {
        publish(unfenced);
        Lease owner = take("child/search/0");
        Storage.of(fenced).attachments().detach("search");
        Storage.of(fenced)
                .attachments()
                .attach(StoreRecords.child("search", "assets", "TRANSACTIONAL", false, "00000000000000ab"));
        child = owner;
        assertThatThrownBy(() -> Storage.of(fenced).cursors().advance(step())).isInstanceOf(FencedException.class);
        Layout.Attachment moved = Storage.of(fenced)
                .leases()
                .survey()
                .layout()
                .attachment("search")
                .orElseThrow();
        assertThat(Storage.of(fenced).cursors().cursor(moved, 0).position()).isOne();
        assertThat(database.number("select count(*) from fanout.cursor where attachment = " + moved.no()))
                .isOne();
    }

    private long entity() {
        return database.number("select no from fanout.entity");
    }

    private Parking parked() {
        return new Parking(
                List.of(StoreRecords.blocked(entity(), 1, "broken", 1, 0)),
                List.of(new ParkedRecord(entity(), 1, 0, false)),
                List.of());
    }

    private Checkpoint step(Cursor from, Parking parking, List<Forward> forwarded) {
        return step(from, from.next(1, new Counts(1, 0, 0, 0, 0, 0, 0)), parking, forwarded);
    }

    private Checkpoint step(Cursor from, Cursor to, Parking parking, List<Forward> forwarded) {
        return new Checkpoint(
                child,
                layout.attachment("search").orElseThrow(),
                0,
                from,
                to,
                Map.of(),
                Map.of(),
                parking,
                forwarded,
                Optional.empty());
    }

    private Publication publish(PostgresStore store) {
        return Storage.of(store)
                .outbox()
                .publish(new Outbox.Request(lane, 0, Frontier.START, true, true, 10, 1 << 20, true, Map.of(), false));
    }

    private boolean deliver(PostgresStore store) throws Exception {
        return Storage.of(store).cursors().advance("search", tx -> {
            try (Statement statement = tx.createStatement()) {
                statement.execute("insert into told values ('x')");
            }
            return step();
        });
    }

    private Checkpoint step() {
        return new Checkpoint(
                child,
                layout.attachment("search").orElseThrow(),
                0,
                Cursor.START,
                Cursor.START.next(1, new Counts(1, 0, 0, 0, 0, 0, 0)),
                Map.of(database.number("select no from fanout.entity"), 1L),
                Map.of(),
                Parking.NONE,
                List.of(),
                Optional.empty());
    }

    /** Takes a resource for a new node, whoever had it. */
    private Lease take(String resource) {
        long node = Storage.of(fenced).leases().join("node", Duration.ofSeconds(10), Set.of("search"));
        long seen = Storage.of(fenced).leases().survey().leases().stream()
                .filter(held -> held.resource().equals(resource))
                .mapToLong(Held::token)
                .findFirst()
                .orElse(0);
        return Storage.of(fenced).leases().take(resource, seen, node).orElseThrow();
    }

    private void append() throws Exception {
        int stream = layout.stream("assets").orElseThrow().no();
        NewEvent event = new NewEvent(
                UUID.randomUUID(), "asset.renamed", "{}", Map.of(), false, List.of(new Route(0, stream, 0, null)));
        Storage.of(fenced)
                .appends()
                .inTransaction(tx -> Storage.of(fenced)
                        .appends()
                        .append(
                                tx,
                                List.of(new EntityAppend(
                                        EntityRef.of("asset", "x"),
                                        OptionalLong.empty(),
                                        OptionalLong.empty(),
                                        Optional.empty(),
                                        List.of(event),
                                        Optional.empty()))));
    }
}
