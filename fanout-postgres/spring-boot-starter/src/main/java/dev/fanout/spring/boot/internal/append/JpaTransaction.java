// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import jakarta.persistence.EntityManager;
import jakarta.persistence.FlushModeType;
import jakarta.persistence.LockModeType;
import org.hibernate.HibernateException;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.resource.transaction.spi.TransactionCoordinator;
import org.hibernate.resource.transaction.spi.TransactionObserver;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.dao.support.DataAccessUtils;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaDialect;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.vendor.HibernateJpaDialect;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/** The JPA side of a live transaction. JPA and Hibernate are optional, so their classes load only from here. */
record JpaTransaction(EntityManager entityManager, JpaDialect dialect) {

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
            translating(this::flush);
        }
    }

    /** Runs the action inside the commit, after the provider's own flush. Returns false if the provider is not Hibernate. */
    boolean afterCommitFlush(Runnable action) {
        if (!(dialect instanceof HibernateJpaDialect)) {
            return false;
        }
        CommitObserver.register(entityManager, action);
        return true;
    }

    private void flush() {
        if (dialect instanceof HibernateJpaDialect) {
            HibernateFlusher.flush(entityManager);
        } else {
            entityManager.flush();
        }
    }

    /** Flushes, then locks the entity's row and checks its version. The flush has done both for a deleted row. */
    void flushAndLock(Object entity) {
        if (inLifecycleCallback()) {
            throw new InvalidDataAccessApiUsageException("appendFor cannot flush inside a JPA lifecycle callback:"
                    + " call append there, or call appendFor from the service method");
        }
        translating(() -> {
            flush();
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

    /** Observes one transaction. A session that is open in the view has more. */
    private record CommitObserver(TransactionCoordinator coordinator, Runnable action) implements TransactionObserver {

        static void register(EntityManager entityManager, Runnable action) {
            TransactionCoordinator coordinator =
                    entityManager.unwrap(SessionImplementor.class).getTransactionCoordinator();
            coordinator.addObserver(new CommitObserver(coordinator, action));
        }

        @Override
        public void afterBegin() {}

        @Override
        public void beforeCompletion() {
            try {
                action.run();
            } catch (RuntimeException e) {
                // After any other type, Spring reports an unknown outcome and skips the rollback listeners.
                throw new HibernateException(e);
            }
        }

        @Override
        public void afterCompletion(boolean successful, boolean delayed) {
            coordinator.removeObserver(this);
        }
    }
}
