// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring;

import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Detects a JPA transaction that has already ended. During Spring's single commit call, a JPA provider runs its own
 * callbacks both before the commit (the flush) and after it, and only the provider can distinguish the two.
 */
final class Jpa {

    private static final boolean PRESENT =
            ClassUtils.isPresent("org.springframework.orm.jpa.EntityManagerHolder", Jpa.class.getClassLoader());

    private Jpa() {}

    /**
     * Returns whether the calling thread has a JPA transaction of this manager that the provider has already ended.
     */
    static boolean hasEnded(PlatformTransactionManager manager) {
        return PRESENT
                && manager instanceof ResourceTransactionManager owner
                && TransactionSynchronizationManager.getResource(owner.getResourceFactory())
                        instanceof EntityManagerHolder holder
                && !holder.getEntityManager().getTransaction().isActive();
    }
}
