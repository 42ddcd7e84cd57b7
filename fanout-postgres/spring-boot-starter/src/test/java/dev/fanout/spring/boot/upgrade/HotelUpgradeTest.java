// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.upgrade;

import static dev.fanout.spring.boot.upgrade.HotelApplication.BAD;
import static dev.fanout.spring.boot.upgrade.OrderApplication.TIMEOUT;
import static dev.fanout.spring.boot.upgrade.OrderApplication.deliveries;
import static dev.fanout.spring.boot.upgrade.OrderApplication.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.upgrade.HotelApplication.Booked;
import dev.fanout.spring.boot.upgrade.HotelApplication.Cancelled;
import dev.fanout.spring.boot.upgrade.HotelApplication.Charged;
import dev.fanout.spring.boot.upgrade.HotelApplication.Clicked;
import dev.fanout.spring.boot.upgrade.HotelApplication.StayEnded;
import dev.fanout.spring.boot.upgrade.HotelApplication.Version;
import dev.fanout.spring.boot.upgrade.HotelApplication.WakeUpRequested;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Opens a dump of schema V53 that release 0.12.0 wrote. {@code .ci/upgrade-dumps/HotelDumpGenerator.java} describes it. */
@FanoutTest
@Tag("long")
class HotelUpgradeTest {

    private static final String EVENTS =
            "select concat_ws(' ', seq, id, entity_no, version, type, streams, payload) from fanout.event";
    private static final String POLICIES = "select name || ' ' || history from fanout.stream";
    private static final String PRUNED =
            "select s.name || ' ' || p.before from fanout.pruned p join fanout.stream s on s.no = p.stream";
    private static final String REVIEWS = "stream = (select no from fanout.stream where name = 'review')";

    private final TestDatabase database;
    private final DataSource pool;

    HotelUpgradeTest(PostgresServer server) throws Exception {
        database = server.createDatabase();
        Dump.load(database, "hotel");
        pool = database.pool(24);
    }

    @AfterEach
    void dropDatabase() {
        database.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_failed_events_keep_their_state_and_each_event_applies_once(boolean restored) throws Exception {
        if (!restored) {
            database.execute(PaymentUpgradeTest.ADOPT_DATABASE);
        }
        List<String> events = database.column(EVENTS);

        hotel(true).run(context -> {
            Fanout<?> fanout = context.getBean(Fanout.class);
            assertParked(fanout, "folio");
            assertParked(fanout, "deposit");
            assertThat(fanout.queue("invoices").allDead(10)).singleElement().satisfies(dead -> {
                assertThat(dead.item().event().entity().id()).isEqualTo(BAD);
                assertThat(dead.cause()).contains("invoices has failed");
            });
            assertThat(fanout.inspect().problems(fanout.status()))
                    .extracting(Problem::kind, Problem::subject)
                    .contains(tuple("order_broken", "folio"));

            // Both attempts are used up, so a requeue allows one more call.
            assertThat(fanout.children().requeue("deposit")).isEqualTo(1);
            await().atMost(TIMEOUT)
                    .until(() -> fanout.children().parked("deposit").get(0).attempts() == 3);
        });

        hotel(false).run(context -> {
            Fanout<?> fanout = context.getBean(Fanout.class);
            publish(context, new Charged("room", 2), new StayEnded("ann", 2));
            publish(context, new Clicked("home", 2), new WakeUpRequested("102"));
            // Nothing has requeued this guest, so only its automatic retry can deliver it.
            awaitDeliveries("folio bad 1,2", "folio room 1,2", "invoices ann 1,2");
            assertThat(deliveries(database))
                    .contains("thank ann 1")
                    .noneMatch(line -> line.startsWith("deposit bad") || line.startsWith("invoices bad"));

            assertThat(fanout.children().requeue("deposit")).isEqualTo(1);
            assertThat(fanout.queue("invoices").requeueAll()).isEqualTo(1);
            assertThat(fanout.children().resume("thank")).isTrue();
            awaitDeliveries("deposit bad 1,2", "invoices bad 1", "thank ann 1,2,3,4");
            Drained.await(fanout, TIMEOUT);
        });

        assertThat(database.column(EVENTS)).containsAll(events);
        assertThat(deliveries(database))
                .containsExactlyInAnyOrder(
                        "mail old 1,2",
                        "mail ann 1,3",
                        "mail bob 1,3",
                        "pay old 1",
                        "pay ann 1,2,3",
                        "pay bob 1,3",
                        "folio ann 1",
                        "folio bad 1,2",
                        "folio room 1,2",
                        "deposit ann 1",
                        "declined bad 1,1,1",
                        "deposit bad 1,2",
                        "invoices ann 1,2",
                        "invoices bad 1",
                        "thank ann 1,2,3,4",
                        "count home 1,2",
                        "wake 101 1",
                        "wake 102 1");
    }

    @Test
    void the_streams_have_their_history_policies_and_what_was_pruned_stays_recorded() throws Exception {
        database.execute(PaymentUpgradeTest.ADOPT_DATABASE);
        List<String> pruned = database.column(PRUNED);
        assertThat(pruned).singleElement().asString().startsWith("booking ");

        hotel(false)
                .run(context -> assertThat(
                                context.getBean(Fanout.class).status().historyFrom())
                        .isPresent());

        assertThat(database.column(PRUNED)).isEqualTo(pruned);
        assertThat(database.column(POLICIES))
                .containsExactlyInAnyOrder(
                        // The starter had chosen 7 days for these.
                        "booking all",
                        "charge all",
                        "deposit all",
                        "fanout-unordered all",
                        // The application declares this one, and an operator set the last two.
                        "click 7d",
                        "stays 7d",
                        "review 30d");
    }

    @Test
    void filters_that_were_given_up_before_the_upgrade_park_nothing() throws Exception {
        database.execute(PaymentUpgradeTest.ADOPT_DATABASE);

        hotel(false).run(context -> {
            Fanout<?> fanout = context.getBean(Fanout.class);
            publish(context, new Cancelled("bob", 4), new Booked("bob", 5));

            awaitDeliveries("mail bob 1,3,5", "pay bob 1,3,5");
            assertThat(fanout.children().parked("mail")).isEmpty();
            assertThat(fanout.children().parked("pay")).isEmpty();
        });
    }

    @Test
    void retention_keeps_the_unread_records_of_a_paused_handler() throws Exception {
        database.execute(PaymentUpgradeTest.ADOPT_DATABASE);
        database.execute("update fanout.log set committed_at = committed_at - interval '8 days' where " + REVIEWS);
        String positions = "select position from fanout.log where " + REVIEWS + " order by position";
        assertThat(database.column(positions)).containsExactly("0", "1", "2", "3");

        // Retention runs every 60 reconcile intervals.
        hotel(false).withPropertyValues("fanout.reconcile-interval=50ms").run(context -> {
            // "thank" has read only the first record. One statement removes all that may go.
            await().atMost(TIMEOUT).until(() -> !database.column(positions).contains("0"));
            assertThat(database.column(positions)).containsExactly("1", "2", "3");

            context.getBean(Fanout.class).children().resume("thank");
            awaitDeliveries("thank ann 1,2,3,4");
        });
    }

    private ApplicationContextRunner hotel(boolean failing) {
        return HotelApplication.runner(pool, Version.IGNORES_CANCELLATIONS, failing);
    }

    private void awaitDeliveries(String... lines) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(deliveries(database)).contains(lines));
    }

    private static void assertParked(Fanout<?> fanout, String handler) {
        assertThat(fanout.children().parked(handler)).singleElement().satisfies(parked -> {
            assertThat(parked.entity().id()).isEqualTo(BAD);
            assertThat(parked.version()).isEqualTo(1);
            assertThat(parked.waiting()).isEqualTo(2);
            assertThat(parked.cause()).contains(handler + " has failed");
        });
    }
}
