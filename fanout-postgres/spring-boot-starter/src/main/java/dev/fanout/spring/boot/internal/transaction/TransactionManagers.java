// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.transaction;

import dev.fanout.DeliveryContext;
import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.internal.DataSourceSelection;
import dev.fanout.spring.boot.internal.DataSourceTargets;
import dev.fanout.spring.boot.internal.StatusWarnings;
import jakarta.persistence.EntityManagerFactory;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.vendor.HibernateJpaDialect;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.TransactionManagementConfigurer;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;
import org.springframework.util.ClassUtils;

/**
 * Finds the transaction manager of fanout's data source, and refuses one that cannot adopt a delivery's connection.
 *
 * @param projections the transactional projections; empty if their names are unknown
 */
public record TransactionManagers(ListableBeanFactory beans, DataSource dataSource, List<String> projections) {

    private static final boolean JPA_PRESENT = isPresent("jakarta.persistence.EntityManager")
            && isPresent("org.springframework.orm.jpa.JpaTransactionManager");

    private static final String LEAVE_DELIVERY = "accept repeated calls and move @Transactional from a @FanoutHandler"
            + " to another bean that it calls, or use a projection that is not transactional, with @Transactional methods";

    static boolean isPresent(String name) {
        return ClassUtils.isPresent(name, TransactionManagers.class.getClassLoader());
    }

    /** Returns the key under which Spring binds the data source's connection. */
    static Object resourceKey(DataSource dataSource) {
        DataSource target =
                dataSource instanceof TransactionAwareDataSourceProxy proxy ? proxy.getTargetDataSource() : null;
        return TransactionSynchronizationUtils.unwrapResourceIfNecessary(target == null ? dataSource : target);
    }

    ConnectionBinder binder() {
        Object manager = select();
        if (manager instanceof AbstractPlatformTransactionManager configurable
                && configurable.getTransactionSynchronization()
                        == AbstractPlatformTransactionManager.SYNCHRONIZATION_NEVER) {
            throw refusal("the transaction manager has synchronization turned off.", "Turn it on");
        }
        if (manager instanceof DataSourceTransactionManager jdbc) {
            return new JdbcBinder(jdbc);
        }
        ConnectionBinder binder = Jpa.binder(manager);
        if (binder == null) {
            throw refusal(
                    "the JpaTransactionManager does not use Hibernate with HibernateJpaDialect.",
                    "Use HibernateJpaVendorAdapter");
        }
        checkTenancy(manager);
        return binder;
    }

    private void checkTenancy(Object manager) {
        DeliveryContext context = beans.getBeanProvider(DeliveryContext.class).getIfAvailable();
        boolean excluded = context != null
                && !projections.isEmpty()
                && projections.stream().noneMatch(context::appliesTo);
        if (!excluded && Jpa.hasConnectionPerTenant(manager)) {
            refuseOrWarn(
                    "Hibernate would write all tenants to one schema, because it selects a schema or database for each"
                            + " tenant and a delivery brings its own connection",
                    "Define a DeliveryContext bean whose appliesTo excludes those that use no tenant's tables, and for"
                            + " the others " + LEAVE_DELIVERY);
        } else if (context == null && Jpa.isMultiTenant(manager)) {
            refuseOrWarn(HibernateTenancy.NO_TENANT, HibernateTenancy.DEFINE_CONTEXT);
        }
    }

    /** The session opens before the handler runs, so a handler cannot set its tenant. One that uses only JDBC needs none. */
    private void refuseOrWarn(String cause, String remedy) {
        if (beans instanceof ConfigurableListableBeanFactory factory
                && HibernateTenancy.isUsedTransactionally(factory)) {
            throw StartRefusedException.of(subject() + " cannot run: " + cause + ".", remedy);
        }
        beans.getBeanProvider(StatusWarnings.class)
                .ifAvailable(warnings -> projections.forEach(name -> warnings.addAdvice(
                        "hibernate_tenant",
                        name,
                        "the transactional projection '" + name + "' is wrong if it relies on Hibernate's tenant",
                        "Define a DeliveryContext bean that sets the tenant, or whose appliesTo excludes it")));
    }

    private String subject() {
        return projections.isEmpty() ? "a transactional projection" : "the transactional projections " + projections;
    }

    private Object select() {
        Object preferred = defaultManager();
        if (preferred != null && isJta(preferred)) {
            throw refusal(
                    "the default transaction manager uses JTA, which cannot adopt an open connection.",
                    "Make a JdbcTransactionManager or JpaTransactionManager the primary one");
        }
        if (preferred != null && managesDataSource(preferred)) {
            return preferred;
        }
        Map<String, PlatformTransactionManager> all =
                BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, PlatformTransactionManager.class);
        SequencedMap<String, PlatformTransactionManager> matching = new LinkedHashMap<>(all);
        matching.values().removeIf(manager -> !managesDataSource(target(manager)));
        if (matching.isEmpty()) {
            if (preferred != null && routesToDataSource(preferred)) {
                return preferred;
            }
            matching.putAll(all);
            matching.values().removeIf(manager -> !routesToDataSource(target(manager)));
        }
        if (matching.isEmpty()) {
            throw refusal(
                    "no JdbcTransactionManager or JpaTransactionManager manages fanout's DataSource (transaction"
                            + " manager beans: " + all.keySet() + ").",
                    "Define one on that DataSource bean");
        }
        if (matching.size() > 1) {
            throw refusal(
                    "several transaction managers manage fanout's DataSource: " + matching.keySet() + ".",
                    "Mark one as @Primary");
        }
        return target(matching.firstEntry().getValue());
    }

    /**
     * Checks which manager a {@code @Transactional} annotation selects.
     *
     * @param beans the application's beans
     * @param qualifier the annotation's qualifier, or empty for the default manager
     * @return whether that manager runs the deliveries
     */
    public static boolean runsDeliveries(ListableBeanFactory beans, String qualifier) {
        TransactionManagers managers = new TransactionManagers(beans, DataSourceSelection.select(beans), List.of());
        Object selected = qualifier.isEmpty()
                ? managers.defaultManager()
                : target(BeanFactoryAnnotationUtils.qualifiedBeanOfType(beans, TransactionManager.class, qualifier));
        return managers.select().equals(selected);
    }

    /** Returns whether a manager's transactions run on fanout's data source. */
    static boolean isOwn(ListableBeanFactory beans, Object manager) {
        DataSource managed = dataSourceOf(target(manager));
        return managed != null && leadsToOwn(beans, managed);
    }

    /** Returns whether a data source is fanout's, or routes to it. */
    private static boolean leadsToOwn(ListableBeanFactory beans, DataSource source) {
        DataSource own = DataSourceSelection.select(beans);
        return resourceKey(source).equals(resourceKey(own))
                || DataSourceTargets.of(source).anyMatch(own::equals);
    }

    /**
     * Looks for a reactive transaction manager.
     *
     * @param beans the application's beans
     * @return whether one of them is such a manager
     */
    public static boolean hasReactive(ListableBeanFactory beans) {
        return BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, ReactiveTransactionManager.class, true, false)
                        .length
                > 0;
    }

    /** Returns the manager that an unqualified {@code @Transactional} uses. */
    private @Nullable Object defaultManager() {
        TransactionManagementConfigurer configurer =
                beans.getBeanProvider(TransactionManagementConfigurer.class).getIfUnique();
        TransactionManager manager = configurer != null
                ? configurer.annotationDrivenTransactionManager()
                : beans.getBeanProvider(PlatformTransactionManager.class).getIfUnique();
        return manager == null ? null : target(manager);
    }

    private static Object target(Object bean) {
        Object target = AopProxyUtils.getSingletonTarget(bean);
        return target == null ? bean : target(target);
    }

    /**
     * Looks for a JTA transaction manager.
     *
     * @param beans the application's beans
     * @return whether one of them is such a manager
     */
    public static boolean hasJta(ListableBeanFactory beans) {
        return beans.getBeanProvider(PlatformTransactionManager.class).stream()
                .anyMatch(manager -> isJta(target(manager)));
    }

    /** Compares names because the JTA API may be absent. */
    private static boolean isJta(Object manager) {
        for (Class<?> type = manager.getClass(); type != null; type = type.getSuperclass()) {
            if (type.getName().equals("org.springframework.transaction.jta.JtaTransactionManager")) {
                return true;
            }
        }
        return false;
    }

    private boolean managesDataSource(Object manager) {
        DataSource managed = dataSourceOf(manager);
        return managed != null && resourceKey(managed).equals(resourceKey(dataSource));
    }

    private boolean routesToDataSource(Object manager) {
        DataSource managed = dataSourceOf(manager);
        return managed != null && DataSourceTargets.of(managed).anyMatch(dataSource::equals);
    }

    static @Nullable DataSource dataSourceOf(Object manager) {
        return manager instanceof DataSourceTransactionManager jdbc
                ? jdbc.getDataSource()
                : JPA_PRESENT ? Jpa.dataSource(manager) : null;
    }

    private StartRefusedException refusal(String cause, String remedy) {
        return StartRefusedException.of(
                subject() + " cannot run in a Spring transaction, so effects would not be" + " exactly-once: " + cause,
                remedy + ", or " + LEAVE_DELIVERY);
    }

    /** Loaded only if JPA is on the class path. */
    private static final class Jpa {

        static @Nullable DataSource dataSource(Object manager) {
            return manager instanceof JpaTransactionManager jpa ? jpa.getDataSource() : null;
        }

        static boolean isMultiTenant(Object manager) {
            return HibernateTenancy.Sessions.isMultiTenant(factory(manager));
        }

        static boolean hasConnectionPerTenant(Object manager) {
            return HibernateTenancy.Sessions.hasConnectionPerTenant(factory(manager));
        }

        private static EntityManagerFactory factory(Object manager) {
            return Objects.requireNonNull(((JpaTransactionManager) manager).getEntityManagerFactory());
        }

        static @Nullable ConnectionBinder binder(Object manager) {
            return isPresent("org.hibernate.SessionFactory")
                            && manager instanceof JpaTransactionManager jpa
                            && jpa.getJpaDialect() instanceof HibernateJpaDialect
                    ? new HibernateBinder(jpa)
                    : null;
        }
    }
}
