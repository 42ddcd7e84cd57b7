// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.transaction;

import java.sql.Connection;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;

/** Makes a transaction manager begin its next transaction on a given connection, instead of one from the pool. */
interface ConnectionBinder {

    AbstractPlatformTransactionManager manager();

    /** Returns whether the application has callbacks in the current thread's transaction. */
    default boolean hasCallbacks() {
        return CommitCallbacks.inSpring(manager());
    }

    /** Binds the connection to the current thread until the result is closed. */
    Binding bind(Connection connection);

    /** The resources that are bound to the thread for one transaction. */
    @FunctionalInterface
    interface Binding extends AutoCloseable {

        /** Called when the transaction has begun, before the projection runs. */
        default void afterBegin() {}

        /** Called after each event of a batch. */
        default void afterEvent() {}

        /** Writes buffered changes, and keeps the entities managed. */
        default void flush() {}

        @Override
        void close();
    }
}
