// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static dev.fanout.postgres.tests.kit.Engines.STREAM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The first interval is short. The tests backdate failures to reach the second one. */
@FanoutTest
@Tag("long")
class RetryScheduleTest {

    private static final Duration[] SCHEDULE = {Duration.ofMillis(100), Duration.ofHours(1)};

    private final TestDatabase database;
    private final HikariDataSource pool;
    private final List<Fanout<Connection>> engines = new ArrayList<>();
    private final List<String> applied = new CopyOnWriteArrayList<>();
    private volatile boolean down = true;

    RetryScheduleTest(TestDatabase database) {
        this.database = database;
        database.reset();
        this.pool = database.pool(8);
    }

    @AfterEach
    void close() {
        engines.forEach(Fanout::close);
        pool.close();
    }

    @Test
    @Tag("sample")
    void parked_entities_follow_the_schedule_across_a_restart_on_two_nodes() {
        ChildSpec<Connection> child = child().projection(this::handle);
        Fanout<Connection> first = start(child);
        Engines.append(first, "rejected");
        Engines.append(first, "failing");
        Engines.append(first, "failing");
        awaitRows("select scheduled_retries from fanout.parked_entity where wish is null order by 1", "0", "1");
        first.close();
        start(child);
        start(child);

        // A takeover brings an uncounted retry, which starts the interval again.
        await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
            database.execute("update fanout.parked_entity set last_tried_at = last_tried_at - interval '1 hour'"
                    + " where scheduled_retries < 2");
            assertThat(database.number("select max(scheduled_retries) from fanout.parked_entity where wish is null"))
                    .isEqualTo(2);
        });
        down = false;
        await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
            database.execute("update fanout.parked_entity set last_tried_at = last_tried_at - interval '1 hour'");
            assertThat(applied).hasSize(2);
        });

        awaitRows("select cause || asks from fanout.parked_entity", "rejected0");
        assertThat(applied).containsExactly("failing/1", "failing/2");
    }

    @Test
    void items_follow_the_schedule() {
        Fanout<Connection> fanout = start(child().queue());
        fanout.queue("work").register(InstanceSpec.of("worker"));
        fanout.queue("work").consume(ConsumerSpec.of(item -> handle(item.event())));
        Engines.append(fanout, "rejected");
        Engines.append(fanout, "failing");
        awaitRows(
                "select state from fanout.queue_held where state = 'DEAD' or due_at > now() + interval '30 minutes' order by 1",
                "DEAD",
                "WAITING");

        down = false;
        database.execute("update fanout.queue_held set due_at = due_at - interval '1 hour'");

        awaitRows("select cause || attempts from fanout.queue_held", "rejected1");
        assertThat(applied).containsExactly("failing/1");
    }

    @Test
    void entities_that_an_instance_filter_has_parked_follow_the_schedule() {
        Fanout<Connection> fanout = start(child().queue());
        fanout.queue("work").register(InstanceSpec.of("worker").filter("check"));
        Engines.append(fanout, "failing");
        awaitRows(
                "select scheduled_retries from fanout.queue_block where parked and tried_at < now() - interval '1 second'",
                "1");

        down = false;
        database.execute("update fanout.queue_block set tried_at = tried_at - interval '1 hour'");

        awaitRows("select version from fanout.queue_item", "1");
    }

    @Test
    void an_interval_out_of_range_is_refused() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> child().retrySchedule(Duration.ZERO))
                .withMessageContainingAll("work", "1 ms to 365 days");
    }

    private static ChildSpec<Connection> child() {
        return ChildSpec.<Connection>named("work").of(STREAM).retrySchedule(SCHEDULE);
    }

    private Outcome handle(Event event) {
        if (event.entity().id().equals("rejected")) {
            return Outcome.park("rejected");
        }
        if (down) {
            throw new IllegalStateException("status 503");
        }
        applied.add(event.entity().id() + "/" + event.version());
        return Outcome.applied();
    }

    private Fanout<Connection> start(ChildSpec<Connection> child) {
        Fanout<Connection> fanout = Engines.on(pool)
                .settings(Engines.BRISK.attempts(1).undecidedFor(Duration.ofMillis(200)))
                .instanceFilter("check", config -> event -> handle(event).acknowledged())
                .child(child.name(), _ -> child)
                .build();
        engines.add(fanout);
        fanout.start();
        return fanout;
    }

    private void awaitRows(String sql, String... expected) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(database.column(sql)).containsExactly(expected));
    }
}
