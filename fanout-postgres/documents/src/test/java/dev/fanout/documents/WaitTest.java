// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Applied;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Waits for backfills, refreshes and repairs. */
@FanoutTest
@Tag("long")
class WaitTest {

    private final TestDatabase database;

    WaitTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void createTables() {
        Node.reset(database);
        Shop.create(database, 30);
    }

    @Test
    void a_wait_covers_a_paced_backfill_and_refresh_and_no_delivery_fails() {
        List<String> failed = new CopyOnWriteArrayList<>();
        FanoutListener listener = new FanoutListener() {
            @Override
            public void failed(String child, int partition, int attempt, @Nullable Throwable cause, Duration pause) {
                failed.add(child);
            }
        };
        Documents paced = Shop.documents().pageSize(10).refreshRate(25);
        try (Node node = new Node(database.pool(6), paced, b -> b.listener(listener))) {
            node.applied();
            assertThat(Node.stored(database)).hasSize(30);

            database.execute("set session_replication_role = replica; update product set name = 'unseen';"
                    + " reset session_replication_role");
            node.documents.refresh();
            node.applied();
            assertThat(Node.stored(database)).isEqualTo(Shop.expected(database));

            // The partitioned table records one change per row, so one batch exceeds a page.
            database.execute("update review set stars = stars + 1");
            node.applied();
            assertThat(Node.stored(database)).isEqualTo(Shop.expected(database));
            assertThat(failed).isEmpty();
        }
    }

    @Test
    void neither_a_backfill_nor_a_wait_through_a_child_stream_depends_on_the_relays_linger() {
        Duration linger = Duration.ofSeconds(10);
        List<String> copied = new CopyOnWriteArrayList<>();
        try (Node node = new Node(
                database.pool(6),
                Shop.documents().pageSize(2).refreshRate(25),
                b -> b.settings(Settings.defaults().relayLinger(linger)).stream(
                                "copies", stream -> stream.partitions(1))
                        .child("forward", child -> child.of(Shop.documents().name()).stream("copies"))
                        .child(
                                "copy",
                                child -> child.of("copies").projection(event -> {
                                    copied.add(event.payload().json());
                                    return Outcome.applied();
                                })))) {
            // One linger for each of the 15 pages would exceed the time limit.
            Node.eventually(
                    () -> assertThat(node.documents.state().backfilled()).isTrue());
            node.applied();

            database.execute("update product set name = 'lingered' where id = 1");

            assertThat(node.documents.awaitApplied("copy", linger.minusSeconds(2)))
                    .isEqualTo(Applied.APPLIED);
            assertThat(copied).anyMatch(json -> json.contains("lingered"));
        }
    }

    @Test
    void a_wait_covers_the_backfill_and_the_changes_of_a_child_of_an_including_stream() {
        String name = Shop.documents().name();
        try (Node node = new Node(database.pool(6), Shop.documents())) {
            node.applied();
        }
        CountDownLatch proceed = new CountDownLatch(1);
        List<String> joined = new CopyOnWriteArrayList<>();
        try (Node node = new Node(
                database.pool(8),
                Shop.documents(),
                b -> b.stream("orders", stream -> stream.entities("order")).stream(
                                "both", stream -> stream.including(name, "orders"))
                        .stream("unrelated", stream -> stream.including("orders"))
                        .child("other", child -> child.of("unrelated").projection(event -> Outcome.applied()))
                        .child(
                                "joined",
                                child -> child.of("both").fromHistory().projection(event -> {
                                    proceed.await();
                                    joined.add(event.payload().json());
                                    return Outcome.applied();
                                })))) {
            try {
                node.applied();
                assertThat(node.documents.awaitApplied("joined", Duration.ofSeconds(1)))
                        .isEqualTo(Applied.TIMED_OUT);
            } finally {
                proceed.countDown();
            }
            assertThat(node.documents.awaitApplied("joined", Node.PATIENCE)).isEqualTo(Applied.APPLIED);
            assertThat(joined).hasSize(30);

            database.execute("update product set name = 'all' where id = 1");
            assertThat(node.documents.awaitApplied("joined", Node.PATIENCE)).isEqualTo(Applied.APPLIED);
            assertThat(joined).hasSize(31);
            database.execute("update product set name = 'one' where id = 1");
            assertThat(node.documents.awaitApplied("joined", 1, Node.PATIENCE)).isEqualTo(Applied.APPLIED);
            assertThat(joined).hasSize(32);

            assertThatThrownBy(() -> node.documents.awaitApplied("other", Node.PATIENCE))
                    .hasMessageContaining("does not read documents");
        }
    }

    @Test
    void a_wait_does_not_succeed_until_what_the_triggers_missed_is_repaired() {
        try (Node node = new Node(database.pool(6), Shop.documents())) {
            assertThat(node.documents.awaitApplied("store", 30, Node.PATIENCE)).isEqualTo(Applied.APPLIED);
            assertThat(Node.stored(database)).containsKey("30");
            String function = database.text(
                    "select tgfoid::regproc::text from pg_trigger where tgname like 'fanout_product_brand%' limit 1");
            for (String fault :
                    List.of("alter table brand disable trigger user", "drop function " + function + " cascade")) {
                database.execute(fault + "; update brand set name = name || '!'");
                assertThat(node.documents.awaitApplied("store", Node.PATIENCE)).isEqualTo(Applied.PARKED);
                assertThat(node.documents.awaitApplied("store", 1, Node.PATIENCE))
                        .isEqualTo(Applied.PARKED);

                database.execute(Shop.documents().triggerSql(database.dataSource()));
                database.execute("alter table brand enable trigger user");
                node.applied();
                assertThat(Node.stored(database)).isEqualTo(Shop.expected(database));
            }
        }
    }
}
