// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.xml.XmlBeanDefinitionReader;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionExecutionListener;

/** Compares how beans that have nothing to do with stored events start and stop, with and without the starter. */
@FanoutTest
@Tag("long")
class BeanComparisonTest {

    private static final String XML = """
            <beans xmlns="http://www.springframework.org/schema/beans"
                   xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
                   xsi:schemaLocation="http://www.springframework.org/schema/beans
                                       https://www.springframework.org/schema/beans/spring-beans.xsd">
              <bean id="target" class="%1$s$Greeter"/>
              <bean id="proxy" class="org.springframework.aop.framework.ProxyFactoryBean">
                <property name="target" ref="target"/>
              </bean>
              <bean id="untyped" class="%1$s$Untyped"/>
              <bean id="primary" class="%1$s$Untyped" primary="true"/>
            </beans>""".formatted(BeanComparisonTest.class.getName());

    private static final List<String> seen = new ArrayList<>();

    static class Greeter implements Supplier<String>, InitializingBean, DisposableBean {
        @Value("${greeting}")
        String greeting;

        @Autowired
        ApplicationEventPublisher events;

        @Override
        public String get() {
            return greeting;
        }

        @Override
        public void afterPropertiesSet() {
            seen.add("greeter " + greeting);
        }

        @Override
        public void destroy() {
            events.publishEvent("closing");
            seen.add("published at the shutdown");
        }
    }

    /** Knows its type only once it is initialized. */
    static class Untyped implements FactoryBean<Object>, InitializingBean {
        @Value("${greeting}")
        String greeting;

        private Class<?> type;

        @Override
        public void afterPropertiesSet() {
            type = BitSet.class;
            seen.add("factory " + greeting);
        }

        @Override
        public Object getObject() {
            return new BitSet();
        }

        @Override
        public Class<?> getObjectType() {
            return type;
        }
    }

    @EnableAutoConfiguration
    static class Root {
        /** Has no order, so Spring registers it last. */
        @Bean
        static BeanPostProcessor recorder() {
            return new BeanPostProcessor() {
                @Override
                public Object postProcessBeforeInitialization(Object bean, String name) {
                    if (bean instanceof Greeter || bean instanceof Untyped) {
                        seen.add("post-processed " + name);
                    }
                    return bean;
                }
            };
        }

        @Bean
        JdbcTransactionManager transactionManager(DataSource dataSource) {
            JdbcTransactionManager manager = new JdbcTransactionManager(dataSource);
            manager.setTransactionExecutionListeners(List.of(new TransactionExecutionListener() {}));
            return manager;
        }
    }

    @ParameterizedTest(name = "{0}, lazy={1}")
    @CsvSource({"immediate, false", "at-commit, true"})
    void unrelated_beans_start_and_stop_as_without_the_starter(String publish, boolean lazy, TestDatabase database) {
        List<String> plain = run(database, "DataSource", publish, lazy);

        assertThat(plain)
                .contains("greeter hello", "factory hello", "post-processed primary", "published at the shutdown");
        assertThat(run(database, "DataSource|Fanout.*", publish, lazy)).containsExactlyInAnyOrderElementsOf(plain);
    }

    private static List<String> run(TestDatabase database, String configurations, String publish, boolean lazy) {
        String excluded = ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                .filter(name -> !name.matches(".*\\.(" + configurations + ")AutoConfiguration"))
                .collect(Collectors.joining(","));
        seen.clear();
        try (var context = new SpringApplicationBuilder(Root.class)
                .web(WebApplicationType.NONE)
                .lazyInitialization(lazy)
                .properties(
                        "greeting=hello",
                        "fanout.publish=" + publish,
                        "spring.main.banner-mode=off",
                        "spring.autoconfigure.exclude=" + excluded,
                        "spring.datasource.url=" + database.jdbcUrl(),
                        "spring.datasource.username=" + database.user(),
                        "spring.datasource.password=" + database.password())
                .initializers((GenericApplicationContext beans) -> new XmlBeanDefinitionReader(beans)
                        .loadBeanDefinitions(new ByteArrayResource(XML.getBytes(StandardCharsets.UTF_8))))
                .run()) {
            List.of("proxy", "untyped", "primary", "transactionManager").forEach(context::getBean);
            assertThat(context.getBeanNamesForType(Fanout.class)).hasSize(configurations.contains("Fanout") ? 1 : 0);
        }
        return List.copyOf(seen);
    }
}
