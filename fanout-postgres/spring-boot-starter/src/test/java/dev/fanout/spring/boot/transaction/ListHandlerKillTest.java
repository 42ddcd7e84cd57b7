// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.fallback.Shop;
import dev.fanout.spring.boot.fallback.Shop.Journal;
import dev.fanout.spring.boot.fallback.Shop.Placed;
import dev.fanout.spring.boot.fallback.Shop.PurchaseEvent;
import dev.fanout.spring.boot.fallback.Shop.Shipped;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A transactional list handler writes one row per event, which is not idempotent. Its process is killed inside a list, before a
 * commit and after one, and during a rebuild. One event is poison, and the stream is repartitioned. The rows must equal a model.
 */
@FanoutTest
@Tag("long")
class ListHandlerKillTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final int PURCHASES = 40;
    private static final String POISONED = "p7";

    static class Ledger {
        private final AtomicInteger lists = new AtomicInteger();

        @Autowired
        Journal journal;

        @Autowired
        JdbcTemplate jdbc;

        @Value("${stop}")
        String stop;

        @Transactional
        @FanoutHandler(value = "ledger", noRetryOn = IllegalStateException.class)
        public void add(List<PurchaseEvent> purchases, List<Event> events) {
            long kinds = events.stream().map(Event::replayed).distinct().count();
            for (int i = 0; i < events.size(); i++) {
                PurchaseEvent purchase = purchases.get(i);
                journal.write(
                        purchase.id(),
                        kinds > 1 ? "mixed" : note(purchase, events.get(i).version()));
            }
            if (events.stream().anyMatch(event -> event.entity().id().equals(POISONED) && event.version() == 3)
                    && !jdbc.queryForList("select from bug").isEmpty()) {
                throw new IllegalStateException("no total");
            }
            if (events.size() > 1 && lists.incrementAndGet() == 2) {
                Stop pause = new Stop(stop);
                pause.stopAt("in-list");
                TransactionSynchronizationManager.registerSynchronization(pause);
            }
        }

        @OnReset("ledger")
        public void reset() {
            jdbc.update("delete from journal_entry");
        }
    }

    /** Waits in one phase of a delivery to be killed. */
    record Stop(String phase) implements TransactionSynchronization {

        @Override
        public void beforeCommit(boolean readOnly) {
            stopAt("before-commit");
        }

        @Override
        public void afterCommit() {
            stopAt("after-commit");
        }

        void stopAt(String reached) {
            while (reached.equals(phase)) {
                System.out.println("reached " + phase);
                LockSupport.park();
            }
        }
    }

    private final TestDatabase database;
    private final Random random = new Random(1);
    private final Map<String, List<String>> model = new TreeMap<>();

    ListHandlerKillTest(TestDatabase database) {
        this.database = database;
    }

    @Test
    void rows_written_with_jdbc_equal_the_model() {
        run(false);
    }

    @Test
    void rows_written_with_jpa_equal_the_model() {
        run(true);
    }

    private void run(boolean jpa) {
        Shop.reset(database);
        database.execute("drop table if exists bug; create table bug as select true as present");
        try (HikariDataSource pool = database.pool(12)) {
            // The first start attaches the handler.
            start(pool, jpa, "stop=never").close();
            try (Shop web = start(pool, jpa, "stop=never", "fanout.append-only=true")) {
                Fanout<?> operator = web.fanout();
                for (String phase : List.of("in-list", "before-commit", "after-commit")) {
                    publish(web);
                    killAt(phase, jpa);
                    publish(web);
                    catchUp(pool, jpa);
                }
                assertThat(operator.children().parked("ledger"))
                        .singleElement()
                        .satisfies(parked -> assertThat(parked.version()).isEqualTo(3));

                publish(web);
                operator.repartition("purchase", 3);
                publish(web);
                killAt("after-commit", jpa);
                catchUp(pool, jpa);
                database.execute("delete from bug");
                try (Shop worker = start(pool, jpa, "stop=never")) {
                    assertThat(operator.children().requeue("ledger")).isEqualTo(1);
                    await().atMost(TIMEOUT)
                            .until(() -> operator.children().parked("ledger").isEmpty());
                    Drained.await(worker.fanout(), TIMEOUT);
                    assertThat(journal()).isEqualTo(model);
                }
                rebuild(pool, jpa, web);
            }
        }
    }

    private void rebuild(HikariDataSource pool, boolean jpa, Shop web) {
        database.execute("update journal_entry set note = 'wrong'");
        web.fanout().rebuilds().start("ledger");
        killAt("after-commit", jpa);
        publish(web);
        try (Shop worker = start(pool, jpa, "stop=never")) {
            assertThat(worker.fanout().rebuilds().await("ledger", TIMEOUT, progress -> {}))
                    .map(Rebuild::state)
                    .contains(Rebuild.State.DONE);
            Drained.await(worker.fanout(), TIMEOUT);
        }
        assertThat(journal()).isEqualTo(model);
    }

    /** Delivers all events except those that wait behind the poison event. */
    private void catchUp(HikariDataSource pool, boolean jpa) {
        Map<String, List<String>> expected = new TreeMap<>(model);
        expected.put(POISONED, model.get(POISONED).subList(0, 2));
        try (Shop worker = start(pool, jpa, "stop=never")) {
            await().atMost(TIMEOUT).untilAsserted(() -> {
                assertThat(journal()).isEqualTo(expected);
                assertThat(worker.fanout().children().parked("ledger")).hasSize(1);
            });
        }
    }

    private void publish(Shop web) {
        List<PurchaseEvent> events = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
            String id = "p" + random.nextInt(PURCHASES);
            PurchaseEvent event = random.nextBoolean() ? new Placed(id) : new Shipped(id);
            List<String> notes = model.computeIfAbsent(id, _ -> new ArrayList<>());
            notes.add(note(event, notes.size() + 1));
            events.add(event);
        }
        web.publish(events.toArray());
    }

    private static String note(PurchaseEvent event, long version) {
        return (event instanceof Placed ? "placed " : "shipped ") + version;
    }

    private Map<String, List<String>> journal() {
        Map<String, List<String>> rows = new TreeMap<>();
        for (String row : database.column("select purchase || ':' || note from journal_entry order by no")) {
            String[] fields = row.split(":", 2);
            rows.computeIfAbsent(fields[0], _ -> new ArrayList<>()).add(fields[1]);
        }
        return rows;
    }

    private void killAt(String phase, boolean jpa) {
        try (ChildJvm replica = ChildJvm.running(Replica.class)
                .options("-Xmx256m")
                .arguments(database.jdbcUrl(), database.user(), database.password(), "" + jpa, phase)
                .start()) {
            replica.awaitLine("reached " + phase, TIMEOUT);
            replica.kill();
        }
    }

    private static Shop start(HikariDataSource pool, boolean jpa, String... properties) {
        List<String> all = new ArrayList<>(List.of(
                "fanout.streams.purchase.history=all", "fanout.lease-length=4s", "fanout.heartbeat-interval=800ms"));
        all.addAll(List.of(properties));
        return new Shop(pool, jpa, Ledger.class, all.toArray(String[]::new));
    }

    /** Delivers until its second list of several events reaches the given phase. */
    public static final class Replica {

        private Replica() {}

        public static void main(String[] arguments) throws Exception {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(arguments[0]);
            pool.setUsername(arguments[1]);
            pool.setPassword(arguments[2]);
            Shop shop = start(pool, Boolean.parseBoolean(arguments[3]), "stop=" + arguments[4]);
            try (shop) {
                new CountDownLatch(1).await();
            }
        }
    }
}
