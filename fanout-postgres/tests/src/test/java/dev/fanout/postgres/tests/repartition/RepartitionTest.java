// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.repartition;

import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static dev.fanout.postgres.tests.kit.Engines.STREAM;
import static dev.fanout.postgres.tests.repartition.Deliveries.assertAuditBalances;
import static dev.fanout.postgres.tests.repartition.Deliveries.assertExactlyOnceInOrder;
import static dev.fanout.postgres.tests.repartition.Deliveries.assertQueuedOnceInOrder;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.InstanceSpec;
import dev.fanout.Rebuild;
import dev.fanout.Repartition;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
@FanoutTest
class RepartitionTest {

    private static final int ASSETS = 20;

    private final TestDatabase database;
    private final HikariDataSource pool;
    private final List<Fanout<Connection>> engines = new ArrayList<>();
    private final AtomicBoolean broken = new AtomicBoolean(true);

    RepartitionTest(TestDatabase database) {
        this.database = database;
        database.reset();
        this.pool = database.pool(8);
        database.execute(Deliveries.TABLE);
    }

    @AfterEach
    void close() {
        engines.forEach(Fanout::close);
        pool.close();
    }

    @Test
    @Tag("sample")
    void every_kind_of_child_keeps_the_order_from_2_to_8_to_3_partitions() throws Exception {
        Fanout<Connection> fanout = started(withTable("table").stream(
                        "by-tenant", stream -> stream.partitions(2).partitioner(Partitioner.TENANT))
                .child("forward", child -> child.of(STREAM).stream("by-tenant"))
                .child("below", child -> child.of("by-tenant").transactional(new Deliveries("below")))
                .child("external", child -> child.of(STREAM).projection(new Deliveries("external").external(pool)))
                .child("jobs", child -> child.of(STREAM).queue()));
        fanout.queue("jobs").register(InstanceSpec.of("worker"));

        appendToAll(fanout);
        fanout.repartition(STREAM, 8);
        appendToAll(fanout);
        fanout.repartition("by-tenant", 3);
        Repartition last = fanout.repartition(STREAM, 3);
        Appended appended = appendToAll(fanout).get(0);

        assertThat(fanout.awaitApplied("table", appended, PATIENCE)).isEqualTo(Applied.APPLIED);
        assertThat(last.await(PATIENCE)).isTrue();
        List.of("table", "below", "external").forEach(child -> assertExactlyOnceInOrder(database, child));
        assertQueuedOnceInOrder(database, "worker");
        assertAuditBalances(database);
        assertThat(fanout.readTenant("by-tenant", EntityRef.DEFAULT_TENANT, 0))
                .extracting(Event::tenantSequence)
                .containsExactlyElementsOf(
                        LongStream.rangeClosed(1, 3 * ASSETS).boxed().toList());
    }

    @Test
    void all_writers_agree_on_the_new_partition_and_an_open_append_blocks_nothing() throws Exception {
        Fanout<Connection> fanout = started(withTable("table"));
        Fanout<Connection> outdated = built(Engines.on(pool, 2));
        appendToAll(outdated);
        assertExactlyOnceInOrder(database, "table");

        try (Connection open = Engines.writer(pool)) {
            outdated.append(open, oneEventEach());
            assertThat(fanout.repartition(STREAM, 8).await(PATIENCE)).isTrue();
            open.commit();
        }
        for (int asset = 0; asset < ASSETS; asset++) {
            // One row at a time takes another publish statement than a batch.
            Appended appended = outdated.inTransaction(tx -> outdated.append(tx, Engines.renamed("asset-0")));
            assertThat(fanout.awaitApplied("table", appended, PATIENCE)).isEqualTo(Applied.APPLIED);
        }
        appendToAll(built(Engines.on(pool, 8)));
        // The previous release takes the remainder by all 10 partitions if it reads the layout again.
        database.column("""
                select fanout.append(tenant, type, id, null, null, null, false, false, null,
                                     gen_random_uuid(), 'asset.renamed', '{}', null, false,
                                     '{0}', array[(select no from fanout.stream)],
                                     array[fanout.hash_partition('entity-1', 10, tenant, type, id)],
                                     null, null, false, 1, null, null, null, null, null)::text
                  from fanout.entity""");
        database.column("select fanout.emit('asset', id, 'asset.renamed', '{}')::text from fanout.entity");

        assertExactlyOnceInOrder(database, "table");
        assertThat(database.number("select count(*) from fanout.log where partition < 2"))
                .isEqualTo(ASSETS);
        assertThat(database.number("""
                        select count(distinct (e.entity_no, l.partition))
                          from fanout.log l join fanout.event e on e.seq = l.event_seq
                         where l.partition >= 2""")).as("one new partition per entity").isEqualTo(ASSETS);
    }

    @Test
    void an_append_to_partitions_that_a_restore_has_removed_is_delivered() throws Exception {
        Fanout<Connection> admin = started(Engines.on(pool, 2));
        admin.repartition(STREAM, 8);
        admin.close();
        Fanout<Connection> appender = built(Engines.on(pool, 8));
        appendToAll(appender);
        assertThat(database.number("select min(partition) from fanout.outbox")).isGreaterThanOrEqualTo(2);
        database.execute("update fanout.stream set partitions = 2, sealed_sets = '{}'");

        started(withTable("table"));

        assertExactlyOnceInOrder(database, "table");
    }

    @Test
    void parked_and_blocked_entities_move_and_are_requeued_in_order() throws Exception {
        Deliveries table = new Deliveries("table");
        Fanout<Connection> fanout = started(Engines.on(pool, 2)
                .settings(Engines.BRISK.attempts(1))
                .filter("fails", this::passesUnlessBroken)
                .instanceFilter("fails-too", config -> this::passesUnlessBroken)
                .stream("copy", stream -> stream)
                .child(
                        "table",
                        child -> child.of(STREAM).transactional((event, tx) -> {
                            passesUnlessBroken(event);
                            return table.apply(event, tx);
                        }))
                .child("forward", child -> child.of(STREAM).filter("fails").stream("copy"))
                .child("below", child -> child.of("copy").transactional(new Deliveries("below")))
                .child("jobs", child -> child.of(STREAM).queue()));
        fanout.queue("jobs").register(InstanceSpec.of("worker").filter("fails-too"));
        appendToAll(fanout);
        appendToAll(fanout);
        until(() -> database.number("select count(*) from fanout.parked_event") == 4
                && database.number("select count(*) from fanout.queue_block where parked") == 1);

        assertThat(fanout.repartition(STREAM, 5).await(PATIENCE)).isTrue();
        appendToAll(fanout);
        until(() -> database.number("select count(*) from fanout.parked_event") == 6
                && database.number("select count(*) from fanout.queue_undecided") == 3);
        assertThat(database.column("select parked::text from fanout.lag where parked <> 0"))
                .containsExactly("3", "3");
        broken.set(false);
        fanout.children().requeue("table");
        fanout.children().requeue("forward");
        fanout.queue("jobs").parked("worker").requeue();

        assertExactlyOnceInOrder(database, "table");
        assertExactlyOnceInOrder(database, "below");
        assertQueuedOnceInOrder(database, "worker");
        assertAuditBalances(database);
        assertThat(database.number("select count(*) from fanout.lag where parked <> 0"))
                .isZero();
    }

    @Test
    void paused_and_delayed_children_stay_at_their_barriers_and_hold_up_no_other() throws Exception {
        Fanout<Connection> fanout = built(withTable("table")
                .child("paused", child -> child.of(STREAM).transactional(new Deliveries("paused")))
                .child(
                        "delayed",
                        child -> child.of(STREAM)
                                .transactional(new Deliveries("delayed"))
                                .delay(Duration.ofHours(1))));
        fanout.children().pause("paused");
        fanout.start();
        appendToAll(fanout);
        assertExactlyOnceInOrder(database, "table");
        fanout.repartition(STREAM, 4);
        appendToAll(fanout);
        assertExactlyOnceInOrder(database, "table");
        Repartition repartition = fanout.repartition(STREAM, 1);
        appendToAll(fanout);

        assertExactlyOnceInOrder(database, "table");
        assertThat(repartition.waitingFor()).containsExactly("delayed", "paused");
        assertThat(Deliveries.count(database, "paused") + Deliveries.count(database, "delayed"))
                .isZero();
        assertThatThrownBy(() -> fanout.rebuilds().start("delayed"))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("repartitioned");

        fanout.children().resume("paused");
        fanout.children().delay("delayed", Duration.ofMillis(1));

        assertThat(repartition.await(PATIENCE)).isTrue();
        assertExactlyOnceInOrder(database, "paused");
        assertExactlyOnceInOrder(database, "delayed");
        assertAuditBalances(database);
    }

    @Test
    void a_rebuild_and_a_child_from_the_beginning_get_the_events_of_all_sets() throws Exception {
        Fanout<Connection> first = started(
                withTable("table").child("jobs", child -> child.of(STREAM).queue()));
        appendToAll(first);
        assertExactlyOnceInOrder(database, "table");
        assertThat(first.repartition(STREAM, 3).await(PATIENCE)).isTrue();
        appendToAll(first);
        assertExactlyOnceInOrder(database, "table");
        assertThatIllegalArgumentException()
                .isThrownBy(() ->
                        first.queue("jobs").register(InstanceSpec.of("late").fromBeginning()))
                .withMessageContaining("repartitioned");
        first.close();

        Fanout<Connection> fanout = started(withTable("table")
                .child("jobs", child -> child.of(STREAM).queue())
                .child(
                        "late",
                        child -> child.of(STREAM)
                                .transactional(new Deliveries("late"))
                                .fromBeginning()));
        database.execute("delete from delivery where child = 'table' and version = 1");
        fanout.rebuilds().start("table");
        appendToAll(fanout);

        assertThat(fanout.rebuilds().await("table", PATIENCE, progress -> {}).map(Rebuild::state))
                .contains(Rebuild.State.DONE);
        assertExactlyOnceInOrder(database, "table");
        assertExactlyOnceInOrder(database, "late");
        assertAuditBalances(database);
    }

    private boolean passesUnlessBroken(Event event) {
        if (broken.get() && event.entity().id().equals("asset-7")) {
            throw new IllegalStateException("broken");
        }
        return true;
    }

    private FanoutBuilder<Connection> withTable(String name) {
        return Engines.on(pool, 2).child(name, child -> child.of(STREAM).transactional(new Deliveries(name)));
    }

    private Fanout<Connection> built(FanoutBuilder<Connection> builder) {
        Fanout<Connection> fanout = builder.build();
        engines.add(fanout);
        return fanout;
    }

    private Fanout<Connection> started(FanoutBuilder<Connection> builder) {
        Fanout<Connection> fanout = built(builder);
        fanout.start();
        return fanout;
    }

    private static List<Appended> appendToAll(Fanout<Connection> fanout) throws Exception {
        return fanout.inTransaction(tx -> fanout.append(tx, oneEventEach()));
    }

    private static List<Append> oneEventEach() {
        return IntStream.range(0, ASSETS)
                .mapToObj(asset -> Engines.renamed("asset-" + asset))
                .toList();
    }

    private static void until(Callable<Boolean> condition) {
        Awaitility.await().atMost(PATIENCE).until(condition);
    }
}
