// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cluster;

import dev.fanout.internal.store.PendingChanges;
import dev.fanout.jdbc.internal.MultiResults;
import dev.fanout.jdbc.internal.Parameters;
import dev.fanout.postgres.internal.jdbc.PipelinedTransactions;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.PreparedStatement;
import java.util.List;

/** Probes and bounds the table {@code document_change}. */
public final class PostgresDocumentChanges implements PendingChanges {

    private static final String PROBE = "cluster/probe-document-changes";

    private final StoreContext storeContext;
    private final PipelinedTransactions transactions;

    public PostgresDocumentChanges(StoreContext storeContext) {
        this.storeContext = storeContext;
        this.transactions = new PipelinedTransactions(storeContext.connectionRunner());
    }

    @Override
    public boolean exist(String definition) {
        String what = "looking for changes of documents";
        List<Boolean> found = storeContext.connectionRunner().autocommit(what, connection -> {
            try (PreparedStatement statement =
                    connection.prepareStatement(storeContext.statements().get(PROBE))) {
                Parameters.of(statement).add(definition);
                return MultiResults.of(statement).all(row -> row.getBoolean(1));
            }
        });
        return found.isEmpty() ? inReadCommitted(what, PROBE, definition) : found.getFirst();
    }

    @Override
    public boolean collapse() {
        return inReadCommitted("collapsing changes of documents", "cluster/collapse-document-changes");
    }

    private boolean inReadCommitted(String what, String query, String... arguments) {
        return transactions.run(what, (connection, opening, openingResults) -> {
            String sql = storeContext.statements().chain(opening, query);
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                Parameters parameters = Parameters.of(statement).add(storeContext.idleTimeout());
                for (String argument : arguments) {
                    parameters.add(argument);
                }
                return MultiResults.of(statement)
                        .skip(openingResults)
                        .all(row -> row.getBoolean(1))
                        .getFirst();
            }
        });
    }
}
