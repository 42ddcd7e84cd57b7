// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Notifications;
import dev.fanout.internal.store.Outbox;
import dev.fanout.postgres.internal.jdbc.ChannelNames;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the payload of a publication's notification, from the publishing statements to the listener. */
@FanoutTest
@Tag("long")
class PublishedNotificationTest {

    private static final String ALL = "all";

    private final TestDatabase database;
    private final Parts parts;
    private final ChannelNames channels;
    private final Lease lease;
    private final BlockingQueue<String> calls = new LinkedBlockingQueue<>();

    PublishedNotificationTest(TestDatabase database) {
        this.database = database;
        this.parts = Parts.open(database.pool(1), database.dataSource());
        this.channels = new ChannelNames(database.name(), new SchemaName("fanout"));
        this.lease = parts.lease(Parts.LANE);
    }

    @BeforeEach
    void listen() throws InterruptedException {
        parts.wakes.listen(new Receiver());
        until("connected");
    }

    @AfterEach
    void close() {
        parts.close();
    }

    @ParameterizedTest(name = "{0} rows, with events: {1}")
    @CsvSource({"6, true", "6, false", "30, true", "30, false"})
    void a_publication_sends_one_notification_with_its_own_streams(int rows, boolean withEvents) throws Exception {
        append(rows, "101 + id % 3");
        publish(withEvents, true);
        append(rows, "104");
        publish(withEvents, false);
        publish(withEvents, true);
        append(rows, "105");
        publish(withEvents, true);

        assertThat(received()).containsExactly("[101, 102, 103]", "[105]");
    }

    @Test
    void a_list_that_does_not_fit_into_the_payload_wakes_all_readers() throws Exception {
        // With its comma, a number takes ten bytes.
        append(800, "100000000 + id");
        publish(false, true);
        assertThat(received())
                .singleElement()
                .satisfies(streams -> assertThat(streams.split(",")).hasSize(800));

        append(801, "100000000 + id");
        publish(false, true);
        assertThat(received()).containsExactly(ALL);
    }

    @Test
    void a_payload_that_is_no_list_of_numbers_wakes_all_readers() throws Exception {
        for (String payload : List.of("", "orders", "7,", ",7", "7,x", "7 8", "-1", "99999999999")) {
            database.text("select pg_notify(?, ?) is null", channels.published(), payload);

            assertThat(received()).as("'%s'", payload).containsExactly(ALL);
        }
    }

    /** Adds outbox rows, with an SQL expression for their streams. */
    private void append(int rows, String stream) throws Exception {
        parts.append(
                database.dataSource(),
                IntStream.range(0, rows).mapToObj(i -> "a" + i).toArray(String[]::new));
        database.execute("update fanout.outbox set stream = " + stream);
    }

    private void publish(boolean withEvents, boolean announce) {
        parts.outbox.publish(new Outbox.Request(
                lease, 0, Frontier.START, false, true, 4096, 4 << 20, withEvents, Map.of(), announce));
    }

    /** Notifications arrive in commit order, so a later one marks the end. */
    private List<String> received() throws InterruptedException {
        database.execute("notify " + channels.requests());
        return until("asked");
    }

    private List<String> until(String end) throws InterruptedException {
        List<String> before = new ArrayList<>();
        while (true) {
            String call = calls.poll(1, TimeUnit.MINUTES);
            assertThat(call).as("'%s' after %s", end, before).isNotNull();
            if (end.equals(call)) {
                return before;
            }
            before.add(call);
        }
    }

    private final class Receiver implements Notifications.Listener {
        @Override
        public void appended(int lane) {}

        @Override
        public void published() {
            calls.add(ALL);
        }

        @Override
        public void published(Set<Integer> streams) {
            calls.add(new TreeSet<>(streams).toString());
        }

        @Override
        public void released() {}

        @Override
        public void asked() {
            calls.add("asked");
        }

        @Override
        public void connected() {
            calls.add("connected");
        }
    }
}
