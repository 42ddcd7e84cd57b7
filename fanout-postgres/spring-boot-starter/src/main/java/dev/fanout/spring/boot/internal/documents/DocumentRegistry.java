// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.documents;

import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutException;
import dev.fanout.StartRefusedException;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.internal.FanoutProperties;
import dev.fanout.spring.boot.internal.LiquibaseMigration;
import dev.fanout.spring.boot.internal.StatusWarnings;
import dev.fanout.spring.boot.internal.transaction.HibernateTenancy;
import dev.fanout.spring.boot.internal.transaction.SpringCacheBypass;
import jakarta.persistence.EntityManagerFactory;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.sql.DataSource;
import org.flywaydb.core.Flyway;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.util.ClassUtils;

/**
 * Declares the application's documents while the engine is built, and opens them once all singletons exist. The tables are
 * complete only then, because Hibernate may run its DDL after the engine is built. The engine starts later, with the lifecycle.
 */
public final class DocumentRegistry implements FanoutCustomizer, SmartInitializingSingleton {

    /** The name of this bean. */
    public static final String BEAN = "fanoutDocumentRegistry";

    private static final Logger LOG = LoggerFactory.getLogger(DocumentRegistry.class);
    private static final String DEFAULT_SCHEMA = "fanout";

    private final ConfigurableListableBeanFactory beans;
    private final FanoutProperties properties;
    private final List<String> beanNames;
    private final Map<String, Documents> fromProperties = new LinkedHashMap<>();

    /** By bean name or property key. */
    private final Map<String, DocumentStream> streams = Collections.synchronizedMap(new LinkedHashMap<>());

    /**
     * Finds the definitions. Creates no bean.
     *
     * @param beans the application's beans
     * @param properties the definitions in properties, the schema and the mode
     */
    public DocumentRegistry(ConfigurableListableBeanFactory beans, FanoutProperties properties) {
        this.beans = beans;
        this.properties = properties;
        this.beanNames = List.of(beans.getBeanNamesForType(Documents.class, true, false));
        if (hasOwnEngine(beans)) {
            properties
                    .documents()
                    .forEach((name, values) -> fromProperties.put(name, DocumentMapping.map(name, values)));
        }
    }

    /** A child context inherits the properties, but its parent's engine runs their definitions. */
    static boolean hasOwnEngine(ListableBeanFactory beans) {
        return beans.getBeanNamesForType(Fanout.class, true, false).length > 0;
    }

    @Override
    public void customize(FanoutBuilder<Connection> builder) {
        if (!streams.isEmpty()) {
            throw severalEngines();
        }
        Map<String, String> origins = new HashMap<>();
        for (String name : beanNames) {
            declare(builder, name, beans.getBean(name, Documents.class), "bean '" + name + "'", origins);
        }
        fromProperties.forEach(
                (name, definition) -> declare(builder, name, definition, "fanout.documents." + name, origins));
    }

    private void declare(
            FanoutBuilder<Connection> builder,
            String qualifier,
            Documents definition,
            String origin,
            Map<String, String> origins) {
        String other = origins.putIfAbsent(definition.name(), origin);
        if (other != null) {
            throw StartRefusedException.of(
                    definition + " are defined by " + other + " and by " + origin, "keep one of them");
        }
        if (properties.streams().containsKey(definition.name())) {
            throw StartRefusedException.of(
                    definition + " declare their own stream",
                    "remove fanout.streams." + definition.name() + ", or give the documents another name");
        }
        // The default must not replace a schema that the application has set on both the store and the definition.
        Documents placed =
                properties.schema().equals(DEFAULT_SCHEMA) ? definition : definition.schema(properties.schema());
        streams.put(qualifier, placed.declare(builder));
    }

    /**
     * Creates a {@link DocumentStream} bean, and the engine if necessary.
     *
     * @param qualifier the name of the definition's bean, or its property key
     * @return the stream, which is open once all singletons exist
     */
    public DocumentStream stream(String qualifier) {
        engine();
        return Objects.requireNonNull(streams.get(qualifier), qualifier);
    }

    @Override
    public void afterSingletonsInstantiated() {
        if (!beanNames.isEmpty() || !fromProperties.isEmpty()) {
            openAll();
        }
        // Also without a definition, because an audit in shadow mode can have a loader.
        SpringCacheBypass.install(beans, LoaderCaches.INSTANCE);
        if (HibernateTenancy.PRESENT && hasOwnEngine(beans)) {
            HibernateCacheBypass.install(
                    beans, beans.getBeanProvider(StatusWarnings.class).getIfAvailable(StatusWarnings::new));
        }
    }

    private void openAll() {
        Fanout<Connection> engine = engine();
        if (isPresent("jakarta.persistence.EntityManagerFactory")) {
            Jpa.awaitSchema(beans);
        }
        if (!properties.appendOnly()) {
            beanNames.forEach(this::checkTenancy);
        }
        new ArrayList<>(streams.values()).forEach(stream -> open(stream, engine));
    }

    /** An append-only process loads no documents, and its role may be unable to read the tables or to install triggers. */
    private void open(DocumentStream stream, Fanout<Connection> engine) {
        try {
            DataSource owner = switch (properties.migration()) {
                case MIGRATE, VALIDATE -> null;
                case FLYWAY -> isPresent("org.flywaydb.core.Flyway") ? FlywayRole.dataSource(beans) : null;
                case LIQUIBASE ->
                    isPresent("liquibase.integration.spring.SpringLiquibase")
                            ? LiquibaseMigration.dataSource(beans)
                            : null;
            };
            if (owner == null) {
                stream.open(engine);
            } else {
                stream.open(engine, owner);
            }
        } catch (FanoutException failure) {
            if (!properties.appendOnly()) {
                throw failure;
            }
            LOG.warn(
                    "this append-only process leaves the checks and triggers of {} to the processes that deliver cause={}",
                    stream,
                    FanoutException.oneLine(failure.getMessage()));
        }
    }

    private static boolean isPresent(String className) {
        return ClassUtils.isPresent(className, DocumentRegistry.class.getClassLoader());
    }

    /** A loader that finds no row deletes the document, so a fallback tenant would remove those of all other tenants. */
    private void checkTenancy(String name) {
        if (HibernateTenancy.isUsedBy(beans, name)) {
            throw StartRefusedException.of(
                    "bean '" + name + "' loads documents through a multi-tenant Hibernate session,"
                            + " which sees one tenant's rows, but a batch has the ids of all tenants",
                    "use a view or a query with a tenant column, or read through the loader's connection");
        }
    }

    @SuppressWarnings("unchecked") // it was built from a FanoutBuilder<Connection>
    private Fanout<Connection> engine() {
        Fanout<Connection> engine = beans.getBeanProvider(Fanout.class).getIfUnique();
        if (engine == null) {
            throw severalEngines();
        }
        if (streams.isEmpty()) {
            throw StartRefusedException.of(
                    "the Fanout bean does not declare the application's documents",
                    "define them in"
                            + " the context that builds the engine, and apply every FanoutCustomizer bean to your own builder");
        }
        return engine;
    }

    private static StartRefusedException severalEngines() {
        return StartRefusedException.of(
                "Documents beans and fanout.documents need a single engine, but there are several",
                "remove them, and call Documents.declare and DocumentStream.open for each engine");
    }

    /** Loaded only if Flyway is on the class path. */
    private static final class FlywayRole {

        static @Nullable DataSource dataSource(ListableBeanFactory beans) {
            Flyway flyway = beans.getBeanProvider(Flyway.class).getIfUnique();
            DataSource source =
                    flyway == null ? null : flyway.getConfiguration().getDataSource();
            String initSql = flyway == null ? null : flyway.getConfiguration().getInitSql();
            // The init SQL may set Flyway's role, which MUST NOT stay on a connection of the application's pool.
            if (source == null
                    || initSql == null
                    || source.equals(beans.getBeanProvider(DataSource.class).getIfUnique())) {
                return source;
            }
            return new DelegatingDataSource(source) {
                @Override
                public Connection getConnection() throws SQLException {
                    Connection connection = super.getConnection();
                    try (Statement statement = connection.createStatement()) {
                        statement.execute(initSql);
                        return connection;
                    } catch (SQLException failure) {
                        connection.close();
                        throw failure;
                    }
                }
            };
        }
    }

    /** Loaded only if JPA is on the class path. */
    private static final class Jpa {

        /** Creates lazy factories. The call on a factory blocks until a bootstrap in the background has run its DDL. */
        static void awaitSchema(ListableBeanFactory beans) {
            beans.getBeanProvider(EntityManagerFactory.class).forEach(EntityManagerFactory::getMetamodel);
        }
    }
}
