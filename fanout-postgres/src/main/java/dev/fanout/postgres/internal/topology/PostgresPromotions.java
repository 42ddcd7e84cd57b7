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
                .autocommit(
                        "reading the children that a move marked",
                        connection -> children(connection, "topology/read-unconfirmed"));
    }

    @Override
    public List<String> confirm() {
        storeContext.connectionRunner().requireNoCopy(false);
        attachments.restored("an upgrade", false);
        return storeContext.openTransaction(
                "confirming a move", connection -> children(connection, "topology/confirm-move"));
    }

    @Override
    public StoreClaim storeClaim(String child) {
        return storeContext.call("reading the claim to a store", "topology/read-store-claim", call -> {
            call.add(child);
            return call.query(row -> new StoreClaim(
                            row.getString(1), row.getString(2), row.getString(3), row.getBoolean(4), row.getBoolean(5)))
                    .getFirst();
        });
    }

    @Override
    public void permitTakeover(Optional<String> child) {
        storeContext.transaction("permitting the takeover of a store", "topology/permit-takeover", call -> {
            call.add(child.orElse(""));
            return call.execute();
        });
    }

    @Override
    public void recordWriter(String child, StoreClaim claim) {
        storeContext.transaction("recording the writer of a store", "topology/record-store-writer", call -> {
            call.add(claim.database()).add(claim.mayTakeOver()).add(child);
            return call.execute();
        });
    }

    private List<String> children(Connection connection, String statement) throws SQLException {
        return storeContext.prepare(connection, statement).query(row -> row.getString(1)).stream()
                .sorted()
                .toList();
    }

    @Override
    public boolean report(Witness witness, Evidence evidence) {
        List<Read> reads = new ArrayList<>(evidence.recent());
        reads.addAll(evidence.earlier());
        return storeContext.connectionRunner().transaction("checking a promotion", connection -> {
            storeContext
                    .prepare(connection, "jdbc/begin-open", "cluster/limit-lock-wait", "jdbc/plan-by-index")
                    .run();
            try (NamedStatement call = storeContext.prepare(connection, "topology/report-promotion")) {
                call.set("attachment", evidence.attachment())
                        .set("node", witness.node())
                        .set("incarnation", witness.incarnation())
                        .setLongs("alive", witness.alive(), no -> no)
                        .setLongs("dead", witness.dead(), no -> no)
                        .set("tokens", evidence.tokens())
                        .set("recent", evidence.recent().size())
                        .setInts("partitions", reads, Read::partition)
                        .setLongs("positions", reads, Read::position)
                        .setLongs("micros", reads, read -> ChronoUnit.MICROS.between(Instant.EPOCH, read.committedAt()))
                        .setLongs("entities", reads, Read::entityNo)
                        .setLongs("versions", reads, Read::version)
                        .setTexts("events", reads, read -> read.event().toString());
                return call.results().all(row -> row.getBoolean(1)).contains(true);
            }
        });
    }
}
