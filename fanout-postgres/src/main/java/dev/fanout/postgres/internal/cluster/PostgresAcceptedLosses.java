// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cluster;

import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.AcceptedLosses;
import dev.fanout.internal.store.Causes;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.jdbc.internal.Parameters;
import dev.fanout.postgres.internal.jdbc.PipelinedTransactions;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;

/** Records accepted losses in the tables {@code attachment} and {@code queue_instance}. */
public record PostgresAcceptedLosses(StoreContext storeContext) implements AcceptedLosses {

    @Override
    public void accept(String kind, String subject) {
        ProblemKind.of(kind).ifPresent(known -> accept(known, subject));
    }

    private void accept(ProblemKind kind, String subject) {
        switch (kind) {
            case LOST_RECORDS, NEEDS_REBUILD, STORE_EMPTIED -> run("cluster/accept-loss", kind.id(), subject);
            case LATE_START -> run("cluster/accept-late-start", kind.id(), subject);
            case DOCUMENT_CHILD -> run("cluster/accept-late-children", kind.id(), subject);
            case QUEUE_LOST_RECORDS -> run("queue/accept-lost-records", subject);
            case EVENTS_NOT_ROUTED -> {
                if (holds("cluster/may-accept", call -> {})) {
                    run("cluster/accept-unrouted", kind.id(), subject);
                }
            }
            default -> {}
        }
    }

    @Override
    public boolean acceptsUnrouted(int stream, String entityType) {
        return holds(
                "cluster/accepts-unrouted", call -> call.set("stream", stream).set("type", entityType));
    }

    @Override
    public List<String> reportUnrouted(Problem problem, Set<String> entityTypes) {
        return new PipelinedTransactions(storeContext.connectionRunner())
                .run("reporting a problem", (connection, opening, openingResults) -> {
                    try (NamedStatement call =
                            storeContext.statements().prepare(connection, opening, "cluster/report-unrouted")) {
                        call.add(storeContext.idleTimeout());
                        call.set("kind", problem.kind())
                                .setCause("subject", problem.subject())
                                .set("severity", problem.severity().name())
                                .setCause("cause", Causes.storable(problem.cause()))
                                .setCause("remedy", Causes.storable(problem.remedy()))
                                .set("types", connection.createArrayOf("text", entityTypes.toArray()));
                        return call.results()
                                .skip(openingResults)
                                .all(row -> List.of((String[]) row.getArray(1).getArray()))
                                .getFirst();
                    }
                });
    }

    private interface Binder {
        void bind(NamedStatement call) throws SQLException;
    }

    private boolean holds(String query, Binder binder) {
        return storeContext.connectionRunner().autocommit("reading accepted losses", connection -> {
            try (NamedStatement call = storeContext.statements().prepare(connection, query)) {
                binder.bind(call);
                return call.results().all(row -> row.getBoolean(1)).contains(true);
            }
        });
    }

    private void run(String name, String... arguments) {
        new PipelinedTransactions(storeContext.connectionRunner())
                .run("accepting a loss", (connection, opening, openingResults) -> {
                    try (PreparedStatement statement = connection.prepareStatement(
                            storeContext.statements().chain(opening, name))) {
                        Parameters parameters = Parameters.of(statement).add(storeContext.idleTimeout());
                        for (String argument : arguments) {
                            parameters.addCause(argument);
                        }
                        return statement.execute();
                    }
                });
    }
}
