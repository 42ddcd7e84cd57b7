// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.transaction;

import dev.fanout.spring.boot.internal.DataSourceSelection;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;

/** The transaction manager that Spring selects for a {@code @Transactional} method. */
public final class SelectedManager {

    private final ConfigurableListableBeanFactory beans;
    private final String qualifier;

    /**
     * Reads the selection. Creates no bean.
     *
     * @param beans the application's beans
     * @param type the class of the method's bean
     * @param attribute the method's transaction attributes
     */
    public SelectedManager(ConfigurableListableBeanFactory beans, Class<?> type, TransactionAttribute attribute) {
        this.beans = beans;
        String named = Objects.requireNonNullElse(attribute.getQualifier(), "");
        // A qualifier on the bean's class also selects the manager.
        Qualifier onClass = AnnotationUtils.getAnnotation(type, Qualifier.class);
        this.qualifier = named.isBlank() && onClass != null && isQualifier(onClass.value()) ? onClass.value() : named;
    }

    private List<String> names() {
        return List.of(
                BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, TransactionManager.class, true, false));
    }

    private boolean isQualifier(String value) {
        return names().stream()
                .anyMatch(name -> BeanFactoryAnnotationUtils.isQualifierMatch(value::equals, name, beans));
    }

    /** {@return whether the application's managers are created, as all but the lazy ones are at the start} */
    public boolean allExist() {
        return names().stream().allMatch(name -> !beans.containsLocalBean(name) || beans.containsSingleton(name));
    }

    /**
     * Creates the manager. One that only decorates another does not extend Spring's base class, and counts as fanout's own.
     *
     * @return whether the manager commits apart from fanout's data source
     */
    public boolean isForeign() {
        if (names().size() < 2 || !DataSourceSelection.isDetermined(beans)) {
            return false;
        }
        TransactionManager manager = resolve();
        return manager != null
                && AbstractPlatformTransactionManager.class.isAssignableFrom(AopProxyUtils.ultimateTargetClass(manager))
                && !TransactionManagers.isOwn(beans, manager);
    }

    /** {@return whether a reactive manager is selected, or makes the selection ambiguous} Creates a manager only if there is a reactive one. */
    public boolean isReactive() {
        if (!TransactionManagers.hasReactive(beans)) {
            return false;
        }
        try {
            TransactionManager manager = resolve();
            return manager == null ? qualifier.isBlank() : manager instanceof ReactiveTransactionManager;
        } catch (BeanCreationException lazyAndUnavailable) {
            return false;
        }
    }

    /** {@return the names of the managers of fanout's data source} Creates all managers. */
    public List<String> ownManagers() {
        return names().stream()
                .filter(name -> DataSourceSelection.isDetermined(beans)
                        && TransactionManagers.isOwn(beans, beans.getBean(name)))
                .toList();
    }

    /** Follows {@code TransactionAspectSupport}. Returns null if no manager or several match. */
    private @Nullable TransactionManager resolve() {
        try {
            if (!qualifier.isBlank()) {
                return BeanFactoryAnnotationUtils.qualifiedBeanOfType(beans, TransactionManager.class, qualifier);
            }
            TransactionManager configured = configuredDefault();
            return configured != null ? configured : beans.getBean(TransactionManager.class);
        } catch (NoSuchBeanDefinitionException unresolved) {
            return null;
        }
    }

    /** Returns the manager that a {@code TransactionManagementConfigurer} has set, if any. */
    private @Nullable TransactionManager configuredDefault() {
        return beans.getSingleton("transactionInterceptor") instanceof TransactionAspectSupport advice
                ? advice.getTransactionManager()
                : null;
    }
}
