// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.bean;

import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanCreationException;

/** Finds out whether a transactional child writes through the manager of another database, and warns once. Thread-safe. */
public final class ManagerCheck {

    private static final Logger LOG = LoggerFactory.getLogger(ManagerCheck.class);

    private final String child;
    private final List<MethodTransaction> transactions;
    private final AtomicBoolean warned = new AtomicBoolean();

    public ManagerCheck(String child, List<MethodTransaction> transactions) {
        this.child = child;
        this.transactions = transactions;
    }

    /** Refuses a reactive manager, and warns of another database's. A lazy manager is left to the child's first owner. */
    public void atStart(boolean isTransactional) {
        transactions.forEach(MethodTransaction::refuseReactiveManager);
        if (isTransactional
                && transactions.stream().allMatch(one -> one.manager().allExist())) {
            boolean _ = usesAnotherManager();
        }
    }

    /** Creates the managers, so the engine must be built. One that cannot be created may be another database's. */
    public boolean usesAnotherManager() {
        try {
            for (MethodTransaction transaction : transactions) {
                if (transaction.writes() && transaction.manager().isForeign()) {
                    warn(transaction);
                    return true;
                }
            }
            return false;
        } catch (BeanCreationException unavailable) {
            LOG.debug("child={} cannot create its transaction manager", child, unavailable);
            return true;
        }
    }

    private void warn(MethodTransaction transaction) {
        if (!warned.getAndSet(true)) {
            LOG.warn(
                    "{}, method {}: its @Transactional selects a transaction manager that does not manage fanout's DataSource."
                            + " Its writes commit before the position of '{}', and so happen at least once. Make them"
                            + " idempotent, for example with a unique column for the event's id. Name the manager of"
                            + " fanout's DataSource instead only if the method writes to no other database",
                    transaction.bean(),
                    DeclaredBean.signature(transaction.method()),
                    child);
        }
    }
}
