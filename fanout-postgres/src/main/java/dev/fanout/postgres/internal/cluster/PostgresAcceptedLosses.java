// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cluster;

import dev.fanout.postgres.internal.jdbc.Parameters;
import dev.fanout.postgres.internal.jdbc.PipelinedTransactions;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.spi.internal.AcceptedLosses;
import dev.fanout.spi.internal.ProblemKind;
import java.sql.PreparedStatement;

/** Records accepted losses in the table {@code attachment}. */
public record PostgresAcceptedLosses(StoreContext storeContext) implements AcceptedLosses {

    @Override
    public void accept(ProblemKind kind, String subject) {
        switch (kind) {
            case LOST_RECORDS, NEEDS_REBUILD, STORE_EMPTIED -> run("cluster/accept-loss", kind, subject);
            case LATE_START -> run("cluster/accept-late-start", kind, subject);
            case DOCUMENT_CHILD -> run("cluster/accept-late-children", kind, subject);
            default -> {}
        }
    }

    private void run(String name, ProblemKind kind, String subject) {
        new PipelinedTransactions(storeContext.connectionRunner())
                .run("accepting a loss", (connection, opening, openingResults) -> {
                    try (PreparedStatement statement = connection.prepareStatement(
                            storeContext.statements().chain(opening, name))) {
                        Parameters.of(statement)
                                .add(storeContext.idleTimeout())
                                .add(kind.id())
                                .addCause(subject);
                        return statement.execute();
                    }
                });
    }
}
