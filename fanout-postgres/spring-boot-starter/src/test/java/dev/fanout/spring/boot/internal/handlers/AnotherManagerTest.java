// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.DependsOn;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Runs handlers whose {@code @Transactional} selects one of several managers. Four of 40 events fail once. */
@FanoutTest
@Tag("long")
@ExtendWith(OutputCaptureExtension.class)
class AnotherManagerTest {

    private static final String WARNING = "and so happen at least once";

    private TestDatabase database;

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(int id) {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Managers {
        @Bean
        PlatformTransactionManager own(@Qualifier("main") DataSource source) {
            return new JdbcTransactionManager(source);
        }

        @Bean
        PlatformTransactionManager second(@Qualifier("main") DataSource source) {
            return new JdbcTransactionManager(source);
        }

        @Bean({"other", "otherAlias"})
        @Qualifier("reporting")
        PlatformTransactionManager other(@Qualifier("reports") DataSource source) {
            return new JdbcTransactionManager(source);
        }
    }

    /** Each manager needs the engine, so creating one while the engine is built would be a cycle. */
    @EnableTransactionManagement(proxyTargetClass = true)
    static class LateManagers {
        @Bean
        @DependsOn("fanout")
        PlatformTransactionManager own(@Qualifier("main") DataSource source) {
            return new JdbcTransactionManager(source);
        }

        @Bean
        @DependsOn("fanout")
        PlatformTransactionManager second(@Qualifier("main") DataSource source) {
            return new JdbcTransactionManager(source);
        }

        @Bean({"other", "otherAlias"})
        @Qualifier("reporting")
        @DependsOn("fanout")
        PlatformTransactionManager other(@Qualifier("reports") DataSource source) {
            return new JdbcTransactionManager(source);
        }
    }

    /** No definition shows which data source these managers use, and the engine is built before them. */
    @EnableTransactionManagement(proxyTargetClass = true)
    static class OpaqueManagers {
        @Bean
        @DependsOn("fanout")
        PlatformTransactionManager own(BeanFactory beans) {
            return new JdbcTransactionManager(beans.getBean("main", DataSource.class));
        }

        @Bean
        @DependsOn("fanout")
        PlatformTransactionManager second(BeanFactory beans) {
            return new JdbcTransactionManager(beans.getBean("main", DataSource.class));
        }

        @Bean
        @DependsOn("fanout")
        PlatformTransactionManager other(BeanFactory beans) {
            return new JdbcTransactionManager(beans.getBean("reports", DataSource.class));
        }
    }

    @EnableTransactionManagement(proxyTargetClass = true)
    static class DecoratingManagers {
        @Bean
        PlatformTransactionManager own(@Qualifier("main") DataSource source) {
            return new JdbcTransactionManager(source);
        }

        @Bean
        PlatformTransactionManager second(@Qualifier("own") PlatformTransactionManager own) {
            return (PlatformTransactionManager) Proxy.newProxyInstance(
                    AnotherManagerTest.class.getClassLoader(),
                    new Class<?>[] {PlatformTransactionManager.class},
                    (proxy, method, arguments) -> method.invoke(own, arguments));
        }
    }

    /** Stores each order, with the delivery's transaction id. */
    static class Writer {
        private final Set<Integer> failed = ConcurrentHashMap.newKeySet();

        @Autowired
        @Qualifier("main")
        DataSource main;

        @Autowired
        @Qualifier("reports")
        DataSource reports;

        void write(DataSource target, Placed order) {
            Long delivery = new JdbcTemplate(main).queryForObject("select txid_current()", Long.class);
            new JdbcTemplate(target).update("insert into report values (?, ?)", order.id(), delivery);
            if (order.id() % 10 == 5 && failed.add(order.id())) {
                throw new IllegalStateException("the first call fails");
            }
        }
    }

    static class ByName extends Writer {
        @FanoutHandler("report")
        @Transactional("other")
        public void on(Placed order) {
            write(reports, order);
        }
    }

    @Transactional("otherAlias")
    static class ByAliasOnClass extends Writer {
        @FanoutHandler("report")
        public void on(Placed order) {
            write(reports, order);
        }
    }

    @Retention(RetentionPolicy.RUNTIME)
    @Transactional("reporting")
    @interface Reporting {}

    static class ByComposedQualifier extends Writer {
        @FanoutHandler("report")
        @Reporting
        public void on(Placed order) {
            write(reports, order);
        }
    }

    @Qualifier("reporting")
    static class ByClassQualifier extends Unqualified {}

    static class Unqualified extends Writer {
        @FanoutHandler("report")
        @Transactional
        public void on(Placed order) {
            write(reports, order);
        }
    }

    @FanoutProjection(name = "report", stream = "orders", transactional = true, retryOn = IllegalStateException.class)
    static class AnnotatedProjection extends Writer {
        @OnEvent
        @Transactional("other")
        public void on(Placed order) {
            write(reports, order);
        }
    }

    @FanoutProjection(name = "report", stream = "orders", retryOn = IllegalStateException.class)
    static class ImplementedProjection extends Writer implements TransactionalProjection<Connection> {
        @Override
        @Transactional("other")
        public Outcome apply(Event event, Connection tx) {
            write(reports, event.payload().as(Placed.class));
            return Outcome.applied();
        }
    }

    static class NamesOwn extends Writer {
        @FanoutHandler("report")
        @Transactional("own")
        public void on(Placed order) {
            write(main, order);
        }
    }

    static class NamesSecond extends Writer {
        @FanoutHandler("report")
        @Transactional("second")
        public void on(Placed order) {
            write(main, order);
        }
    }

    static class RequiresNew {
        @FanoutHandler("report")
        @Transactional(transactionManager = "other", propagation = Propagation.REQUIRES_NEW)
        public void on(Placed order) {}
    }

    static class TakesList {
        @FanoutHandler("report")
        @Transactional("other")
        public void on(List<Placed> orders) {}
    }

    @FanoutEvent(type = "order.paid", entity = "order", id = "id")
    record Paid(int id) {}

    static class BesideList extends ByName {
        @FanoutHandler("report")
        @Transactional("own")
        public void paid(List<Paid> orders) {}
    }

    static class ListNamesSecond extends Writer {
        @FanoutHandler("report")
        @Transactional("second")
        public void on(List<Placed> orders) {
            orders.forEach(order -> write(main, order));
        }
    }

    @BeforeEach
    void createTable(TestDatabase database) {
        this.database = database;
        database.reset();
        database.execute("create table report (id int, delivery bigint)");
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                ByName.class,
                ByAliasOnClass.class,
                ByComposedQualifier.class,
                ByClassQualifier.class,
                AnnotatedProjection.class,
                ImplementedProjection.class
            })
    void aFailureRepeatsNoEarlierEventInAnotherDatabase(Class<?> handler, CapturedOutput log) {
        deliver(runner(LateManagers.class, "own", handler));

        assertThat(transactions()).isEqualTo(40);
        assertThat(log.getAll()).containsOnlyOnce(WARNING);
    }

    @Test
    void aManagerThatPrecedesTheEngineIsRecognized(CapturedOutput log) {
        deliver(runner(Managers.class, "own", ByName.class));

        assertThat(transactions()).isEqualTo(40);
        assertThat(log.getAll()).containsOnlyOnce(WARNING);
    }

    @ParameterizedTest
    @ValueSource(classes = {Managers.class, LateManagers.class, OpaqueManagers.class})
    void aPrimaryManagerOfAnotherDatabaseIsRecognized(Class<?> managers, CapturedOutput log) {
        deliver(runner(managers, "other", Unqualified.class)
                .withInitializer(context -> context.addBeanFactoryPostProcessor(
                        beans -> ((BeanDefinitionRegistry) beans).removeBeanDefinition("second"))));

        assertThat(transactions()).isEqualTo(40);
        assertThat(log.getAll()).containsOnlyOnce(WARNING);
    }

    @ParameterizedTest
    @ValueSource(classes = {Managers.class, LateManagers.class})
    void fanoutsOwnManagerKeepsTheSharedTransaction(Class<?> managers, CapturedOutput log) {
        deliver(runner(managers, "own", NamesOwn.class));

        assertThat(transactions()).isLessThan(40);
        assertThat(log.getAll()).doesNotContain(WARNING);
    }

    @ParameterizedTest
    @ValueSource(classes = {Managers.class, LateManagers.class, OpaqueManagers.class, DecoratingManagers.class})
    void aSecondManagerOfFanoutsDataSourceKeepsTheSharedTransaction(Class<?> managers, CapturedOutput log) {
        deliver(runner(managers, "own", NamesSecond.class));

        assertThat(transactions()).isLessThan(40);
        assertThat(log.getAll()).doesNotContain(WARNING);
    }

    @Test
    void requiresNewWithAnotherManagerIsStillRefused() {
        runner(Managers.class, "own", RequiresNew.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("does not store the handler's position"));
    }

    @ParameterizedTest
    @ValueSource(classes = {TakesList.class, BesideList.class})
    void aListHandlerWithAnotherManagerIsRefused(Class<?> handler) {
        runner(LateManagers.class, "own", handler)
                .withInitializer(context -> context.addBeanFactoryPostProcessor(
                        beans -> beans.getBeanDefinition("other").setLazyInit(true)))
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("takes a list, but its @Transactional selects another transaction"));
    }

    @Test
    void aListHandlerMayNameASecondManagerOfFanoutsDataSource() {
        deliver(runner(Managers.class, "own", ListNamesSecond.class));

        assertThat(transactions()).isLessThan(40);
    }

    private long transactions() {
        return database.number("select count(distinct delivery) from report");
    }

    private void deliver(ApplicationContextRunner runner) {
        runner.run(context -> {
            Fanout<Connection> fanout = Applications.engine(context);
            fanout.inTransaction(tx -> fanout.append(
                    tx,
                    IntStream.rangeClosed(1, 40)
                            .mapToObj(id -> Append.to("order", "o" + id).event("order.placed", new Placed(id)))
                            .toList()));
            await().atMost(Applications.TIMEOUT)
                    .until(() -> database.number("select count(distinct id) from report") == 40);
        });
        assertThat(database.number("select count(*) from report")).isEqualTo(40);
    }

    /** A second pool stands for the second database: its transactions are just as independent. */
    private ApplicationContextRunner runner(Class<?> managers, String primary, Class<?> handler) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        FanoutAutoConfiguration.class,
                        FanoutAppenderAutoConfiguration.class,
                        FanoutHandlersAutoConfiguration.class,
                        FanoutTransactionAutoConfiguration.class))
                .withBean("main", DataSource.class, () -> database.pool(6), definition -> definition.setPrimary(true))
                .withBean("reports", DataSource.class, () -> database.pool(2))
                .withInitializer(context -> context.addBeanFactoryPostProcessor(
                        beans -> beans.getBeanDefinition(primary).setPrimary(true)))
                .withPropertyValues("fanout.streams.orders.entities=order")
                .withUserConfiguration(managers, handler);
    }
}
