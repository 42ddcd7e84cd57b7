// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.fallback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.FanoutListener;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.fallback.Shop.Journal;
import dev.fanout.spring.boot.fallback.Shop.Placed;
import dev.fanout.spring.boot.internal.monitoring.FanoutEndpoint;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Bean;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.transaction.annotation.Transactional;

/** A read model violates NOT NULL with a row that holds an address. */
@FanoutTest
@Tag("long")
class SqlErrorValuesTest {

    private static final String ADDRESS = "12 Elm Street";
    private static final List<String> FALLBACK_CAUSES = new CopyOnWriteArrayList<>();
    private static final List<Throwable> LISTENED = new CopyOnWriteArrayList<>();

    static class Handlers {
        @Autowired
        Journal journal;

        @Bean
        static FanoutListener listener() {
            return new FanoutListener() {
                @Override
                public void failed(String child, int partition, int attempts, Throwable cause, Duration pause) {
                    LISTENED.add(cause);
                }
            };
        }

        @Transactional
        @FanoutHandler("view")
        public void view(Placed purchase) {
            write(purchase);
        }

        @Transactional
        @FanoutHandler(value = "limited", maxAttempts = "2", fallback = "failed")
        public void limited(Placed purchase) {
            write(purchase);
        }

        public void failed(Placed purchase, String cause) {
            FALLBACK_CAUSES.add(cause);
        }

        private void write(Placed purchase) {
            journal.write(ADDRESS, purchase.id());
            journal.write(ADDRESS, null);
        }
    }

    @Test
    void only_a_listener_sees_the_address_with_jdbc(TestDatabase database) {
        assertHidden(database, false);
    }

    @Test
    void only_a_listener_sees_the_address_with_a_batch_of_hibernate(TestDatabase database) {
        assertHidden(database, true);
    }

    private static void assertHidden(TestDatabase database, boolean jpa) {
        Shop.reset(database);
        FALLBACK_CAUSES.clear();
        LISTENED.clear();
        List<String> log = new CopyOnWriteArrayList<>();
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent line) {
                log.add(line.getFormattedMessage() + ThrowableProxyUtil.asString(line.getThrowableProxy()));
            }
        };
        appender.start();
        Logger logger = (Logger) LoggerFactory.getLogger("dev.fanout");
        String causes = "select cause from fanout.parked_entity union all select cause from fanout.failure";
        try (HikariDataSource pool = database.pool(8);
                Shop shop = new Shop(pool, jpa, Handlers.class, "spring.jpa.properties.hibernate.jdbc.batch_size=10")) {
            logger.addAppender(appender);
            shop.publish(new Placed("a"));
            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(() -> assertThat(List.of(
                                    log,
                                    FALLBACK_CAUSES,
                                    database.column(causes),
                                    new FanoutEndpoint(shop.fanout()).status()))
                            .allSatisfy(place -> assertThat(place.toString())
                                    .contains("SQLSTATE 23502, table journal_entry, column note")));

            assertThat(List.of(
                                    log,
                                    FALLBACK_CAUSES,
                                    database.column(causes),
                                    new FanoutEndpoint(shop.fanout()).status())
                            .toString())
                    .doesNotContain(ADDRESS);
            assertThat(LISTENED)
                    .anySatisfy(cause -> assertThat(NestedExceptionUtils.getMostSpecificCause(cause))
                            .hasMessageContaining(ADDRESS));
        } finally {
            logger.detachAppender(appender);
        }
    }
}
