// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.spring.boot.upgrade.HotelApplication.BAD;
import static dev.fanout.spring.boot.upgrade.OrderApplication.TIMEOUT;
import static dev.fanout.spring.boot.upgrade.OrderApplication.deliveries;
import static dev.fanout.spring.boot.upgrade.OrderApplication.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.HistoryPolicy;
import dev.fanout.spring.boot.upgrade.HotelApplication;
import dev.fanout.spring.boot.upgrade.HotelApplication.Booked;
import dev.fanout.spring.boot.upgrade.HotelApplication.Cancelled;
import dev.fanout.spring.boot.upgrade.HotelApplication.Charged;
import dev.fanout.spring.boot.upgrade.HotelApplication.Clicked;
import dev.fanout.spring.boot.upgrade.HotelApplication.DepositRequested;
import dev.fanout.spring.boot.upgrade.HotelApplication.Registered;
import dev.fanout.spring.boot.upgrade.HotelApplication.Reviewed;
import dev.fanout.spring.boot.upgrade.HotelApplication.StayEnded;
import dev.fanout.spring.boot.upgrade.HotelApplication.Version;
import dev.fanout.spring.boot.upgrade.HotelApplication.WakeUpRequested;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.context.ApplicationContext;

/**
 * Writes the dump of release 0.12.0 that the starter's {@code HotelUpgradeTest} opens.
 *
 * <ol>
 *   <li>The starter gives its default streams a window of 7 days. The application also declares that window for "click". An
 *       operator sets it for the declared stream "stays", and sets 30 days for the default stream "review".
 *   <li>The booking "old" is backdated by ten days, and the release prunes its two events.
 *   <li>The second version narrows the filter of "mail", and widens that of "pay". The third returns to the first filter of
 *       "pay". Both handlers then filter a cancellation.
 *   <li>The joining handler "folio" parks a guest, and charges pass it. A second event of the guest waits.
 *   <li>"deposit" uses up both attempts of an event, and has no fallback. A second event of the entity waits.
 *   <li>An item of the queue "invoices" dies of an ordinary exception.
 *   <li>"thank" is paused, and has not read three records. One booking stays in the outbox.
 * </ol>
 */
final class HotelDumpGenerator {

    private static final String OLD_EVENTS = """
            select count(*) from fanout.event e join fanout.entity n on n.no = e.entity_no where n.id = 'old'""";

    private HotelDumpGenerator() {}

    /** Takes the output directory. */
    public static void main(String[] args) throws Exception {
        try (PostgresServer server = PostgresServer.start();
                TestDatabase database = server.createDatabase()) {
            database.execute("""
                    create table public.delivery (
                        no bigint generated always as identity, handler text, id text, number int)""");
            DataSource pool = database.pool(24);
            HotelApplication.runner(pool, Version.MAILS_CANCELLATIONS, false)
                    // Retention runs every 60 reconcile intervals.
                    .withPropertyValues("fanout.reconcile-interval=50ms")
                    .run(context -> prune(context, database));
            HotelApplication.runner(pool, Version.REFUNDS_CANCELLATIONS, false).run(context -> {
                publish(context, new Cancelled("ann", 2));
                Drained.await(context.getBean(Fanout.class), TIMEOUT);
            });
            HotelApplication.runner(pool, Version.IGNORES_CANCELLATIONS, true).run(context -> {
                Fanout<?> fanout = context.getBean(Fanout.class);
                publish(context, new Cancelled("bob", 2), new Booked("bob", 3));
                Drained.await(fanout, TIMEOUT);
                fail(context, fanout);

                fanout.children().pause("thank");
                context.stop();
            });
            HotelApplication.runner(pool, Version.IGNORES_CANCELLATIONS, true).run(context -> {
                publish(context, new Reviewed("ann", 2), new Reviewed("ann", 3), new Reviewed("ann", 4));
                await().atMost(TIMEOUT).until(() -> database.number("select count(*) from fanout.outbox") == 0);
                context.stop();
                publish(context, new Booked("ann", 3));
            });
            assertThat(database.number("select count(*) from fanout.outbox")).isEqualTo(1);
            assertThat(deliveries(database))
                    .contains("mail ann 1", "pay ann 1,2", "mail bob 1,3", "pay bob 1,3", "declined bad 1,1", "thank ann 1");
            Dump.write(database, Path.of(args[0]), "hotel", List.of());
        }
    }

    private static void prune(ApplicationContext context, TestDatabase database) throws Exception {
        Fanout<?> fanout = context.getBean(Fanout.class);
        fanout.rebuilds().setHistoryPolicy("stays", HistoryPolicy.window(Duration.ofDays(7)));
        fanout.rebuilds().setHistoryPolicy("review", HistoryPolicy.window(Duration.ofDays(30)));
        publish(context, new Booked("old", 1), new Cancelled("old", 2));
        Drained.await(fanout, TIMEOUT);
        database.execute("""
                update fanout.event set occurred_at = occurred_at - interval '10 days';
                update fanout.log set committed_at = committed_at - interval '10 days'""");

        publish(context, new Booked("ann", 1), new Booked("bob", 1), new Registered("ann", 1), new Charged("room", 1));
        publish(context, new DepositRequested("ann", 1), new StayEnded("ann", 1), new Reviewed("ann", 1));
        publish(context, new Clicked("home", 1), new WakeUpRequested("101"));
        Drained.await(fanout, TIMEOUT);
        await().atMost(TIMEOUT).until(() -> database.number(OLD_EVENTS) == 0);
    }

    private static void fail(ApplicationContext context, Fanout<?> fanout) {
        publish(context, new Registered(BAD, 1), new Registered(BAD, 2), new StayEnded(BAD, 1));
        publish(context, new DepositRequested(BAD, 1), new DepositRequested(BAD, 2));
        // The successes of other entities show that the failures are no outage.
        await().atMost(TIMEOUT).pollInterval(Duration.ofSeconds(2)).until(() -> {
            publish(context, new Charged("other-1", 1), new StayEnded("other-1", 1));
            return !fanout.children().parked("folio").isEmpty()
                    && fanout.children().parked("deposit").stream().anyMatch(parked -> parked.attempts() == 2)
                    && !fanout.queue("invoices").allDead(1).isEmpty()
                    && fanout.inspect().problems(fanout.status()).stream()
                            .anyMatch(problem -> problem.kind().equals("order_broken"));
        });
        Drained.await(fanout, TIMEOUT);
    }
}
