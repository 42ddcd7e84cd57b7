// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring;

import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * What only a JPA provider knows. Within the one call in which Spring has it commit, it runs callbacks of its own: those of
 * the flush, before the commit, and others after it.
 */
final class Jpa {

    private static final boolean PRESENT =
            ClassUtils.isPresent("org.springframework.orm.jpa.EntityManagerHolder", Jpa.class.getClassLoader());

    private Jpa() {}

    /** Whether the manager's transaction on this thread is a provider's, and that one has ended it. */
    static boolean hasEnded(PlatformTransactionManager manager) {
        return PRESENT
                && manager instanceof ResourceTransactionManager owner
                && TransactionSynchronizationManager.getResource(owner.getResourceFactory())
                        instanceof EntityManagerHolder holder
                && !holder.getEntityManager().getTransaction().isActive();
    }
}
