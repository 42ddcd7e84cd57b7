// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.topology;

import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Promotions;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Keeps the state of each child's proof under the key {@code promotion} of {@code attachment.declared}. */
public record PostgresPromotions(StoreContext storeContext, Attachments attachments) implements Promotions {

    @Override
    public List<String> unconfirmed() {
        return storeContext
                .connectionRunner()
                .<List<String>, RuntimeException>autocommit(
                        "reading the children that a move marked",
                        connection -> children(connection, "topology/read-unconfirmed"));
    }

    @Override
    public List<String> confirm() {
        storeContext.connectionRunner().requireNoCopy(false);
        attachments.restored("an upgrade", false);
        return storeContext
                .connectionRunner()
                .<List<String>, RuntimeException>transaction("confirming a move", connection -> {
                    try (NamedStatement begin = storeContext.statements().prepare(connection, "jdbc/begin-open")) {
                        begin.execute();
                    }
                    return children(connection, "topology/confirm-move");
                });
    }

    @Override
    public StoreClaim storeClaim(String child) {
        return storeContext.connectionRunner().autocommit("reading the claim to a store", connection -> {
            try (NamedStatement call = storeContext.prepare(connection, "topology/read-store-claim")) {
                call.add(child);
                return call.results()
                        .all(row -> new StoreClaim(
                                row.getString(1),
                                row.getString(2),
                                row.getString(3),
                                row.getBoolean(4),
                                row.getBoolean(5)))
                        .getFirst();
            }
        });
    }

    @Override
    public void permitTakeover(Optional<String> child) {
        storeContext.connectionRunner().transaction("permitting the takeover of a store", connection -> {
            try (NamedStatement call =
                    storeContext.prepare(connection, "jdbc/begin-open", "topology/permit-takeover")) {
                call.add(child.orElse(""));
                return call.execute();
            }
        });
    }

    @Override
    public void recordWriter(String child, StoreClaim claim) {
        storeContext.connectionRunner().transaction("recording the writer of a store", connection -> {
            try (NamedStatement call =
                    storeContext.prepare(connection, "jdbc/begin-open", "topology/record-store-writer")) {
                call.add(claim.database()).add(claim.mayTakeOver()).add(child);
                return call.execute();
            }
        });
    }

    private List<String> children(Connection connection, String statement) throws SQLException {
        try (NamedStatement call = storeContext.statements().prepare(connection, statement)) {
            return call.results().all(row -> row.getString(1)).stream().sorted().toList();
        }
    }

    @Override
    public boolean report(Witness witness, Evidence evidence) {
        List<Read> reads = new ArrayList<>(evidence.recent());
        reads.addAll(evidence.earlier());
        return storeContext
                .connectionRunner()
                .<Boolean, RuntimeException>transaction("checking a promotion", connection -> {
                    try (NamedStatement call = storeContext
                            .statements()
                            .prepare(connection, "jdbc/begin-open", "cluster/limit-lock-wait", "jdbc/plan-by-index")) {
                        call.execute();
                    }
                    try (NamedStatement call =
                            storeContext.statements().prepare(connection, "topology/report-promotion")) {
                        call.set("attachment", evidence.attachment())
                                .set("node", witness.node())
                                .set("incarnation", witness.incarnation())
                                .set(
                                        "alive",
                                        witness.alive().stream()
                                                .mapToLong(no -> no)
                                                .toArray())
                                .set(
                                        "dead",
                                        witness.dead().stream()
                                                .mapToLong(no -> no)
                                                .toArray())
                                .set("tokens", evidence.tokens())
                                .set("recent", evidence.recent().size())
                                .set(
                                        "partitions",
                                        reads.stream().mapToInt(Read::partition).toArray())
                                .set(
                                        "positions",
                                        reads.stream().mapToLong(Read::position).toArray())
                                .set(
                                        "micros",
                                        reads.stream()
                                                .mapToLong(read ->
                                                        ChronoUnit.MICROS.between(Instant.EPOCH, read.committedAt()))
                                                .toArray())
                                .set(
                                        "entities",
                                        reads.stream().mapToLong(Read::entityNo).toArray())
                                .set(
                                        "versions",
                                        reads.stream().mapToLong(Read::version).toArray())
                                .set(
                                        "events",
                                        reads.stream()
                                                .map(read -> read.event().toString())
                                                .toArray(String[]::new));
                        return call.results().all(row -> row.getBoolean(1)).contains(true);
                    }
                });
    }
}
