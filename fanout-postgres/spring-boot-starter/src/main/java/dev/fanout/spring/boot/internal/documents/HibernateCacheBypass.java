// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.documents;

import dev.fanout.documents.internal.definition.LoaderCall;
import dev.fanout.spring.boot.internal.StatusWarnings;
import jakarta.persistence.CacheRetrieveMode;
import jakarta.persistence.CacheStoreMode;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.util.function.Consumer;
import org.hibernate.Session;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.orm.jpa.AbstractEntityManagerFactoryBean;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;

/**
 * Turns off Hibernate's second-level and query caches in the entity managers that Spring creates during a loader's call. SQL
 * and other processes do not invalidate these caches, so a loader would publish old values, and an audit would accept them.
 *
 * <p>The hook is the factory bean's initializer, which sees the entity managers of all transactions and of calls outside a
 * transaction. {@link HibernateCacheDetector} reports the reads that it cannot prevent. Needs Hibernate and Spring ORM.
 */
final class HibernateCacheBypass {

    private static final String INITIALIZER = "entityManagerInitializer";

    private HibernateCacheBypass() {}

    /** Covers the session factories that exist in a context and its ancestors. Leaves a factory without a cache unchanged. */
    static void install(ConfigurableListableBeanFactory beans, StatusWarnings warnings) {
        HibernateCacheDetector detector = new HibernateCacheDetector(warnings);
        for (String name : beans.getBeanNamesForType(EntityManagerFactory.class, false, false)) {
            Object singleton = beans.getSingleton(name);
            SessionFactoryImplementor factory = singleton == null ? null : withCache(beans.getBean(name));
            if (factory != null) {
                detector.watch(factory);
                if (singleton instanceof AbstractEntityManagerFactoryBean factoryBean) {
                    addInitializer(factoryBean, entities -> bypassInLoader(entities, detector));
                }
            }
        }
        if (beans.getParentBeanFactory() instanceof ConfigurableListableBeanFactory parent) {
            install(parent, warnings);
        }
    }

    private static @Nullable SessionFactoryImplementor withCache(Object bean) {
        Object target = bean instanceof EntityManagerFactoryInfo info ? info.getNativeEntityManagerFactory() : bean;
        return target instanceof SessionFactoryImplementor factory
                        && (factory.getSessionFactoryOptions().isSecondLevelCacheEnabled()
                                || factory.getSessionFactoryOptions().isQueryCacheEnabled())
                ? factory
                : null;
    }

    /** Keeps the application's own initializer, for which Spring has no getter. */
    @SuppressWarnings("unchecked") // the type of the setter's parameter
    private static void addInitializer(AbstractEntityManagerFactoryBean factory, Consumer<EntityManager> added) {
        DirectFieldAccessor fields = new DirectFieldAccessor(factory);
        if (fields.isReadableProperty(INITIALIZER)) {
            Consumer<EntityManager> existing = (Consumer<EntityManager>) fields.getPropertyValue(INITIALIZER);
            factory.setEntityManagerInitializer(existing == null ? added : existing.andThen(added));
        }
    }

    private static void bypassInLoader(EntityManager entities, HibernateCacheDetector detector) {
        if (LoaderCall.current() != null) {
            entities.setProperty("jakarta.persistence.cache.retrieveMode", CacheRetrieveMode.BYPASS);
            // A backfill would otherwise evict the application's entries.
            entities.setProperty("jakarta.persistence.cache.storeMode", CacheStoreMode.BYPASS);
            detector.watch(entities.unwrap(Session.class));
        }
    }
}
