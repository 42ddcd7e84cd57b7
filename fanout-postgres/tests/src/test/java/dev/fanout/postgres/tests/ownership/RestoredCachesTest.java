// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.ownership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.Queue.Item;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Diary;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** After a restore, no process serves what it cached of the lost history. */
@FanoutTest
@Tag("long")
class RestoredCachesTest {

    private static final String QUEUE = "work";

    private TestDatabase database;

    @BeforeEach
    void createDatabase(PostgresServer server) {
        database = server.createDatabase();
    }

    @AfterEach
    void dropDatabase() {
        database.close();
    }

    private FanoutBuilder<Connection> withQueue() {
        return Fanout.builder(PostgresStore.of(database.pool(4))).settings(Engines.BRISK).stream(
                        Engines.STREAM, s -> s.entities("asset").partitions(1).partitioner(Partitioner.TENANT))
                .child(QUEUE, child -> child.of(Engines.STREAM).queue());
    }

    private static void append(Fanout<Connection> fanout, String value) {
        Engines.again(fanout, tx -> fanout.append(tx, Append.to("asset", "x").eventJson("set", "\"" + value + "\"")));
    }

    private static Item take(Fanout<Connection> fanout) {
        Queue queue = fanout.queue(QUEUE);
        List<Item> items = Awaitility.await()
                .atMost(Engines.PATIENCE)
                .until(() -> queue.claim(1, Duration.ofMinutes(5)), found -> !found.isEmpty());
        queue.acknowledge(items);
        return items.get(0);
    }

    @Test
    void a_process_that_only_consumes_gets_the_new_event_when_another_reports_the_restore() {
        try (Fanout<Connection> consumer = withQueue().build()) {
            consumer.queue(QUEUE).register(InstanceSpec.of("worker"));
            TableBackup backup = new TableBackup(database);
            try (Fanout<Connection> runner = withQueue().build()) {
                runner.start();
                append(runner, "lost");
                assertThat(take(consumer).event().payload().json()).contains("lost");
            }
            backup.restore();
            try (Fanout<Connection> runner = withQueue().build()) {
                runner.restored();
                runner.start();
                append(runner, "new");
                append(runner, "newer");

                Item item = take(consumer);
                assertThat(item.event().payload().json()).contains("new");
                assertThat(item.event().incarnation())
                        .isPositive()
                        .isEqualTo(database.number("select max(no) from fanout.incarnation"));
                assertThat(item.event().tenantSequence()).isEqualTo(1);
                assertThat(take(consumer).event().tenantSequence()).isEqualTo(2);
            }
        }
    }

    @Test
    void an_item_is_not_labelled_with_the_lost_instance_that_had_its_number() {
        try (Fanout<Connection> consumer = withQueue().build()) {
            TableBackup backup = new TableBackup(database);
            try (Fanout<Connection> runner = withQueue().build()) {
                runner.queue(QUEUE).register(InstanceSpec.of("lost"));
                runner.start();
                append(runner, "a");
                take(consumer);
            }
            backup.restore();
            try (Fanout<Connection> runner = withQueue().build()) {
                runner.restored();
                runner.queue(QUEUE).register(InstanceSpec.of("new"));
                runner.start();
                append(runner, "b");
                Awaitility.await()
                        .atMost(Engines.PATIENCE)
                        .until(() -> database.number("select count(*) from fanout.queue_item") == 1);

                assertThat(take(consumer).instance()).isEqualTo("new");
            }
        }
    }

    @Test
    void a_node_joins_again_if_another_process_got_its_number() {
        Diary diary = new Diary();
        try (Fanout<Connection> fanout = Engines.started(database.pool(4), diary)) {
            diary.awaitLine("x", Engines.append(fanout, "x"));
            database.execute("update fanout.node set name = 'joined after the restore'");

            Awaitility.await()
                    .atMost(Engines.PATIENCE)
                    .until(() -> database.number("select max(id) from fanout.node") > 1);
            diary.awaitLine("x", Engines.append(fanout, "x"));
        }
    }

    @Test
    void a_stream_and_a_child_that_are_newer_than_the_backup_are_registered_again() {
        Fanout.builder(PostgresStore.of(database.pool(2))).stream("other", s -> s.entities("other"))
                .build()
                .close();
        TableBackup backup = new TableBackup(database);
        Diary diary = new Diary();
        try (Fanout<Connection> fanout = Engines.on(database.pool(4))
                .child(Engines.CHILD, child -> child.of(Engines.STREAM).projection(diary))
                .build()) {
            backup.restore();
            fanout.restored();
            fanout.start();
            Engines.append(fanout, "x");

            diary.awaitLine("x", 1);
        }
    }

    @Test
    void a_process_that_only_appends_finds_the_new_number_of_its_stream() {
        Fanout.builder(PostgresStore.of(database.pool(2))).stream("other", s -> s.entities("other"))
                .build()
                .close();
        TableBackup backup = new TableBackup(database);
        try (Fanout<Connection> appender = Engines.on(database.pool(2)).build()) {
            backup.restore();
            database.text("select nextval(pg_get_serial_sequence('fanout.stream', 'no'))");
            Diary diary = new Diary();
            try (Fanout<Connection> runner = Engines.started(database.pool(4), diary)) {
                runner.restored();

                Awaitility.await().atMost(Engines.PATIENCE).until(() -> {
                    Engines.append(appender, "x");
                    return diary.size() > 0;
                });
            }
        }
    }
}
