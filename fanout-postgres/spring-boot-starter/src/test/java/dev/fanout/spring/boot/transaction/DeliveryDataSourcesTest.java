// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import static dev.fanout.spring.boot.transaction.Application.CHILD;
import static dev.fanout.spring.boot.transaction.Application.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Applied;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/** Deliveries and rebuilds on wrapped pools and on pools without autocommit. */
@FanoutTest
@Tag("long")
class DeliveryDataSourcesTest {

    @ParameterizedTest(name = "jpa={0} {1} autoCommit={2}")
    @CsvSource({
        "false, plain, false",
        "false, aware, true",
        "false, lazy, true",
        "false, aware-lazy, false",
        "true, plain, false",
        "true, aware, false",
        "true, lazy, true"
    })
    void deliveriesAndResetsJoin(boolean jpa, String wrapper, boolean autoCommit, TestDatabase database)
            throws Exception {
        database.reset();
        Application.createTables(database);
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setDataSource(database.dataSource());
            pool.setMaximumPoolSize(6);
            pool.setAutoCommit(autoCommit);
            DataSource lazy = wrapper.contains("lazy") ? new LazyConnectionDataSourceProxy(pool) : pool;
            DataSource dataSource = wrapper.contains("aware") ? new TransactionAwareDataSourceProxy(lazy) : lazy;
            try (Application app = new Application(dataSource, jpa, Duration.ofSeconds(10))) {
                deliverWithFailures(app, database);
                assertThat(database.column("select balance from account")).isEqualTo(jpa ? List.of("1") : List.of());
                rebuildWithFailure(app, database);
            }
        }
    }

    private static void deliverWithFailures(Application app, TestDatabase database) throws Exception {
        AtomicInteger calls = new AtomicInteger();
        app.handler = event -> {
            app.writeEverywhere("a");
            if (calls.incrementAndGet() <= 2) {
                throw new IllegalStateException("injected");
            }
        };
        assertThat(app.fanout.awaitApplied(CHILD, app.append("a").get(0), TIMEOUT))
                .isEqualTo(Applied.APPLIED);
        assertThat(database.column("select writer from effect order by 1")).isEqualTo(Application.WRITERS);
        assertThat(app.auditVersion("a")).isEqualTo(2);
    }

    private static void rebuildWithFailure(Application app, TestDatabase database) {
        List<Integer> deleted = new CopyOnWriteArrayList<>();
        app.handler = event -> app.write("a", "rebuilt");
        app.reset = () -> {
            deleted.add(app.jdbc.update("delete from effect"));
            if (deleted.size() == 1) {
                throw new IllegalStateException("injected");
            }
        };
        app.fanout.rebuilds().start(CHILD);
        await().atMost(TIMEOUT)
                .untilAsserted(() ->
                        assertThat(database.column("select writer from effect")).containsExactly("rebuilt"));
        assertThat(deleted).as("the first reset was rolled back").containsExactly(4, 4);
    }
}
