// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Status.Problem;
import dev.fanout.spi.internal.engine.EngineAccess;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Changes the handlers of a running shop, and follows the warnings about their history as they are printed. */
@FanoutTest
@Tag("long")
@ExtendWith(OutputCaptureExtension.class)
class ChangedHistoryTest {

    private static final List<String> ROWS = new CopyOnWriteArrayList<>();
    private static final String EXPIRES = "keeps only recent events";
    private static final String OVERRIDDEN = "have no effect, because stream";

    @FanoutEvent(type = "customer.registered", entity = "customer", id = "id")
    record Registered(String id) {}

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    static class Mails {
        @FanoutHandler("welcome")
        void on(Registered customer) {}

        @FanoutHandler("receipt")
        void on(Placed order) {}
    }

    static class PlainTotals {
        @FanoutHandler("totals")
        void on(Placed order) {
            ROWS.add(order.id());
        }
    }

    static class Totals {
        @FanoutHandler(value = "totals", fromHistory = true)
        void on(Placed order) {
            ROWS.add(order.id());
        }
    }

    static class CustomerTotals {
        @FanoutHandler("totals")
        void on(Registered customer) {
            ROWS.add(customer.id());
        }
    }

    static class Reset {
        @OnReset("totals")
        void reset() {
            ROWS.clear();
        }
    }

    static class Revenue {
        @FanoutHandler(value = "revenue", fromHistory = true, strictOrder = true)
        void on(Registered customer) {
            ROWS.add(customer.id());
        }

        @FanoutHandler("revenue")
        void on(Placed order) {
            ROWS.add(order.id());
        }
    }

    static class Ranking {
        @FanoutHandler(value = "ranking", fromHistory = true)
        void on(Registered customer) {}

        @FanoutHandler("ranking")
        void on(Placed order) {}
    }

    private final HikariDataSource pool;

    ChangedHistoryTest(TestDatabase database) {
        ROWS.clear();
        database.execute("drop schema if exists fanout cascade");
        this.pool = database.pool(10);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    @Test
    void an_existing_handler_that_gains_fromHistory_keeps_its_window_and_names_the_property(CapturedOutput log) {
        application(PlainTotals.class).run(context -> publish(context, new Placed("o1")));
        assertThat(log).doesNotContain(EXPIRES);

        application(Totals.class).run(context -> {
            Problem problem = awaitProblem(context, "history_expires", "totals");
            assertThat(problem.cause()).contains("has fromHistory");
            assertThat(property(problem.remedy())).isEqualTo("fanout.streams.order.history=all");
            assertThat(expiring(context, "totals")).containsExactly("order");
        });

        application(Totals.class, Reset.class)
                .withPropertyValues(property(log.getAll()))
                .run(context -> {
                    assertThat(expiring(context, "totals")).isEmpty();
                    assertThat(Applications.rebuild(context, "totals").cause()).isEmpty();
                    assertRows(context, "o1");
                });
        assertThat(lines(log, EXPIRES)).hasSize(1);
    }

    @Test
    void an_explicit_window_ends_the_warning(CapturedOutput log) {
        application(PlainTotals.class).run(context -> publish(context, new Placed("o1")));

        application(Totals.class)
                .withPropertyValues("fanout.streams.order.history=7d")
                .run(context -> assertThat(expiring(context, "totals")).containsExactly("order"));
        assertThat(log).doesNotContain(EXPIRES);
    }

    @Test
    void a_window_that_a_joined_stream_overrides_is_logged_once_with_the_property(CapturedOutput log) {
        application().run(context -> publish(context, new Registered("c1"), new Placed("o1")));
        ApplicationContextRunner shop =
                application(Revenue.class, Ranking.class).withPropertyValues("fanout.streams.order.history=30d");

        shop.run(context -> {
            assertRows(context, "c1", "o1");
            assertThat(expiring(context, "revenue")).isEmpty();
        });
        assertThat(lines(log, OVERRIDDEN)).singleElement().asString().contains("WARN", "[order]");
        assertThat(property(log.getAll())).isEqualTo("fanout.streams.customer-order-history.history=30d");

        shop.withPropertyValues(property(log.getAll())).run(context -> {
            assertRows(context, "c1", "o1");
            assertThat(expiring(context, "revenue")).contains("order");
        });
        assertThat(lines(log, OVERRIDDEN)).hasSize(1);
        assertThat(log).doesNotContain(EXPIRES);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "spring.application.name=shop",
                "fanout.streams.order.history=all",
                "fanout.streams.order.history=30d;fanout.streams.customer-order-history.history=all"
            })
    void a_joined_stream_that_overrides_no_window_or_does_so_on_purpose_is_not_logged(
            String properties, CapturedOutput log) {
        application(Revenue.class)
                .withPropertyValues(properties.split(";", -1))
                .run(context -> assertThat(expiring(context, "revenue")).isEmpty());

        assertThat(log).doesNotContain(OVERRIDDEN, EXPIRES);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_handler_that_gains_an_entity_type_gets_its_rows_under_a_new_name(boolean isIncluded) {
        ApplicationContextRunner shop = isIncluded ? application(Ranking.class) : application();
        application(Totals.class).run(context -> publish(context, new Registered("c1"), new Placed("o1")));
        shop.withUserConfiguration(Totals.class).run(context -> assertRows(context, "o1"));

        shop.withUserConfiguration(Totals.class, CustomerTotals.class).run(context -> {
            assertThat(awaitProblem(context, "rebuild_incomplete", "totals").remedy())
                    .contains("a new @FanoutHandler that names no stream", "a new name, fromHistory and an empty store")
                    .contains("`fanout resolve rebuild_incomplete totals`")
                    .doesNotContain("fanout.streams.order.including");
            publish(context, new Registered("c2"));
        });

        ROWS.clear();
        shop.withUserConfiguration(Revenue.class).run(context -> {
            Fanout<?> fanout = Applications.engine(context);
            fanout.children().detach("totals");
            fanout.resolve("rebuild_incomplete", "totals");
            assertRows(context, "c1", "o1", "c2");
            assertThat(fanout.status().problems()).isEmpty();
        });
    }

    private static List<String> expiring(ApplicationContext context, String handler) {
        return EngineAccess.find(Applications.engine(context)).orElseThrow().expiringStreams(handler);
    }

    private static Problem awaitProblem(ApplicationContext context, String kind, String subject) {
        return await().atMost(Applications.TIMEOUT)
                .until(
                        () -> Applications.engine(context).status().problems().stream()
                                .filter(one ->
                                        one.kind().equals(kind) && one.subject().equals(subject))
                                .toList(),
                        found -> !found.isEmpty())
                .get(0);
    }

    /** Returns the first history property that a text tells the user to set. */
    private static String property(String text) {
        return Pattern.compile("(?<=Set )fanout\\.streams\\S+\\.history=\\w+")
                .matcher(text)
                .results()
                .map(MatchResult::group)
                .findFirst()
                .orElseThrow();
    }

    /** Omits the lines in which the engine repeats a problem of the status. */
    private static List<String> lines(CapturedOutput log, String text) {
        return log.getAll()
                .lines()
                .filter(line -> line.contains(text) && line.contains("ExpiringHistory"))
                .toList();
    }

    private static void assertRows(ApplicationContext context, String... ids) {
        Drained.await(Applications.engine(context), Applications.TIMEOUT);
        assertThat(ROWS).containsExactly(ids);
    }

    private static void publish(ApplicationContext context, Object... events) {
        for (Object event : events) {
            new TransactionTemplate(context.getBean(DataSourceTransactionManager.class))
                    .executeWithoutResult(status -> context.publishEvent(event));
        }
        Drained.await(Applications.engine(context), Applications.TIMEOUT);
    }

    private ApplicationContextRunner application(Class<?>... beans) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        FanoutAutoConfiguration.class,
                        FanoutAppenderAutoConfiguration.class,
                        FanoutHandlersAutoConfiguration.class))
                .withBean(DataSource.class, () -> pool, definition -> definition.setDestroyMethodName(""))
                .withBean(DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(pool))
                .withUserConfiguration(Mails.class)
                .withUserConfiguration(beans);
    }
}
