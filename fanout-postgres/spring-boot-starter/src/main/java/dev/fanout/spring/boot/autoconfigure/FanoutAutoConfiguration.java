// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.autoconfigure;

import dev.fanout.Codec;
import dev.fanout.DeliveryContext;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutException;
import dev.fanout.FanoutListener;
import dev.fanout.StartRefusedException;
import dev.fanout.Upcaster;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.problem.RefusalReason;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.PostgresStoreCustomizer;
import dev.fanout.spring.boot.internal.AmbiguousValues;
import dev.fanout.spring.boot.internal.ConditionalOnSwitch;
import dev.fanout.spring.boot.internal.DataSourceSelection;
import dev.fanout.spring.boot.internal.DataSourceTargets;
import dev.fanout.spring.boot.internal.FanoutLifecycle;
import dev.fanout.spring.boot.internal.FanoutProperties;
import dev.fanout.spring.boot.internal.FanoutRuntimeHints;
import dev.fanout.spring.boot.internal.ListenerBeans;
import dev.fanout.spring.boot.internal.PropertyMapping;
import dev.fanout.spring.boot.internal.UnknownProperties;
import dev.fanout.spring.boot.internal.handlers.check.MissingDataSource;
import dev.fanout.spring.boot.internal.handlers.check.UnstoredEventListener;
import dev.fanout.spring.boot.internal.tracing.MdcPropagation;
import dev.fanout.spring.boot.internal.transaction.IdleSessions;
import java.sql.Connection;
import javax.sql.DataSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.sql.init.dependency.DatabaseInitializationDependencyConfigurer;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportRuntimeHints;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.annotation.Order;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.util.ClassUtils;

/**
 * Builds the engine on the application's {@code DataSource} after the application's migrations, and runs it with the application
 * context. An application's own {@link Fanout} bean replaces the engine and is started and stopped in the same way.
 */
@AutoConfiguration(after = DataSourceAutoConfiguration.class)
@ConditionalOnSwitch(name = "fanout.enabled", matchIfMissing = true)
@EnableConfigurationProperties(FanoutProperties.class)
@Import(DatabaseInitializationDependencyConfigurer.class)
@ImportRuntimeHints(FanoutRuntimeHints.class)
public final class FanoutAutoConfiguration {

    FanoutAutoConfiguration() {}

    @Bean
    ListenerBeans fanoutListenerBeans(ObjectProvider<FanoutListener> listeners) {
        return new ListenerBeans(listeners);
    }

    @Bean
    static UnstoredEventListener fanoutUnstoredEventListener() {
        return new UnstoredEventListener();
    }

    @Bean
    @ConditionalOnClass(name = MissingDataSource.R2DBC)
    MissingDataSource fanoutMissingDataSource(ConfigurableApplicationContext context, FanoutProperties properties) {
        return new MissingDataSource(context.getBeanFactory(), context.getEnvironment(), properties.appendOnly());
    }

    /** A customizer, so that an application that builds the engine itself also applies it. */
    @Bean
    FanoutCustomizer fanoutUpcasters(ObjectProvider<Upcaster> upcasters) {
        return builder -> upcasters.orderedStream().forEach(builder::upcaster);
    }

    /** Precedes tracing, so that a delivery's own span replaces a listed traceId or spanId. */
    @Bean
    @Order(-1)
    FanoutCustomizer fanoutMdcPropagation(FanoutProperties properties) {
        return builder -> {
            if (!properties.mdcKeys().isEmpty()) {
                builder.interceptor(new MdcPropagation(properties.mdcKeys()));
            }
        };
    }

    @Bean
    @ConditionalOnClass(name = {"org.hibernate.Session", "org.springframework.orm.jpa.EntityManagerHolder"})
    FanoutCustomizer fanoutIdleSessions(ConfigurableApplicationContext context) {
        IdleSessions sessions = new IdleSessions(context);
        return builder -> EngineAccess.of(builder).beforeWait(sessions);
    }

    @Bean
    FanoutCustomizer fanoutDeliveryContextCustomizer(ObjectProvider<DeliveryContext> context) {
        return builder -> context.ifAvailable(builder::deliveryContext);
    }

    /** Precedes the engine, which would store a retention of 30 as milliseconds. Lazy, because a context may have no engine. */
    @Bean
    @Lazy
    AmbiguousValues fanoutAmbiguousValues(FanoutProperties properties, ConfigurableApplicationContext context) {
        return AmbiguousValues.check(properties, context.getEnvironment());
    }

    /** Several data sources without a marked or primary one fail the start. Backing off would leave projections silently idle. */
    @Bean
    @ConditionalOnMissingBean(Fanout.class)
    @ConditionalOnBean(DataSource.class)
    @DependsOn("fanoutAmbiguousValues")
    @DependsOnDatabaseInitialization
    Fanout<Connection> fanout(
            ConfigurableApplicationContext context, FanoutProperties properties, ListenerBeans listeners) {
        UnknownProperties.reject(context.getEnvironment());
        DataSource dataSource = DataSourceSelection.select(context);
        PostgresStore.Builder store = PostgresStore.builder(dataSource);
        PropertyMapping.apply(properties, store);
        context.getBeanProvider(PostgresStoreCustomizer.class).orderedStream().forEach(each -> each.customize(store));

        FanoutBuilder<Connection> builder = Fanout.builder(build(store, context));
        PropertyMapping.apply(properties, builder);
        context.getBeanProvider(Codec.class).ifAvailable(builder::codec);
        builder.addListener(listeners.asListener());
        context.getBeanProvider(FanoutCustomizer.class).orderedStream().forEach(each -> each.customize(builder));
        try {
            return builder.build();
        } catch (FanoutException failure) {
            throw explainRouting(explainMigration(failure, properties), dataSource);
        }
    }

    @Bean
    @ConditionalOnSingleCandidate(Fanout.class)
    @DependsOn("fanoutAmbiguousValues")
    FanoutLifecycle fanoutLifecycle(
            Fanout<?> fanout, FanoutProperties properties, ConfigurableApplicationContext context) {
        return new FanoutLifecycle(fanout, properties, context);
    }

    private static FanoutException explainMigration(FanoutException failure, FanoutProperties properties) {
        if (!RefusalReason.SCHEMA_NOT_PREPARED.matches(failure)) {
            return failure;
        }
        return switch (properties.migration()) {
            case MIGRATE, VALIDATE -> failure;
            case FLYWAY ->
                StartRefusedException.of(
                        "fanout.migration is flyway, but Flyway has not prepared fanout's schema for this role:",
                        "check that"
                                + " Flyway is enabled (Spring Boot needs spring-boot-starter-flyway) and connects to fanout's"
                                + " database. If you configure Flyway or its callbacks yourself, add the bean fanoutFlywayCallback,"
                                + " and move your callbacks out of the package db.callback, where they make Flyway drop all others",
                        failure);
            case LIQUIBASE ->
                StartRefusedException.of(
                        "fanout.migration is liquibase, but Liquibase has not prepared fanout's schema for this role:",
                        "check"
                                + " that Liquibase is enabled (Spring Boot needs spring-boot-starter-liquibase) and connects to"
                                + " fanout's database",
                        failure);
        };
    }

    /** {@code AbstractRoutingDataSource} throws a plain {@code IllegalStateException}, often behind a proxy. */
    private static FanoutException explainRouting(FanoutException failure, DataSource dataSource) {
        if (RefusalReason.READ_ONLY.matches(failure)
                && DataSourceTargets.of(dataSource).anyMatch(AbstractRoutingDataSource.class::isInstance)) {
            return StartRefusedException.of(
                    "the routing DataSource gives fanout's own threads a standby or a read-only connection, and fanout"
                            + " needs the primary:",
                    "mark the primary's pool with @FanoutDataSource",
                    failure);
        }
        String cause = String.valueOf(
                NestedExceptionUtils.getMostSpecificCause(failure).getMessage());
        return cause.startsWith("Cannot determine target DataSource")
                ? StartRefusedException.of(
                        "the routing DataSource has no target for fanout's own threads, and an engine serves one database:",
                        "mark that database's pool with @FanoutDataSource, or run one engine per database",
                        failure)
                : failure;
    }

    /** Worker threads get the context class loader that is current here. It is Tomcat's if a servlet filter needs the engine. */
    private static PostgresStore build(PostgresStore.Builder store, ConfigurableApplicationContext context) {
        ClassLoader previous = ClassUtils.overrideThreadContextClassLoader(context.getClassLoader());
        try {
            return store.build();
        } finally {
            ClassUtils.overrideThreadContextClassLoader(previous);
        }
    }
}
