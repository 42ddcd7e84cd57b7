// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.transaction;

import java.sql.Connection;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** {@code DataSourceTransactionManager} reuses a bound connection that is not yet synchronized with a transaction. */
record JdbcBinder(DataSourceTransactionManager manager) implements ConnectionBinder {

    @Override
    public Binding bind(Connection connection) {
        Object dataSource = manager.getResourceFactory();
        TransactionSynchronizationManager.bindResource(dataSource, new ConnectionHolder(connection));
        return () -> TransactionSynchronizationManager.unbindResourceIfPossible(dataSource);
    }
}
