// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Status;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Accounts;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.Shop;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.Statement;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What an attachment wrote is never mistaken for another's, nor one partition for another. */
@FanoutTest
@Tag("long")
class EpochsTest {

    private final TestDatabase database;
    private final Unruly table = new Unruly();

    EpochsTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void fresh() {
        database.reset();
    }

    /** Guards against this failure: a late save overwrote a reset of the cursor. */
    @Test
    void a_step_that_comes_late_does_not_move_the_cursor_of_a_newer_attachment() throws Exception {
        CountDownLatch reached = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        table.behaves(event -> {
            if (reached.getCount() > 0) {
                reached.countDown();
                release.await();
            }
            return Outcome.applied();
        });
        try (Yard yard = Yard.with(database, child -> child.projection(table))) {
            yard.append(Collections.nCopies(10, "a"));
            reached.await();
            long old = attachment();
            yard.fanout.children().detach(Engines.CHILD);
            yard.fanout.children().attach(Engines.CHILD);
            assertThat(attachment()).isNotEqualTo(old);
            release.countDown();
            yard.awaitDrained();
            assertThat(database.number(
                            "select coalesce(max(position), 0) from fanout.cursor where attachment = " + old))
                    .isZero();
            assertThat(yard.status().applied()).isEqualTo(10);
            List<Long> versions = table.versions("a");
            assertThat(versions.subList(versions.size() - 10, versions.size()))
                    .containsExactlyElementsOf(
                            LongStream.rangeClosed(1, 10).boxed().toList());
        }
    }

    /** Guards against this failure: the old owner's token was still good. It holds its transaction open here while its child is attached again. */
    @Test
    void an_owner_of_before_leaves_no_effect_in_its_own_transaction_and_the_new_attachment_gets_everything()
            throws Exception {
        database.execute("create table told (asset text, version bigint)");
        CountDownLatch reached = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        TransactionalProjection<Connection> projection = (event, tx) -> {
            try (Statement insert = tx.createStatement()) {
                insert.execute("insert into told values ('" + event.entity().id() + "', " + event.version() + ")");
            }
            if (reached.getCount() > 0) {
                reached.countDown();
                release.await();
            }
            return Outcome.applied();
        };
        try (Yard yard = Yard.with(database, child -> child.transactional(projection))) {
            yard.append(List.of("a", "b", "a", "c", "a"));
            reached.await();
            long old = attachment();
            attachAgain(yard);
            release.countDown();
            await().atMost(Engines.PATIENCE).until(() -> yard.status().applied() == 5);
            yard.awaitDrained();

            assertThat(database.column("select asset || version from told order by 1"))
                    .containsExactly("a1", "a2", "a3", "b1", "c1");
            assertNothingWrittenBy(old);
        }
    }

    @Test
    void an_owner_of_before_publishes_nothing_to_a_child_stream_and_the_new_attachment_everything_once()
            throws Exception {
        CountDownLatch reached = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        Predicate<Event> slow = event -> {
            if (reached.getCount() > 0) {
                reached.countDown();
                try {
                    release.await();
                } catch (InterruptedException e) {
                    throw new IllegalStateException(e);
                }
            }
            return true;
        };
        try (Yard yard = Yard.with(
                database,
                builder -> builder.stream("retries", stream -> stream).filter("slow", slow),
                child -> child.stream("retries").filter("slow"))) {
            yard.append(List.of("a", "b", "a", "c", "a"));
            reached.await();
            long old = attachment();
            attachAgain(yard);
            release.countDown();
            String retold = "select n.id || e.version from fanout.log l join fanout.event e on e.seq = l.event_seq"
                    + " join fanout.entity n on n.no = e.entity_no"
                    + " where l.stream = (select no from fanout.stream where name = 'retries') order by 1";
            await().atMost(Engines.PATIENCE).until(() -> database.column(retold).size() >= 5);
            yard.awaitDrained();

            assertThat(database.column(retold)).containsExactly("a1", "a2", "a3", "b1", "c1");
            assertNothingWrittenBy(old);
        }
    }

    private void attachAgain(Yard yard) {
        yard.fanout.children().detach(Engines.CHILD);
        yard.fanout.children().attach(Engines.CHILD);
    }

    private void assertNothingWrittenBy(long attachment) {
        assertThat(database.number("select count(*) from fanout.gate where attachment = " + attachment))
                .as("gates of the attachment that is over")
                .isZero();
        assertThat(database.number(
                        "select coalesce(max(position), 0) from fanout.cursor where attachment = " + attachment))
                .as("its cursor")
                .isZero();
    }

    /** Guards against this failure: re-attached from the beginning after its store was emptied, it got nothing: the old gates dropped it all. */
    @Test
    void a_child_that_is_attached_again_from_the_beginning_gets_everything_again_also_what_was_parked() {
        try (Yard yard = Yard.with(database, child -> child.projection(table))) {
            table.behaves(
                    event -> event.entity().id().equals("bad") ? Outcome.park("not this one") : Outcome.applied());
            yard.append(List.of("a", "bad", "b", "a", "bad"));
            yard.awaitDrained();
            assertThat(yard.parkedIds()).containsExactly("bad");
            long before = token();

            table.behaves(event -> Outcome.applied());
            yard.fanout.children().detach(Engines.CHILD);
            yard.fanout.children().attach(Engines.CHILD);
            await().atMost(Engines.PATIENCE).until(() -> table.count() == 3 + 5);
            yard.awaitDrained();
            assertThat(yard.parked()).isEmpty();
            assertThat(yard.status().applied()).isEqualTo(5);
            assertThat(yard.status().gated()).isZero();
            assertThat(token()).isGreaterThan(before);
        }
    }

    /** Whoever holds the row may be attaching or detaching: what it will say is read when it has said it. */
    @Test
    void what_an_attachment_left_is_swept_only_under_the_lock_of_its_row_and_else_the_next_time() throws Exception {
        try (Yard yard = Yard.with(database, child -> child.projection(table))) {
            yard.append(List.of("a", "b"));
            yard.awaitDrained();
        }
        long over = attachment();
        long rows = rowsOf(over);
        assertThat(rows).isPositive();
        try (PostgresStore store = PostgresStore.of(database.dataSource());
                Connection other = database.connect();
                Statement statement = other.createStatement()) {
            Storage.of(store).lifecycle().open(Shop.declaration());
            Storage.of(store).attachments().detach(Engines.CHILD);
            other.setAutoCommit(false);
            statement.execute("select from fanout.attachment where no = " + over + " for update");

            Storage.of(store).attachments().sweep(1_000);
            assertThat(rowsOf(over)).as("while another session has the row").isEqualTo(rows);

            other.rollback();
            Storage.of(store).attachments().sweep(1_000);
            assertThat(rowsOf(over)).isZero();
        }
    }

    private long rowsOf(long attachment) {
        return database.number("select (select count(*) from fanout.cursor where attachment = " + attachment
                + ") + (select count(*) from fanout.gate where attachment = " + attachment + ")");
    }

    /** Guards against this failure: lag compared one partition's cursor with another's head. */
    @Test
    void the_lag_of_a_partition_is_its_own_head_less_its_own_cursor() {
        try (Yard yard = Yard.with(database, 2, Yard.HASTY, child -> child.projection(table))) {
            yard.append(Collections.nCopies(50, "a"));
            yard.appendToEach("e", 20);
            yard.awaitDrained();
            List<Status.Child> drained = yard.fanout.status().children();
            assertThat(drained).hasSize(2).allMatch(one -> one.pending() == 0);
            assertThat(drained.get(0).head()).isNotEqualTo(drained.get(1).head());

            yard.fanout.children().pause(Engines.CHILD);
            await().atMost(Engines.PATIENCE)
                    .until(() -> database.number(
                                    "select count(*) from fanout.lease where resource like 'child/%' and node is not null")
                            == 0);
            yard.append(Collections.nCopies(7, "a"));
            await().atMost(Engines.PATIENCE).until(() -> database.number("select count(*) from fanout.log") == 77);
            assertThat(yard.fanout.status().children())
                    .extracting(Status.Child::pending)
                    .containsExactlyInAnyOrder(0L, 7L);
            yard.fanout.children().resume(Engines.CHILD);
            yard.awaitDrained();
        }
    }

    /** Retention doesn't know of parked events: their log rows go, and they must go on to the child stream all the same. */
    @Test
    void a_parked_record_of_a_child_stream_is_passed_on_after_the_log_has_dropped_it() {
        table.breaks("bad");
        try (Yard yard = Yard.with(
                database,
                builder -> builder.stream("retries", stream -> stream).filter("moody", event -> {
                    if (event.entity().id().equals("bad") && table.isBroken("bad")) {
                        throw new IllegalStateException("the filter is broken");
                    }
                    return true;
                }),
                child -> child.stream("retries").filter("moody"))) {
            yard.parkWhileOthersSucceed("bad");
            yard.append(List.of("bad", "good"));
            yard.awaitDrained();
            long assets = database.number("select no from fanout.stream where name = 'assets'");
            database.execute("delete from fanout.log l where stream = " + assets
                    + " and position < (select max(position) from fanout.log where stream = " + assets + ")");
            table.heals();
            yard.requeue();
            yard.awaitParked(List::isEmpty);
            String retold = "select e.version from fanout.log l join fanout.event e on e.seq = l.event_seq"
                    + " join fanout.entity n on n.no = e.entity_no where n.id = 'bad' and l.stream <> " + assets
                    + " order by l.position";
            await().atMost(Engines.PATIENCE).until(() -> database.column(retold).size() >= 2);
            yard.append("bad");
            yard.awaitDrained();
            await().atMost(Engines.PATIENCE)
                    .untilAsserted(() -> assertThat(database.column(retold)).containsExactly("1", "2", "3"));
            Accounts.assertConserved(database);
        }
    }

    private long attachment() {
        return database.number("select no from fanout.attachment where detached_at is null");
    }

    private long token() {
        return database.number("select max(token) from fanout.lease where resource like 'child/%'");
    }
}
