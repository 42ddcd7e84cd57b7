// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.audit;

import dev.fanout.Audit;
import dev.fanout.AuditSource;
import dev.fanout.Codec;
import dev.fanout.EntityRef;
import dev.fanout.Settings;
import dev.fanout.documents.internal.analysis.DefinitionAnalyzer;
import dev.fanout.documents.internal.analysis.DocumentQuery;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.load.DocumentReader;
import dev.fanout.documents.internal.load.LoadHistory;
import dev.fanout.documents.internal.runtime.Transactions;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.jdbc.internal.OutsideTransactionConnectionSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Gives an audit the documents of a definition that no engine declares. It needs no trigger, and writes nothing. */
public final class ShadowAuditSource implements AuditSource {

    /** What a call reads. */
    @FunctionalInterface
    private interface Read<R> {
        R from(DocumentReader documents, DocumentQuery source) throws Exception;
    }

    private final Definition definition;
    private final OutsideTransactionConnectionSource connections;
    private final Sql sql;
    private final Transactions transactions;
    private final ExpectedRows expected;
    private final LoadHistory history = new LoadHistory(Settings.defaults()::handlerTimeout);
    private volatile @Nullable DocumentQuery described;
    private @Nullable Codec codec;

    public ShadowAuditSource(Definition definition, DataSource dataSource) {
        this.definition = definition;
        this.connections = new OutsideTransactionConnectionSource(dataSource);
        this.expected = new ExpectedRows(definition.name);
        this.sql = new Sql(definition.schema);
        this.transactions = new Transactions(definition, sql);
    }

    @Override
    public Audit.Page<Row> rows(@Nullable String position, int limit) throws Exception {
        if (position == null) {
            described = null;
        }
        return call((documents, source) -> expected.page(documents, source, position, limit), page -> false);
    }

    @Override
    public List<Row> read(List<EntityRef> entities) throws Exception {
        return call((documents, source) -> expected.read(documents, entities), rows -> rows.size() < entities.size());
    }

    @Override
    public boolean isPayload() {
        return true;
    }

    /** Created on first use, because an application with its own codec may lack Jackson. */
    private synchronized Codec codec() {
        if (codec == null) {
            codec = Codec.defaultCodec();
        }
        return codec;
    }

    private <R> R call(Read<R> read, Predicate<R> lacksRows) throws Exception {
        // The transaction and its loader each notice once that a table has stopped hiding rows.
        for (int attempt = 1; ; attempt++) {
            try {
                return callOnce(read, lacksRows);
            } catch (SQLException e) {
                if (attempt == 3 || !Transactions.isRecovery(e)) {
                    throw e;
                }
            }
        }
    }

    private <R> R callOnce(Read<R> read, Predicate<R> lacksRows) throws Exception {
        try (Connection tx = connections.borrowForApplication()) {
            boolean autoCommit = tx.getAutoCommit();
            tx.setAutoCommit(false);
            try {
                return transactions.run(tx, _ -> {
                    DocumentQuery source = described;
                    if (source == null) {
                        source = new DefinitionAnalyzer(definition, sql, tx).source();
                        described = source;
                    }
                    R result = read.from(new DocumentReader(definition, source, history, this::codec, sql, tx), source);
                    if (lacksRows.test(result)) {
                        transactions.markDeleting(tx);
                    }
                    return result;
                });
            } catch (SQLException e) {
                described = null;
                throw Failures.isDenied(e) ? new SQLException(Failures.describe(e), e.getSQLState(), e) : e;
            } finally {
                if (!tx.isClosed()) {
                    tx.rollback();
                    tx.setAutoCommit(autoCommit);
                }
            }
        }
    }
}
