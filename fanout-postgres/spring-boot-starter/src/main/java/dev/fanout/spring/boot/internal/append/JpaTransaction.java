// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import jakarta.persistence.EntityManager;
import jakarta.persistence.FlushModeType;
import jakarta.persistence.LockModeType;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.dao.support.DataAccessUtils;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaDialect;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/** The JPA side of a live transaction. No other class of this package refers to JPA, which is optional. */
final class JpaTransaction {

    private final EntityManager entityManager;
    private final JpaDialect dialect;

    private JpaTransaction(EntityManager entityManager, JpaDialect dialect) {
        this.entityManager = entityManager;
        this.dialect = dialect;
    }

    static boolean supports(TransactionManager manager) {
        return manager instanceof JpaTransactionManager;
    }

    static void begin(TransactionManager manager, boolean readOnly) {
        if (manager instanceof JpaTransactionManager jpa
                && TransactionSynchronizationManager.getResource(jpa.getResourceFactory())
                        instanceof EntityManagerHolder holder) {
            LiveTransaction.begin(
                    jpa.getDataSource(), readOnly, new JpaTransaction(holder.getEntityManager(), jpa.getJpaDialect()));
        }
    }

    /** The provider runs its own after-commit callbacks before Spring runs any synchronization. */
    boolean isActive() {
        return entityManager.getTransaction().isActive();
    }

    void setRollbackOnly() {
        entityManager.getTransaction().setRollbackOnly();
    }

    /** Writes pending changes, as JPA does before a query, so that their row locks precede the entity lock. */
    void autoFlush() {
        if (entityManager.getFlushMode() == FlushModeType.AUTO && !inLifecycleCallback()) {
            translating(entityManager::flush);
        }
    }

    /** Flushes, then locks the entity's row and checks its version. The flush has done both for a deleted row. */
    void flushAndLock(Object entity) {
        if (inLifecycleCallback()) {
            throw new InvalidDataAccessApiUsageException("appendFor cannot flush inside a JPA lifecycle callback:"
                    + " call append there, or call appendFor from the service method");
        }
        translating(() -> {
            entityManager.flush();
            Object managed = entityManager.contains(entity)
                    ? entity
                    : entityManager.find(ClassUtils.getUserClass(entity), idOf(entity));
            if (managed != null) {
                entityManager.lock(managed, LockModeType.PESSIMISTIC_WRITE);
            }
        });
    }

    private Object idOf(Object entity) {
        Object id =
                entityManager.getEntityManagerFactory().getPersistenceUnitUtil().getIdentifier(entity);
        if (id == null) {
            throw new InvalidDataAccessApiUsageException(
                    "the " + entity.getClass().getName()
                            + " passed to appendFor has no id: save it first, and pass the instance that save returns");
        }
        return id;
    }

    private void translating(Runnable work) {
        try {
            work.run();
        } catch (RuntimeException e) {
            throw DataAccessUtils.translateIfNecessary(e, dialect);
        }
    }

    /**
     * A flush inside a callback such as {@code @PostPersist} repeats statements or fails. Hibernate has no flag that
     * covers the callbacks outside a flush, but it runs all of them from its event listeners.
     */
    private static boolean inLifecycleCallback() {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getClassName().startsWith("org.hibernate.event.")));
    }
}
