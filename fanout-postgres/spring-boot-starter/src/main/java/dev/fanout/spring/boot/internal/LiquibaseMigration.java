// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import dev.fanout.StartRefusedException;
import dev.fanout.postgres.SqlFailedException;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.schema.HostedMigration;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;
import liquibase.integration.spring.SpringLiquibase;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/**
 * Migrates fanout's schema before Liquibase's changesets, which run while its bean is initialized. Grants the application's role
 * its privileges after them, so a changeset may create that role. Loaded only if Liquibase is on the class path.
 */
public record LiquibaseMigration(ConfigurableApplicationContext context) implements BeanPostProcessor {

    /** Returns the interface, so that verifying the caller does not load this class. */
    public static BeanPostProcessor of(ConfigurableApplicationContext context) {
        return new LiquibaseMigration(context);
    }

    /** Returns the data source with Liquibase's login, or null if the application has no Liquibase bean. */
    public static @Nullable DataSource dataSource(ListableBeanFactory beans) {
        SpringLiquibase liquibase = beans.getBeanProvider(SpringLiquibase.class).getIfUnique();
        return liquibase == null ? null : liquibase.getDataSource();
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof SpringLiquibase liquibase && migratesFanout(name)) {
            context.getBeanProvider(AmbiguousValues.class).getIfAvailable(); // refuses before the streams are stored
            FanoutProperties properties = context.getBean(FanoutProperties.class);
            run(
                    liquibase,
                    migration -> migration.migrate(
                            PropertyMapping.settings(properties), PropertyMapping.migratedStreams(properties)));
            DataSource own = liquibase.getDataSource();
            if (own instanceof AutoCloseable pool && !own.equals(DataSourceSelection.select(context))) {
                liquibase.setDataSource(new LateClose(own, pool));
            }
        }
        return bean;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof SpringLiquibase liquibase && migratesFanout(name)) {
            DataSource application = DataSourceSelection.select(context);
            // With Liquibase's own pool there is nothing to grant, and perhaps no free connection.
            if (!application.equals(liquibase.getDataSource())) {
                run(liquibase, migration -> migration.grantTo(migration.roleOf(application)));
            }
            if (liquibase.getDataSource() instanceof LateClose late) {
                liquibase.setDataSource(late.release());
            }
        }
        return bean;
    }

    /** Keeps Liquibase's pool open for the grants, although its bean closes it after the changesets. Spring Boot calls {@code close} by reflection. */
    public static final class LateClose extends DelegatingDataSource implements AutoCloseable {

        private final AutoCloseable pool;
        private boolean closed;
        private boolean released;

        LateClose(DataSource target, AutoCloseable pool) {
            super(target);
            this.pool = pool;
        }

        @Override
        public synchronized void close() {
            closed = true;
            try {
                if (released) {
                    pool.close();
                }
            } catch (Exception failure) {
                throw new IllegalStateException("closing Liquibase's pool failed", failure);
            }
        }

        synchronized DataSource release() {
            released = true;
            if (closed) {
                close();
            }
            return obtainTargetDataSource();
        }
    }

    /** Selects the only or primary bean, because the others may migrate other databases. */
    private boolean migratesFanout(String name) {
        // An application's own bean exists despite this property, and does not reveal whether it will run.
        if (!context.getEnvironment().getProperty("spring.liquibase.enabled", Boolean.class, true)) {
            return false;
        }
        ConfigurableListableBeanFactory beans = context.getBeanFactory();
        List<String> all = List.of(beans.getBeanNamesForType(SpringLiquibase.class, true, false));
        if (all.size() <= 1) {
            return true;
        }
        List<String> primary = all.stream()
                .filter(each -> beans.containsBeanDefinition(each)
                        && beans.getBeanDefinition(each).isPrimary())
                .toList();
        if (primary.size() != 1) {
            throw StartRefusedException.of(
                    "fanout.migration is liquibase, but there are several Liquibase beans " + all + ":",
                    "mark the one for fanout's database with @Primary");
        }
        return primary.contains(name);
    }

    private void run(SpringLiquibase liquibase, Step step) {
        SchemaName schema =
                new SchemaName(context.getBean(FanoutProperties.class).schema());
        try (Connection connection = liquibase.getDataSource().getConnection();
                HostedMigration migration = new HostedMigration("Liquibase", connection, schema)) {
            step.run(migration);
        } catch (SQLException e) {
            throw new SqlFailedException("preparing schema " + schema.value() + " with Liquibase's login", e);
        }
    }

    private interface Step {
        void run(HostedMigration migration) throws SQLException;
    }
}
