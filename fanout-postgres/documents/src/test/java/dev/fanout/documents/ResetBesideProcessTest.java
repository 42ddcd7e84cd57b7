// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Settings;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

@Tag("long")
@FanoutTest
class ResetBesideProcessTest {

    private static final Duration WAIT = Duration.ofSeconds(90);

    static final class Application {

        private Application() {}

        public static void main(String[] arguments) throws InterruptedException {
            PGSimpleDataSource source = new PGSimpleDataSource();
            source.setUrl(arguments[0]);
            source.setUser(arguments[1]);
            source.setPassword(arguments[2]);
            Settings settings = Settings.defaults()
                    .heartbeatInterval(Duration.ofMillis(300))
                    .leaseLength(Duration.ofSeconds(5));
            orders(source).nodeName("production").settings(settings).build().start();
            new CountDownLatch(1).await();
        }
    }

    @Test
    void a_reset_is_refused_while_another_process_has_a_live_node(TestDatabase database) throws Exception {
        AtomicInteger cleaned = new AtomicInteger();
        try (Fanout<Connection> test = orders(database.pool(4)).build();
                Fanout<Connection> sameProcess = orders(database.pool(4)).build();
                ChildJvm other = ChildJvm.running(Application.class)
                        .arguments(database.jdbcUrl(), database.user(), database.password())
                        .start()) {
            test.start();
            sameProcess.start();
            test.inTransaction(tx -> test.append(tx, Append.to("order", "1").event("order.placed", "pump")));
            await().atMost(WAIT).until(() -> database.number("select count(*) from fanout.node") == 3);

            assertThatThrownBy(() -> Drained.reset(cleaned::incrementAndGet, test))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContainingAll("node 'production' of another process", "their own database");
            assertThat(cleaned).hasValue(0);
            assertThat(database.number("select count(*) from fanout.event")).isOne();

            other.kill();
            Drained.reset(cleaned::incrementAndGet, test);
            assertThat(cleaned).hasValue(1);
            assertThat(database.number("select count(*) from fanout.event")).isZero();
            assertThat(database.column("select name from fanout.node")).doesNotContain("production");
        }
    }

    private static FanoutBuilder<Connection> orders(DataSource source) {
        return Fanout.builder(PostgresStore.of(source)).stream("orders", s -> s.entities("order"));
    }
}
