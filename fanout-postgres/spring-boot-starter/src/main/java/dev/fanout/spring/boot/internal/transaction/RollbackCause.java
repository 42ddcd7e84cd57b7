// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.transaction;

import dev.fanout.internal.error.SqlErrorRedactor;
import dev.fanout.internal.runtime.Throwables;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.interceptor.DelegatingTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Remembers the exception that marked the thread's delivery rollback-only. Spring shows it only to the rollback rules. */
final class RollbackCause {

    private static final ThreadLocal<Throwable> FIRST = new ThreadLocal<>();

    private RollbackCause() {}

    /** Within a delivery, wraps the attribute of a transactional method to record its exception. */
    static @Nullable TransactionAttribute observe(@Nullable TransactionAttribute attribute) {
        if (attribute == null || !inDelivery()) {
            return attribute;
        }
        return new DelegatingTransactionAttribute(attribute) {
            private static final long serialVersionUID = 1L;

            @Override
            public boolean rollbackOn(Throwable failure) {
                boolean rollback = super.rollbackOn(failure);
                // The method may have suspended the delivery's transaction.
                if (rollback && inDelivery()) {
                    if (getPropagationBehavior() == PROPAGATION_NESTED) {
                        clear(); // a rollback to a savepoint removes the mark
                    } else if (FIRST.get() == null) {
                        FIRST.set(failure);
                    }
                }
                return rollback;
            }
        };
    }

    private static boolean inDelivery() {
        return SpringDeliveryInterceptor.TRANSACTION_NAME.equals(
                TransactionSynchronizationManager.getCurrentTransactionName());
    }

    static void clear() {
        FIRST.remove();
    }

    /** Returns the failure of a delivery that is marked rollback-only. */
    static UnexpectedRollbackException failure() {
        Throwable first = FIRST.get();
        String reason = first == null
                ? ", usually by a caught exception of a @Transactional method or a JPA call"
                : " by the caught exception " + Throwables.text(first);
        if (first instanceof BadSqlGrammarException && first.getCause() instanceof SQLException error) {
            // Its message has only the statement, which is cut at the first literal.
            reason += "; " + SqlErrorRedactor.message(error);
        }
        var failure = new UnexpectedRollbackException("the delivery's transaction was marked rollback-only" + reason
                + ". If the handler has retry advice, remove it. If your code catches the exception, let it propagate,"
                + " or use noRollbackFor, NESTED or a separate transaction on the method that threw");
        if (first != null) {
            // As a cause, it would match noRetryOn and park an event that the application meant to retry.
            failure.addSuppressed(first);
        }
        return failure;
    }
}
