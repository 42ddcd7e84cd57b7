// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring;

import dev.fanout.Append;
import dev.fanout.AppendRefusedException;
import dev.fanout.Appended;
import dev.fanout.Fanout;
import dev.fanout.VersionConflictException;
import java.sql.Connection;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;

/**
 * Appends in the Spring transaction of the calling thread, and throws if there is none.
 *
 * <p>In {@code afterCommit} and in a {@code @TransactionalEventListener}, Spring still returns the connection of the
 * completed transaction. JDBC reports it as active, but no commit follows, so events appended through it would be lost.
 * This class detects that case by listening to the transaction manager.
 *
 * <p>The timeout of a Spring transaction does not apply to an append. Thread-safe.
 */
public final class SpringAppender {

    private final Fanout<Connection> fanout;
    private final DataSource dataSource;
    private final LiveTransactions transactions;

    private SpringAppender(Fanout<Connection> fanout, DataSource dataSource, PlatformTransactionManager manager) {
        this.fanout = fanout;
        this.dataSource = dataSource;
        this.transactions = new LiveTransactions(dataSource, manager, fanout::committed);
    }

    /**
     * Creates an appender for the transactions that a manager begins from now on. Call it once, before other threads
     * use the manager, because it adds a permanent listener to the manager.
     *
     * @param fanout the engine to append to
     * @param dataSource the data source whose transactions the manager runs
     * @param manager a manager that exposes its connection to plain JDBC, such as {@code JdbcTransactionManager} or
     *     {@code JpaTransactionManager}, with transaction synchronization enabled
     * @return the appender
     * @throws IllegalArgumentException if the manager does not support listeners
     */
    public static SpringAppender of(
            Fanout<Connection> fanout, DataSource dataSource, PlatformTransactionManager manager) {
        Objects.requireNonNull(fanout, "fanout");
        Objects.requireNonNull(dataSource, "dataSource");
        if (!(Objects.requireNonNull(manager, "manager") instanceof ConfigurableTransactionManager configurable)) {
            throw new IllegalArgumentException(manager.getClass().getName() + " does not report when a transaction"
                    + " begins: pass the underlying JdbcTransactionManager or JpaTransactionManager");
        }
        SpringAppender appender = new SpringAppender(fanout, unwrapped(dataSource), manager);
        configurable.addListener(appender.transactions);
        return appender;
    }

    /** Unwraps the proxy, because a manager binds its transactions to the target data source. */
    private static DataSource unwrapped(DataSource dataSource) {
        return dataSource instanceof TransactionAwareDataSourceProxy proxy
                ? Objects.requireNonNull(proxy.getTargetDataSource(), "the proxy's target")
                : dataSource;
    }

    /**
     * Appends to one entity, like {@link Fanout#append(Object, Append)}, and notifies the local relay after the commit.
     *
     * @param append the events to append
     * @return the appended events
     * @throws VersionConflictException if the entity's version is not the expected one; nothing was written
     * @throws AppendRefusedException if the append is invalid, or the thread has no active, writable transaction
     */
    public Appended append(Append append) {
        return append(List.of(Objects.requireNonNull(append, "append"))).getFirst();
    }

    /**
     * Appends to many entities, like {@link Fanout#append(Object, List)}, and notifies the local relay after the
     * commit.
     *
     * @param batch the appends; an entity may occur more than once
     * @return one result for each append, in the order of the batch
     * @throws VersionConflictException if an entity's version is not the expected one; nothing of the batch was written
     * @throws AppendRefusedException if an append is invalid, or the thread has no active, writable transaction
     */
    public List<Appended> append(List<Append> batch) {
        return inTransaction(tx -> fanout.append(tx, batch));
    }

    /**
     * Schedules an append, like {@link Fanout#schedule}.
     *
     * @param key identifies the timer within the tenant of the append's entity
     * @param dueAt when to append
     * @param append the entity and its events, without a state or a version
     * @throws AppendRefusedException if the append is invalid, or the thread has no active, writable transaction
     */
    public void schedule(String key, Instant dueAt, Append append) {
        inTransaction(tx -> {
            fanout.schedule(tx, key, dueAt, append);
            return key;
        });
    }

    /**
     * Cancels a timer of the delivered event's tenant, or else of the default tenant, like {@link Fanout#cancel(Object, String)}.
     *
     * @param key the timer's key
     * @return whether the timer was still waiting
     * @throws AppendRefusedException if the thread has no active, writable transaction, or you must name the tenant
     */
    public boolean cancel(String key) {
        return inTransaction(tx -> fanout.cancel(tx, key));
    }

    /**
     * Cancels a timer, like {@link Fanout#cancel(Object, String, String)}.
     *
     * @param tenant the tenant of the timer's entity
     * @param key the timer's key
     * @return whether the timer was still waiting
     * @throws AppendRefusedException if the thread has no active, writable transaction
     */
    public boolean cancel(String tenant, String key) {
        return inTransaction(tx -> fanout.cancel(tx, tenant, key));
    }

    private <R> R inTransaction(Function<Connection, R> work) {
        transactions.join();
        Connection tx = DataSourceUtils.getConnection(dataSource);
        try {
            return work.apply(tx);
        } finally {
            DataSourceUtils.releaseConnection(tx, dataSource);
        }
    }
}
