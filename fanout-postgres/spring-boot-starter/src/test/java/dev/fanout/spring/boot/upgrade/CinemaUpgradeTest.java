// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.upgrade;

import static dev.fanout.spring.boot.upgrade.CinemaApplication.BAD;
import static dev.fanout.spring.boot.upgrade.OrderApplication.TIMEOUT;
import static dev.fanout.spring.boot.upgrade.OrderApplication.deliveries;
import static dev.fanout.spring.boot.upgrade.OrderApplication.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.fanout.Children;
import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.upgrade.CinemaApplication.PosterOrdered;
import dev.fanout.spring.boot.upgrade.CinemaApplication.Premiered;
import dev.fanout.spring.boot.upgrade.CinemaApplication.Refunded;
import dev.fanout.spring.boot.upgrade.CinemaApplication.SnackSold;
import dev.fanout.spring.boot.upgrade.CinemaApplication.Sold;
import dev.fanout.spring.boot.upgrade.CinemaApplication.Version;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Opens a dump of schema V76 that release 0.13.0 wrote. {@code .ci/upgrade-dumps/CinemaDumpGenerator.java} describes it. */
@FanoutTest
@Tag("long")
class CinemaUpgradeTest {

    private static final String EVENTS =
            "select concat_ws(' ', seq, id, entity_no, version, type, streams, payload, headers) from fanout.event";
    private static final String COPIES = "select nspname from pg_namespace where nspname like 'fanout_copy%'";
    private static final String OWNERS = "select owners from search_marker";

    /** Puts this database's name where the dump has that of the database that wrote it. */
    private static final String ADOPT_STORE = """
            update search_marker
               set owners = replace(owners, (select store_writer from fanout.attachment where child = 'search'),
                                    fanout.identify_database());
            update fanout.attachment set store_writer = default""";

    private final TestDatabase database;
    private final DataSource pool;

    CinemaUpgradeTest(PostgresServer server) throws Exception {
        database = server.createDatabase();
        Dump.load(database, "cinema");
        // The name of the copies' schema ends with the time of the rebuild's start, which the load has moved.
        String copies = database.text(COPIES);
        long beganAt = database.number("select floor(date_part('epoch', began_at))::bigint from fanout.rebuild");
        database.execute("alter schema " + copies + " rename to " + copies.replaceFirst("[0-9]+$", "") + beganAt);
        pool = database.pool(24);
    }

    @AfterEach
    void dropDatabase() {
        database.close();
    }

    @Test
    @Tag("core")
    void all_unfinished_work_keeps_its_state_and_each_event_applies_once() {
        upgradeInPlace();
        List<String> events = database.column(EVENTS);
        String owners = database.text(OWNERS);

        cinema(Version.MAILS_PREMIERES, true).run(context -> {
            Fanout<?> fanout = context.getBean(Fanout.class);
            publish(context, new Sold("ann", 4), new Sold("bob", 5));
            publish(context, new PosterOrdered(BAD, 3), new PosterOrdered("dune", 2));
            awaitDeliveries("pay bob 1,2,3,4,5", "posters dune 1,2", "search dune 1,2,3");

            assertThat(fanout.children().parked("pay")).singleElement().satisfies(parked -> {
                assertThat(parked.entity().id()).isEqualTo("ann");
                assertThat(parked.version()).isEqualTo(2);
            });
            assertThat(fanout.queue("posters").allDead(10)).singleElement().satisfies(dead -> {
                assertThat(dead.item().event().version()).isEqualTo(1);
                assertThat(dead.cause()).contains("posters has failed");
            });
            assertThat(problems(fanout))
                    .extracting(Problem::kind, Problem::subject)
                    .contains(tuple("filter_rollout", "pay"), tuple("paused", "mail"), tuple("paused", "members"));
            assertThat(fanout.children().list())
                    .extracting(Children.Child::name, Children.Child::stream)
                    .contains(tuple("mail", "mail-handler-history"));
            assertThat(rebuild(fanout).state()).isEqualTo(Rebuild.State.FILLING);
            assertThat(revenue("public")).containsExactly("bad 100", "cola 100", "nachos 100", "popcorn 300");
            assertThat(revenue(database.text(COPIES))).containsExactly("cola 200", "popcorn 200");
        });

        cinema(Version.FIXED, false).run(context -> {
            Fanout<?> fanout = context.getBean(Fanout.class);
            publish(context, new PosterOrdered("dune", 3), new Premiered("dune", 4), new SnackSold("cola"));
            // Nothing has requeued the refund, so only the return of its filter can deliver it.
            awaitDeliveries("pay ann 1,2,3,4", "posters dune 1,2,3");
            assertThat(deliveries(database)).noneMatch(line -> line.startsWith("posters bad"));
            assertThat(database.column("select id from member")).containsExactlyInAnyOrder("ann", "bob");

            assertThat(fanout.queue("posters").requeueAll()).isEqualTo(1);
            assertThat(fanout.children().resume("mail")).isTrue();
            assertThat(fanout.children().resume("members")).isTrue();
            awaitDeliveries("posters bad 1,2,3");
            awaitRebuild(fanout);
            Drained.await(fanout, TIMEOUT);
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(problems(fanout)).isEmpty());
        });

        assertThat(database.column(EVENTS)).containsAll(events);
        assertThat(deliveries(database))
                .containsExactlyInAnyOrder(
                        "mail ann 1,3,4",
                        "mail bob 1,3,4,5",
                        // The first premiere precedes the move.
                        "mail dune 2,3,4",
                        "pay ann 1,2,3,4",
                        "pay bob 1,2,3,4,5",
                        "posters dune 1,2,3",
                        "posters bad 1,2,3",
                        "search dune 1,2,3,4");
        assertThat(revenue("public")).containsExactly("bad 200", "cola 400", "nachos 200", "popcorn 400");
        // The handler has no method for a tombstone, so only the kept deletion can remove the row.
        assertThat(database.column("select id from member")).containsExactly("ann");
        assertThat(database.text(OWNERS)).isEqualTo(owners);
    }

    @Test
    @Tag("core")
    void a_restored_dump_finishes_the_rebuild_and_leaves_the_store_alone_until_it_takes_over() {
        String owners = database.text(OWNERS);
        String identity = database.text("select fanout.identify_database()");

        cinema(Version.FIXED, false).run(context -> {
            Fanout<?> fanout = context.getBean(Fanout.class);
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(problems(fanout))
                            .extracting(Problem::kind, Problem::subject)
                            .contains(tuple("foreign_store", "search")));
            awaitDeliveries("pay ann 1,2,3");
            awaitRebuild(fanout);
            assertThat(deliveries(database)).contains("search dune 1,2");
            assertThat(database.text(OWNERS)).isEqualTo(owners);

            fanout.upgraded();

            awaitDeliveries("search dune 1,2,3");
        });

        assertThat(database.text(OWNERS)).contains("SOLE " + identity);
        assertThat(revenue("public")).containsExactly("bad 200", "cola 200", "nachos 200", "popcorn 400");
    }

    @Test
    void the_rolled_back_filter_parks_further_refunds_until_an_operator_gives_it_up() {
        upgradeInPlace();

        cinema(Version.MAILS_PREMIERES, false).run(context -> {
            Fanout<?> fanout = context.getBean(Fanout.class);
            publish(context, new Refunded("bob", 5), new Sold("bob", 6));
            await().atMost(TIMEOUT).until(() -> fanout.children().parked("pay").size() == 2);

            fanout.resolve("filter_rollout", "pay");

            awaitDeliveries("pay ann 1,3", "pay bob 1,2,3,4,6");
        });
    }

    private void upgradeInPlace() {
        database.execute(PaymentUpgradeTest.ADOPT_DATABASE);
        database.execute(ADOPT_STORE);
    }

    private ApplicationContextRunner cinema(Version version, boolean failing) {
        return CinemaApplication.runner(pool, version, failing);
    }

    private List<String> revenue(String schema) {
        return database.column("select id || ' ' || cents from " + schema + ".revenue order by id");
    }

    private void awaitRebuild(Fanout<?> fanout) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(rebuild(fanout)).returns(Rebuild.State.DONE, Rebuild::state));
        assertThat(database.column(COPIES)).isEmpty();
    }

    private void awaitDeliveries(String... lines) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(deliveries(database)).contains(lines));
    }

    private static Rebuild rebuild(Fanout<?> fanout) {
        return fanout.rebuilds().latest("revenue").orElseThrow();
    }

    private static List<Problem> problems(Fanout<?> fanout) {
        return fanout.inspect().problems(fanout.status());
    }
}
