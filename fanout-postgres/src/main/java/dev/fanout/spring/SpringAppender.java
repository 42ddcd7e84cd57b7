// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring;

import dev.fanout.Append;
import dev.fanout.AppendRefusedException;
import dev.fanout.Appended;
import dev.fanout.Fanout;
import dev.fanout.VersionConflictException;
import java.sql.Connection;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;

/**
 * Appends within the transaction that Spring runs on the calling thread, and refuses where there is none.
 *
 * <p>In {@code afterCommit}, and in a {@code @TransactionalEventListener}, Spring still hands out the connection of the
 * transaction that is over. Through JDBC it looks alive, yet no commit follows, and what is appended through it is lost.
 * This class hears from the transaction manager when a transaction begins and ends, and so can tell.
 *
 * <p>The timeout of a Spring transaction does not apply to an append. Safe for use by many threads.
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
     * Makes an appender for the transactions that a manager begins from now on. Call it once, before other threads use the
     * manager: it adds a listener to it, which stays.
     *
     * @param fanout what is appended to
     * @param dataSource the data source whose transactions the manager runs
     * @param manager a manager that lends its connection to plain JDBC, as {@code JdbcTransactionManager} and {@code
     *     JpaTransactionManager} do, and whose synchronization is not turned off
     * @return the appender
     * @throws IllegalArgumentException if the manager takes no listeners
     */
    public static SpringAppender of(
            Fanout<Connection> fanout, DataSource dataSource, PlatformTransactionManager manager) {
        Objects.requireNonNull(fanout, "fanout");
        Objects.requireNonNull(dataSource, "dataSource");
        if (!(Objects.requireNonNull(manager, "manager") instanceof ConfigurableTransactionManager telling)) {
            throw new IllegalArgumentException(manager.getClass().getName() + " does not tell when a transaction"
                    + " begins: hand in the JdbcTransactionManager or JpaTransactionManager behind it");
        }
        SpringAppender appender = new SpringAppender(fanout, unwrapped(dataSource), manager);
        telling.addListener(appender.transactions);
        return appender;
    }

    /** A manager knows its transactions by what is behind this kind of proxy. */
    private static DataSource unwrapped(DataSource dataSource) {
        return dataSource instanceof TransactionAwareDataSourceProxy proxy
                ? Objects.requireNonNull(proxy.getTargetDataSource(), "the proxy's target")
                : dataSource;
    }

    /**
     * Appends to one entity, as {@link Fanout#append(Object, Append)} does. This process's relay is told of the commit.
     *
     * @param append what to append
     * @return what was written
     * @throws VersionConflictException if the entity has another version than expected; nothing was written
     * @throws AppendRefusedException if it can't be appended as asked, or the thread has no live transaction that can write
     */
    public Appended append(Append append) {
        return append(List.of(Objects.requireNonNull(append, "append"))).get(0);
    }

    /**
     * Appends to many entities, as {@link Fanout#append(Object, List)} does. This process's relay is told of the commit.
     *
     * @param batch what to append; one entity may occur many times
     * @return what was written, for each append of the batch in its order
     * @throws VersionConflictException if an entity has another version than expected; nothing of the batch was written
     * @throws AppendRefusedException if it can't be appended as asked, or the thread has no live transaction that can write
     */
    public List<Appended> append(List<Append> batch) {
        transactions.join();
        Connection tx = DataSourceUtils.getConnection(dataSource);
        try {
            return fanout.append(tx, batch);
        } finally {
            DataSourceUtils.releaseConnection(tx, dataSource);
        }
    }
}
