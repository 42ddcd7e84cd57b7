// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.spring.boot.upgrade.BakeryApplication.BAD;
import static dev.fanout.spring.boot.upgrade.BakeryApplication.EVERY_SECOND;
import static dev.fanout.spring.boot.upgrade.BakeryApplication.SCHEDULES;
import static dev.fanout.spring.boot.upgrade.OrderApplication.TIMEOUT;
import static dev.fanout.spring.boot.upgrade.OrderApplication.deliveries;
import static dev.fanout.spring.boot.upgrade.OrderApplication.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.spring.boot.upgrade.BakeryApplication;
import dev.fanout.spring.boot.upgrade.BakeryApplication.CakeOrdered;
import dev.fanout.spring.boot.upgrade.BakeryApplication.Invoiced;
import dev.fanout.spring.boot.upgrade.BakeryApplication.LoafOrdered;
import dev.fanout.spring.boot.upgrade.BakeryApplication.Opened;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.springframework.context.ApplicationContext;

/**
 * Writes the dump of release 0.14.0 that the starter's {@code BakeryUpgradeTest} opens. The node still runs during the dump,
 * which therefore has the state that a crash leaves.
 *
 * <ol>
 *   <li>The first start stores the names of the payloads' properties.
 *   <li>The schedule "newsletter" is paused, and one run waits. The last run of "stocktake" keeps failing.
 *   <li>An account of the tenant "north" fails in "ledger", and holds that tenant's invoice. The tenant "south" passes them.
 *   <li>One job of "cakes" is dead, and the job "wedding" is running.
 *   <li>"loaves" has 200 jobs. The first ones are done, one is running, at least two are claimed ahead, and the others wait.
 * </ol>
 */
final class BakeryDumpGenerator {

    private static final int LOAVES = 200;

    /** The number of the last job of "loaves" that is claimed ahead. */
    private static final String LAST_CLAIMED_AHEAD = """
            select max(substring(n.id, '[0-9]+')::integer)
              from fanout.queue_flight f
              join fanout.queue_item i on i.instance = f.instance and i.no = any (f.items)
              join fanout.entity n on n.no = i.entity_no
             where f.step = (select max(step) from fanout.queue_flight where instance = f.instance)
               and exists (select from unnest(f.holders) holder where holder & 1024 <> 0)""";

    private static final String FAILING_RUNS = """
            select count(*)
              from fanout.queue_held h join fanout.entity n on n.no = h.entity_no and n.version = h.version
             where n.id = 'stocktake' and h.cause is not null""";

    private final TestDatabase database;
    private final Connection locks;
    private final CompletableFuture<Void> weddingRuns = new CompletableFuture<>();
    private final CompletableFuture<Void> claimedAhead = new CompletableFuture<>();
    private final CompletableFuture<Void> dumped = new CompletableFuture<>();

    private BakeryDumpGenerator(TestDatabase database, Connection locks) {
        this.database = database;
        this.locks = locks;
    }

    /** Takes the output directory. */
    public static void main(String[] args) throws Exception {
        try (PostgresServer server = PostgresServer.start();
                TestDatabase database = server.createDatabase();
                Connection locks = database.connect()) {
            locks.setAutoCommit(false);
            new BakeryDumpGenerator(database, locks).write(Path.of(args[0]));
        }
    }

    private void write(Path directory) {
        database.execute("""
                create table public.delivery (
                    no bigint generated always as identity, handler text, id text, number int)""");
        DataSource pool = database.pool(24);
        var bakery = BakeryApplication.runner(pool, true, this::beforeJob);
        bakery.run(context -> {
            Fanout<?> fanout = context.getBean(Fanout.class);
            publish(context, new Opened("north", "ann", 1), new Invoiced("north", "north-bill", 1));
            publish(context, new CakeOrdered("birthday", 1));
            Drained.await(fanout, TIMEOUT);
            assertThat(fanout.queue(SCHEDULES).pause("default", "newsletter")).isTrue();
        });
        bakery.withPropertyValues(EVERY_SECOND).run(_ -> {
            awaitNumber("select count(*) from fanout.entity where type = 'fanout-schedule'", 2);
        });
        bakery.run(context -> {
            awaitNumber("select count(*) from fanout.timer where due_at > now() + interval '1 hour'", 1);
            awaitNumber(FAILING_RUNS, 1);
            holdTenant(context);
            try {
                beginJobs(context);
                Dump.write(database, directory, "bakery", List.of());
            } finally {
                locks.rollback();
                dumped.complete(null);
            }
        });
    }

    private void holdTenant(ApplicationContext context) {
        publish(context, new Opened("north", BAD, 1), new Invoiced("north", "north-bill", 2));
        publish(context, new Opened("south", "bob", 1), new Invoiced("south", "south-bill", 1));
        await().atMost(TIMEOUT)
                .untilAsserted(() ->
                        assertThat(deliveries(database)).contains("ledger south-bill 1", "ledger north-bill 1"));
        awaitNumber("select count(*) from fanout.failure where event_type = 'account.opened'", 1);
    }

    private void beginJobs(ApplicationContext context) {
        Fanout<?> fanout = context.getBean(Fanout.class);
        publish(context, new CakeOrdered(BAD, 1), new CakeOrdered("wedding", 1));
        await().atMost(TIMEOUT)
                .until(() -> weddingRuns.isDone() && fanout.queue("cakes").allDead(10).size() == 1);
        publish(
                context,
                IntStream.rangeClosed(1, LOAVES)
                        .mapToObj(no -> new LoafOrdered("loaf-" + no, 1))
                        .toArray());
        await().atMost(TIMEOUT).until(claimedAhead::isDone);
    }

    private void beforeJob(String id) {
        if (id.equals("wedding")) {
            weddingRuns.complete(null);
            dumped.join();
        } else if (id.matches("loaf-.*[05]") && !dumped.isDone() && keepClaims(Integer.parseInt(id.substring(5)))) {
            claimedAhead.complete(null);
            dumped.join();
        }
    }

    /**
     * Returns whether two jobs after the running one are claimed ahead, and then leaves the claims locked. The consumer would
     * otherwise give those jobs back after 100 ms. The locks let pg_dump read.
     */
    private boolean keepClaims(int running) {
        try (Statement statement = locks.createStatement()) {
            statement.execute("lock table fanout.queue_flight, fanout.queue_held in exclusive mode");
            try (ResultSet last = statement.executeQuery(LAST_CLAIMED_AHEAD)) {
                if (last.next() && last.getLong(1) >= running + 2) {
                    return true;
                }
            }
            locks.rollback();
            return false;
        } catch (SQLException failure) {
            throw new IllegalStateException(failure);
        }
    }

    private void awaitNumber(String query, long expected) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(database.number(query)).as(query).isEqualTo(expected));
    }
}
