// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cluster;

import dev.fanout.internal.store.PendingChanges;
import dev.fanout.postgres.internal.jdbc.PipelinedTransactions;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.util.List;

/** Probes and bounds the table {@code document_change}. */
public final class PostgresDocumentChanges implements PendingChanges {

    private static final String PROBE = "cluster/probe-document-changes";

    private final StoreContext storeContext;
    private final PipelinedTransactions transactions;

    public PostgresDocumentChanges(StoreContext storeContext) {
        this.storeContext = storeContext;
        this.transactions = new PipelinedTransactions(storeContext);
    }

    @Override
    public boolean exist(String definition) {
        String what = "looking for changes of documents";
        List<Boolean> found = storeContext.call(what, PROBE, call -> {
            call.add(definition);
            return call.query(row -> row.getBoolean(1));
        });
        return found.isEmpty() ? inReadCommitted(what, PROBE, definition) : found.getFirst();
    }

    @Override
    public boolean collapse() {
        return inReadCommitted("collapsing changes of documents", "cluster/collapse-document-changes");
    }

    private boolean inReadCommitted(String what, String query, Object... arguments) {
        return transactions
                .call(what, List.of(query), call -> call.addAll(arguments).query(row -> row.getBoolean(1)))
                .getFirst();
    }
}
