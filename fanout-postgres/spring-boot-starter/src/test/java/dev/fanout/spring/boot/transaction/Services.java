// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import static org.springframework.transaction.event.TransactionPhase.AFTER_COMMIT;
import static org.springframework.transaction.event.TransactionPhase.AFTER_COMPLETION;
import static org.springframework.transaction.event.TransactionPhase.AFTER_ROLLBACK;
import static org.springframework.transaction.event.TransactionPhase.BEFORE_COMMIT;

import java.util.function.Consumer;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;

/** Runs code behind Spring's transaction annotations. */
public class Services {

    /** An application event whose listeners run in each transaction phase. */
    public record Phases(Consumer<TransactionPhase> observer) {}

    @Transactional
    public void required(Runnable code) {
        code.run();
    }

    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public void requiresNew(Runnable code) {
        code.run();
    }

    @Transactional(propagation = Propagation.NESTED)
    public void nested(Runnable code) {
        code.run();
    }

    @TransactionalEventListener(phase = BEFORE_COMMIT)
    public void beforeCommit(Phases event) {
        event.observer().accept(BEFORE_COMMIT);
    }

    @TransactionalEventListener(phase = AFTER_COMMIT)
    public void afterCommit(Phases event) {
        event.observer().accept(AFTER_COMMIT);
    }

    @TransactionalEventListener(phase = AFTER_ROLLBACK)
    public void afterRollback(Phases event) {
        event.observer().accept(AFTER_ROLLBACK);
    }

    @TransactionalEventListener(phase = AFTER_COMPLETION)
    public void afterCompletion(Phases event) {
        event.observer().accept(AFTER_COMPLETION);
    }
}
