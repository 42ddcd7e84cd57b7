// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.spring.boot.upgrade.CinemaApplication.BAD;
import static dev.fanout.spring.boot.upgrade.OrderApplication.TIMEOUT;
import static dev.fanout.spring.boot.upgrade.OrderApplication.deliveries;
import static dev.fanout.spring.boot.upgrade.OrderApplication.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.spring.boot.upgrade.CinemaApplication;
import dev.fanout.spring.boot.upgrade.CinemaApplication.Joined;
import dev.fanout.spring.boot.upgrade.CinemaApplication.Left;
import dev.fanout.spring.boot.upgrade.CinemaApplication.PosterOrdered;
import dev.fanout.spring.boot.upgrade.CinemaApplication.Premiered;
import dev.fanout.spring.boot.upgrade.CinemaApplication.Refunded;
import dev.fanout.spring.boot.upgrade.CinemaApplication.SnackSold;
import dev.fanout.spring.boot.upgrade.CinemaApplication.Sold;
import dev.fanout.spring.boot.upgrade.CinemaApplication.Version;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.context.ApplicationContext;

/**
 * Writes the dump of release 0.13.0 that the starter's {@code CinemaUpgradeTest} opens.
 *
 * <ol>
 *   <li>The database claims the store of "search".
 *   <li>A version that adds refunds to "pay" is rolled back. A refund then waits for that filter, and a second sale of its ticket
 *       waits behind it.
 *   <li>"members" is paused. A member leaves and is erased, which keeps the unread deletion.
 *   <li>"mail" is paused with unread records. It then gains films, and so moves to its own stream, where further records wait.
 *   <li>A job of the queue "posters" fails until its retries end. It is dead, and holds back a second job of its entity.
 *   <li>"revenue" doubles its price, and is rebuilt into a copy of its table. An outage stops the replay at the third of four events.
 *       A fifth event then reaches only the live table.
 *   <li>One film stays in the outbox.
 * </ol>
 */
final class CinemaDumpGenerator {

    private CinemaDumpGenerator() {}

    /** Takes the output directory. */
    public static void main(String[] args) throws Exception {
        try (PostgresServer server = PostgresServer.start();
                TestDatabase database = server.createDatabase()) {
            database.execute("""
                    create table public.delivery (
                        no bigint generated always as identity, handler text, id text, number int);
                    create table public.revenue (id text primary key, cents int);
                    create table public.member (id text primary key, address text);
                    create table public.search_marker as select ''::text as owners""");
            DataSource pool = database.pool(24);
            CinemaApplication.runner(pool, Version.FIRST, false).run(context -> {
                publish(context, new Sold("ann", 1), new Premiered("dune", 1), new PosterOrdered("dune", 1));
                publish(context, new Joined("ann", "1 Elm Road"), new Joined("bob", "2 Oak Road"));
                for (String snack : List.of("popcorn", "cola", BAD, "nachos")) {
                    publish(context, new SnackSold(snack));
                }
                Drained.await(context.getBean(Fanout.class), TIMEOUT);
            });
            CinemaApplication.runner(pool, Version.PAYS_REFUNDS, false).run(context -> {
                publish(context, new Sold("bob", 1), new Refunded("bob", 2));
                Drained.await(context.getBean(Fanout.class), TIMEOUT);
                context.getBean(Fanout.class).children().pause("mail");
                context.getBean(Fanout.class).children().pause("members");
            });
            CinemaApplication.runner(pool, Version.FIRST, false).run(context -> {
                Fanout<?> fanout = context.getBean(Fanout.class);
                publish(context, new Refunded("ann", 2), new Sold("ann", 3), new Sold("bob", 3));
                awaitDeliveries(database, "pay bob 1,2,3");
                await().atMost(TIMEOUT).until(() -> !fanout.children().parked("pay").isEmpty());

                publish(context, new Left("bob"));
                assertThat(fanout.erase(EntityRef.of("member", "bob"))).isTrue();
            });
            // The replay commits two events at a time.
            var last = CinemaApplication.runner(pool, Version.MAILS_PREMIERES, true)
                    .withPropertyValues("fanout.slab-records=2");
            last.run(context -> {
                publish(context, new Premiered("dune", 2), new Sold("bob", 4));
                awaitDeliveries(database, "search dune 1,2", "pay bob 1,2,3,4");
                holdJob(context, database);
                beginRebuild(context, database);
                context.stop();
                publish(context, new Premiered("dune", 3));
            });
            assertThat(database.number("select count(*) from fanout.outbox")).isEqualTo(1);
            assertThat(deliveries(database))
                    .containsExactlyInAnyOrder(
                            "mail ann 1",
                            "mail bob 1",
                            "pay ann 1",
                            "pay bob 1,2,3,4",
                            "posters dune 1",
                            "search dune 1,2");
            Dump.write(database, Path.of(args[0]), "cinema", List.of());
        }
    }

    private static void holdJob(ApplicationContext context, TestDatabase database) {
        Fanout<?> fanout = context.getBean(Fanout.class);
        publish(context, new PosterOrdered(BAD, 1), new PosterOrdered(BAD, 2));
        await().atMost(TIMEOUT).until(() -> {
            // The successes of another entity show that the failures are no outage.
            publish(context, new PosterOrdered("other-1", 1));
            // Skips the pauses, which add up to three days.
            database.execute("update fanout.queue_held set due_at = now() where state = 'WAITING' and due_at > now()");
            return database.number("select count(*) from fanout.queue_held where holds_entity") == 1;
        });
        assertThat(fanout.queue("posters").allDead(10)).hasSize(1);
    }

    private static void beginRebuild(ApplicationContext context, TestDatabase database) {
        Fanout<?> fanout = context.getBean(Fanout.class);
        fanout.rebuilds().start("revenue");
        String schemas = "select nspname from pg_namespace where nspname like 'fanout_copy%'";
        await().atMost(TIMEOUT).until(() -> !database.column(schemas).isEmpty());
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(database.column("select id from " + database.text(schemas) + ".revenue"))
                        .containsExactlyInAnyOrder("popcorn", "cola"));
        publish(context, new SnackSold("popcorn"));
        await().atMost(TIMEOUT).until(() -> database.number("select cents from revenue where id = 'popcorn'") == 300);
        assertThat(fanout.rebuilds().latest("revenue").orElseThrow().state()).isEqualTo(Rebuild.State.FILLING);
    }

    private static void awaitDeliveries(TestDatabase database, String... lines) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(deliveries(database)).contains(lines));
    }
}
