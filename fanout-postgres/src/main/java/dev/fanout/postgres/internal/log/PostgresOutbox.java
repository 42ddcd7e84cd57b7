// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.log;

import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.MultiResults;
import dev.fanout.postgres.internal.jdbc.Parameters;
import dev.fanout.postgres.internal.jdbc.PipelinedTransactions;
import dev.fanout.postgres.internal.jdbc.Sessions;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.spi.FencedException;
import dev.fanout.spi.ForgottenException;
import dev.fanout.spi.Frontier;
import dev.fanout.spi.Frontier.Range;
import dev.fanout.spi.Lease;
import dev.fanout.spi.Outbox;
import dev.fanout.spi.StreamPartition;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Moves events from the outbox to the log. A poll publishes with one statement and one snapshot, in a transaction of
 * one round trip ({@link PipelinedTransactions}).
 *
 * <p>The transaction applies its settings, compares the log's tails with the relay's cached ones, runs {@code
 * publish.sql} and {@code keep-frontier.sql}, and checks the lease (the fence). It aborts in two cases:
 *
 * <ul>
 * <li>The fence finds no row, so another node owns the lane ({@link FencedException}).
 * <li>A partition ends below the cached tail, so the database has lost commits ({@link ForgottenException}).
 * </ul>
 *
 * <p>Invariants: the fence comes last, and a node that takes the lease waits for this commit and then sees its rows.
 * The publication is the first write, so its transaction id is newer than its snapshot, and {@link Publication#next} is
 * above the id of every transaction that had already drawn an outbox id. The commit is asynchronous: a crash loses a
 * publication as a whole, and its rows are back in the outbox. The exception is a publication that assigns tenant
 * sequence numbers.
 *
 * <p>An idle relay polls often and usually finds nothing. A poll that expects no rows therefore starts with a probe
 * that locks and writes nothing. The publication follows, with its own snapshot, only if the probe finds a row.
 */
public final class PostgresOutbox implements Outbox {

    /** The number of publications on a lane between two deletions of old frontier rows. */
    private static final int PRUNE_EVERY = 128;

    private final StoreContext storeContext;
    private final Sessions sessions;
    private final PipelinedTransactions transactions;
    private final Statements statements;
    private final TenantSequenceLanes tenantSequenceLanes;
    private final TenantNotifyDebouncer tenantNotifications;
    private final Map<Integer, Integer> unpruned = new ConcurrentHashMap<>();

    public PostgresOutbox(StoreContext storeContext, TenantNotifyDebouncer tenantNotifications) {
        this.storeContext = storeContext;
        this.sessions = storeContext.sessions();
        this.transactions = new PipelinedTransactions(sessions);
        this.statements = storeContext.statements();
        this.tenantSequenceLanes = new TenantSequenceLanes(storeContext);
        this.tenantNotifications = tenantNotifications;
    }

    @Override
    public Publication publish(Request request) {
        Frontier scanFrom = request.full() ? Frontier.START : request.frontier();
        if (!request.expected()) {
            Optional<Publication> nothing = probe(request.lane(), scanFrom);
            if (nothing.isPresent()) {
                storeContext.relayPollTimes().recordPoll(request.lane());
                return nothing.get();
            }
        }
        Publication publication = publishRows(request, scanFrom);
        storeContext.relayPollTimes().recordPoll(request.lane());
        if (!publication.placed().isEmpty()) {
            prunePeriodically(request.lane());
        }
        return publication;
    }

    /**
     * Returns an empty publication if the outbox has no rows, or {@code Optional.empty()} if there are rows to publish.
     */
    private Optional<Publication> probe(int lane, Frontier scanFrom) {
        return sessions.autocommit("polling the outbox", connection -> {
            try (PreparedStatement statement = connection.prepareStatement(statements.get("log/probe-outbox"))) {
                Parameters.of(statement)
                        .add(lane)
                        .add(scanFrom.mark())
                        .add(lows(scanFrom))
                        .add(highs(scanFrom));
                try (ResultSet row = statement.executeQuery()) {
                    row.next();
                    return row.getBoolean(1)
                            ? Optional.empty()
                            : Optional.of(new Publication(List.of(), row.getLong(2), row.getLong(3)));
                }
            }
        });
    }

    private Publication publishRows(Request request, Frontier scanFrom) {
        boolean numbered = tenantSequenceLanes.isEnabled(request.lease(), request.lane());
        String publish = numbered ? "log/publish-numbered" : "log/publish";
        Set<String> suppressedTenants = new HashSet<>();
        Publication publication =
                transactions.run("publishing", request.lease(), (connection, opening, openingResults) -> {
                    String sql = statements.chain(
                            opening,
                            "log/assert-tails",
                            publish,
                            "log/keep-frontier",
                            "log/assert-timeline",
                            "log/assert-origin",
                            "log/assert-lease");
                    // Readers resume from a tenant sequence number. If a crash reassigned it, they would skip an event.
                    String durably = numbered ? ";\n" + statements.get("jdbc/commit-durably") : "";
                    try (PreparedStatement statement = connection.prepareStatement(sql + durably)) {
                        bind(request, scanFrom, statement);
                        return publication(
                                MultiResults.of(statement)
                                        .skip(openingResults + 1)
                                        .rows(),
                                numbered,
                                suppressedTenants);
                    }
                });
        tenantNotifications.add(suppressedTenants);
        return publication;
    }

    private void bind(Request request, Frontier scanFrom, PreparedStatement statement) throws SQLException {
        int lane = request.lane();
        // begin-step, begin-engine, and assert-tails
        bindTails(request.tails(), Parameters.of(statement).add(storeContext.idleTimeout()))
                // publish
                .add(lane)
                .add(scanFrom.mark())
                .add(request.limit())
                .add(lows(scanFrom))
                .add(highs(scanFrom))
                .add(lane)
                .add(request.limit())
                .add(request.limit())
                .add(request.bytes())
                .add(request.bytes())
                .add(request.withEvents())
                // keep-frontier
                .add(lane)
                .add(request.frontier().mark())
                .add(lows(request.frontier()))
                .add(highs(request.frontier()))
                .add(request.announce())
                .add(storeContext.channelNames(statement.getConnection()).published())
                // assert-lease
                .add(request.lease().resource())
                .add(request.lease().node())
                .add(request.lease().token());
    }

    private Publication publication(ResultSet rows, boolean numbered, Set<String> suppressedTenants)
            throws SQLException {
        EventRowMapper events = new EventRowMapper(rows, storeContext.codec());
        int outboxId = rows.findColumn("outbox_id");
        int stream = rows.findColumn("stream");
        int partition = rows.findColumn("partition");
        int deferredTenant = numbered ? rows.findColumn("deferred_tenant") : 0;
        List<Placed> placed = new ArrayList<>();
        long running = 0;
        long next = 0;
        while (rows.next()) {
            if (placed.isEmpty()) {
                running = rows.getLong("running");
                next = rows.getLong("next");
            }
            long id = rows.getLong(outboxId);
            if (!rows.wasNull()) {
                StreamPartition at = new StreamPartition(rows.getInt(stream), rows.getInt(partition));
                placed.add(new Placed(id, at, events.position(), events.recordIfComplete()));
                if (numbered) {
                    Optional.ofNullable(rows.getString(deferredTenant)).ifPresent(suppressedTenants::add);
                }
            }
        }
        placed.sort(Comparator.comparingLong(Placed::id));
        return new Publication(placed, running, next);
    }

    private void prunePeriodically(int lane) {
        if (unpruned.merge(lane, 1, Integer::sum) < PRUNE_EVERY) {
            return;
        }
        unpruned.remove(lane);
        sessions.autocommit("removing old frontiers", connection -> {
            try (PreparedStatement statement = connection.prepareStatement(statements.get("log/prune-frontiers"))) {
                Parameters.of(statement)
                        .add(lane)
                        .add(lane)
                        .add(8 * PRUNE_EVERY)
                        .add(lane);
                return statement.executeUpdate();
            }
        });
    }

    @Override
    public void keep(Lease lease, int lane, Frontier frontier, Map<StreamPartition, Long> tails) {
        transactions.run("storing a frontier", lease, (connection, opening, openingResults) -> {
            try (PreparedStatement statement = connection.prepareStatement(
                    statements.chain(opening, "log/assert-tails", "log/store-frontier", "log/assert-lease"))) {
                Parameters parameters = Parameters.of(statement).add(storeContext.idleTimeout());
                bindTails(tails, parameters)
                        .add(lane)
                        .add(frontier.mark())
                        .add(lows(frontier))
                        .add(highs(frontier))
                        .add(lease.resource())
                        .add(lease.node())
                        .add(lease.token());
                return MultiResults.of(statement).skip(openingResults + 1).count();
            }
        });
        prunePeriodically(lane);
    }

    private static Parameters bindTails(Map<StreamPartition, Long> tails, Parameters parameters) throws SQLException {
        List<StreamPartition> cached = List.copyOf(tails.keySet());
        return parameters
                .add(cached.stream().mapToInt(StreamPartition::stream).toArray())
                .add(cached.stream().mapToInt(StreamPartition::partition).toArray())
                .add(cached.stream().mapToLong(at -> tails.getOrDefault(at, 0L)).toArray());
    }

    @Override
    public Frontier frontier(int lane) {
        return sessions.autocommit("reading a frontier", connection -> {
            try (PreparedStatement statement = connection.prepareStatement(statements.get("log/read-frontier"))) {
                Parameters.of(statement).add(lane);
                try (ResultSet row = statement.executeQuery()) {
                    return row.next() ? frontier(row) : Frontier.START;
                }
            }
        });
    }

    private static Frontier frontier(ResultSet row) throws SQLException {
        Long[] lows = (Long[]) row.getArray(2).getArray();
        Long[] highs = (Long[]) row.getArray(3).getArray();
        List<Range> missing = new ArrayList<>(lows.length);
        for (int i = 0; i < lows.length; i++) {
            missing.add(new Range(lows[i], highs[i]));
        }
        return new Frontier(row.getLong(1), missing);
    }

    @Override
    public long waiting(int lane) {
        return sessions.autocommit("counting the outbox", connection -> waiting(connection, lane));
    }

    private long waiting(Connection connection, int lane) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(statements.get("log/count-outbox"))) {
            Parameters.of(statement).add(lane);
            try (ResultSet row = statement.executeQuery()) {
                row.next();
                return row.getLong(1);
            }
        }
    }

    private static long[] lows(Frontier frontier) {
        return frontier.missing().stream().mapToLong(Range::from).toArray();
    }

    private static long[] highs(Frontier frontier) {
        return frontier.missing().stream().mapToLong(Range::to).toArray();
    }
}
