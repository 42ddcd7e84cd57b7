// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.bean;

import dev.fanout.spring.boot.internal.transaction.JoiningAttributeSource;
import dev.fanout.spring.boot.internal.transaction.SelectedManager;
import dev.fanout.spring.boot.internal.transaction.TransactionManagers;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionAttribute;

/** The {@code @Transactional} of a method that receives events, and the checks of the manager that it selects. */
public record MethodTransaction(DeclaredBean bean, Method method, TransactionAttribute attribute) {

    /** Reads the annotation of the method or of its class. */
    public static Optional<MethodTransaction> of(DeclaredBean bean, Method method) {
        AnnotationTransactionAttributeSource source = new AnnotationTransactionAttributeSource(false);
        source.setEmbeddedValueResolver(new EmbeddedValueResolver(bean.factory()));
        return Optional.ofNullable(source.getTransactionAttribute(method, bean.type()))
                .map(attribute -> new MethodTransaction(bean, method, attribute));
    }

    /** Returns whether the method runs in a transaction that may write. */
    public boolean writes() {
        int propagation = attribute.getPropagationBehavior();
        return !attribute.isReadOnly()
                && (propagation == TransactionDefinition.PROPAGATION_REQUIRED
                        || propagation == TransactionDefinition.PROPAGATION_REQUIRES_NEW
                        || propagation == TransactionDefinition.PROPAGATION_MANDATORY
                        || propagation == TransactionDefinition.PROPAGATION_NESTED);
    }

    /** Refuses an isolation level that the delivery's transaction does not have. */
    void refuseStricterIsolation() {
        if (attribute.getIsolationLevel() > TransactionDefinition.ISOLATION_READ_COMMITTED) {
            throw bean.refused(
                    method,
                    "a transactional handler runs at READ COMMITTED",
                    "remove the isolation level, or move the"
                            + " transaction to another bean that the handler calls at least once");
        }
    }

    /** Lets the proxy of a {@code REQUIRES_NEW} method join the delivery's transaction. */
    public void prepareToJoin() {
        String qualifier = Objects.requireNonNullElse(attribute.getQualifier(), "");
        if (!TransactionManagers.runsDeliveries(bean.factory(), qualifier)) {
            throw bean.refused(
                    method,
                    "its transaction manager does not store the handler's position, so its writes could repeat",
                    "name"
                            + " the manager of fanout's DataSource, or move the transaction to another bean that the"
                            + " handler calls at least once");
        }
        JoiningAttributeSource.install(bean.factory(), false);
    }

    public SelectedManager manager() {
        return new SelectedManager(bean.factory(), bean.type(), attribute);
    }

    /** Refuses a reactive manager, with which Spring's proxy fails each call of a method that returns no publisher. */
    public void refuseReactiveManager() {
        SelectedManager manager = manager();
        if (manager.isReactive() && AopUtils.isAopProxy(bean.instance())) {
            List<String> own = manager.ownManagers();
            throw bean.refused(
                    method,
                    "its @Transactional selects a reactive transaction manager, or cannot choose between that and another,"
                            + " so every event would fail",
                    (own.isEmpty()
                                    ? "define a JdbcTransactionManager on fanout's DataSource, and name it in @Transactional"
                                    : "write @Transactional(\"" + own.getFirst() + "\")")
                            + ": see docs/recipes/publish-from-webflux.md");
        }
    }
}
