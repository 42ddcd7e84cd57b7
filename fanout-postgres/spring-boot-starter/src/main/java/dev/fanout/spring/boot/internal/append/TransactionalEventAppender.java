// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.spring.boot.EventAppender;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.util.function.SingletonSupplier;

/** Appends through the connection of the thread's {@link LiveTransaction}. Safe for use by many threads. */
public final class TransactionalEventAppender implements EventAppender {

    private final Supplier<Fanout<Connection>> fanout;
    private final DataSource dataSource;

    /** Hands out the transaction's connection, and sets the remaining time as the timeout of each statement. */
    private final DataSource transactional;

    /**
     * Creates the appender.
     *
     * @param fanout supplies the engine at the first append, so that beans that the engine needs can inject the appender
     * @param dataSource the engine's data source
     */
    public TransactionalEventAppender(Supplier<Fanout<Connection>> fanout, DataSource dataSource) {
        this.fanout = SingletonSupplier.of(fanout);
        this.dataSource = transactionKey(dataSource);
        this.transactional = new TransactionAwareDataSourceProxy(this.dataSource);
    }

    /** Transaction managers bind their connection to the target of a transaction-aware proxy. */
    static DataSource transactionKey(DataSource dataSource) {
        return dataSource instanceof TransactionAwareDataSourceProxy proxy
                ? Objects.requireNonNull(proxy.getTargetDataSource(), "the proxy's target")
                : dataSource;
    }

    @Override
    public List<Appended> append(List<Append> batch) {
        Objects.requireNonNull(batch, "batch");
        return write(flushedTransaction(), batch);
    }

    @Override
    public void schedule(String key, Instant dueAt, Append append) {
        flushedTransaction();
        onConnection(connection -> {
            fanout.get().schedule(connection, key, dueAt, append);
            return key;
        });
    }

    @Override
    public boolean cancel(String tenant, String key) {
        flushedTransaction();
        return onConnection(connection -> fanout.get().cancel(connection, tenant, key));
    }

    /** Flushes first, so that every transaction locks the application's rows before fanout's. */
    private LiveTransaction flushedTransaction() {
        LiveTransaction transaction = writableTransaction();
        JpaTransaction jpa = transaction.jpa();
        if (jpa != null) {
            jpa.autoFlush();
        }
        return transaction;
    }

    @Override
    public Appended appendFor(Object jpaEntity, Append append) {
        Objects.requireNonNull(jpaEntity, "jpaEntity");
        Objects.requireNonNull(append, "append");
        LiveTransaction transaction = writableTransaction();
        JpaTransaction jpa = transaction.jpa();
        if (jpa == null) {
            throw new InvalidDataAccessApiUsageException("appendFor needs a transaction of a JpaTransactionManager,"
                    + " and the current one is plain JDBC: use the JPA transaction manager, or call append");
        }
        jpa.flushAndLock(jpaEntity);
        return write(transaction, List.of(append)).get(0);
    }

    private LiveTransaction writableTransaction() {
        LiveTransaction transaction = LiveTransaction.current(dataSource);
        if (transaction == null) {
            throw new InvalidDataAccessApiUsageException("cannot append: this thread has no active transaction on"
                    + " fanout's DataSource. Append or publish inside a @Transactional method or a TransactionTemplate"
                    + " whose manager is a JdbcTransactionManager or JpaTransactionManager bean. After a commit, as in"
                    + " a @TransactionalEventListener, begin a new transaction with REQUIRES_NEW");
        }
        if (transaction.isReadOnly()) {
            throw new InvalidDataAccessApiUsageException(
                    "cannot append or change a timer: the transaction is read-only."
                            + " Remove readOnly from the outermost @Transactional, or use a new transaction with REQUIRES_NEW");
        }
        return transaction;
    }

    private List<Appended> write(LiveTransaction transaction, List<Append> batch) {
        Fanout<Connection> engine = fanout.get();
        List<Appended> appended = onConnection(connection -> engine.append(connection, batch));
        transaction.onCommit(engine::committed);
        return appended;
    }

    private <R> R onConnection(Function<Connection, R> work) {
        try (Connection connection = transactional.getConnection()) {
            return work.apply(connection);
        } catch (FanoutException e) {
            throw AppendExceptions.translate(e);
        } catch (SQLException e) {
            throw AppendExceptions.translate("obtaining the transaction's connection", e);
        }
    }
}
