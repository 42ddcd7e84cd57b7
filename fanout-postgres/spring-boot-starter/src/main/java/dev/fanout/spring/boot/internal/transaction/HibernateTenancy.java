// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.transaction;

import dev.fanout.Fanout;
import dev.fanout.TransactionalProjection;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutProjection;
import jakarta.persistence.EntityManagerFactory;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.transaction.TransactionManager;
import org.springframework.util.ObjectUtils;

/** Detects Hibernate's multi-tenancy. */
public final class HibernateTenancy {

    /** The cause, for a handler that would run without a tenant. */
    public static final String NO_TENANT =
            "Hibernate takes the tenant from a CurrentTenantIdentifierResolver, and fanout's"
                    + " threads have no current tenant, so the rows of all tenants would go to the fallback tenant";

    /** The remedy for {@link #NO_TENANT}. */
    public static final String DEFINE_CONTEXT = "Define a DeliveryContext bean that sets the tenant";

    /** Whether Hibernate and Spring ORM are on the class path. */
    public static final boolean PRESENT = TransactionManagers.isPresent("org.hibernate.SessionFactory")
            && TransactionManagers.isPresent("org.springframework.orm.jpa.EntityManagerFactoryInfo");

    private HibernateTenancy() {}

    /**
     * Returns whether a bean depends on a multi-tenant session factory, directly or through other beans.
     *
     * @param beans the application's beans
     * @param name a bean that has been created
     * @return true if it does
     */
    public static boolean isUsedBy(ConfigurableListableBeanFactory beans, String name) {
        return PRESENT && reaches(beans, name, new HashSet<>());
    }

    /** Returns whether the bean of a transactional projection depends on a multi-tenant session factory. */
    static boolean isUsedTransactionally(ConfigurableListableBeanFactory beans) {
        Stream<String> annotated = Stream.of(beans.getBeanNamesForAnnotation(FanoutProjection.class))
                .filter(name -> {
                    FanoutProjection projection = beans.findAnnotationOnBean(name, FanoutProjection.class);
                    return projection != null && projection.transactional();
                });
        Stream<String> handlers = beans.getBeanProvider(TransactionalHandlers.class).stream()
                .flatMap(TransactionalHandlers::transactionalBeans);
        return Stream.of(annotated, handlers, Stream.of(beans.getBeanNamesForType(TransactionalProjection.class)))
                .flatMap(names -> names)
                .anyMatch(name -> isUsedBy(beans, name));
    }

    private static boolean reaches(ConfigurableListableBeanFactory beans, String name, Set<String> visited) {
        if (!visited.add(name)) {
            return false;
        }
        Object bean = beans.getSingleton(name);
        // These depend on the session factory, but give their callers no access to entities.
        if (bean instanceof TransactionManager || bean instanceof EventAppender || bean instanceof Fanout) {
            return false;
        }
        if (Sessions.isMultiTenant(bean)) {
            return true;
        }
        // Spring Boot adds these to order a bean, such as a JdbcTemplate, after the database's initialization.
        String[] ordering = beans.containsBeanDefinition(name)
                ? beans.getBeanDefinition(name).getDependsOn()
                : null;
        for (String dependency : beans.getDependenciesForBean(name)) {
            if (!ObjectUtils.containsElement(ordering, dependency) && reaches(beans, dependency, visited)) {
                return true;
            }
        }
        return false;
    }

    /** Loaded only if Hibernate is on the class path. */
    static final class Sessions {

        private Sessions() {}

        static boolean isMultiTenant(@Nullable Object bean) {
            Object factory =
                    bean instanceof EntityManagerFactoryInfo info ? info.getNativeEntityManagerFactory() : bean;
            return factory instanceof SessionFactoryImplementor sessions
                    && sessions.getCurrentTenantIdentifierResolver() != null;
        }

        /** Returns whether Hibernate selects a database or schema per tenant when it obtains a connection. */
        static boolean hasConnectionPerTenant(EntityManagerFactory factory) {
            return factory.unwrap(SessionFactoryImplementor.class)
                            .getSessionFactoryOptions()
                            .isMultiTenancyEnabled()
                    || factory.getProperties().containsKey("hibernate.multi_tenant.schema_mapper");
        }
    }
}
