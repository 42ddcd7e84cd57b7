// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.MultiResults;
import dev.fanout.postgres.internal.jdbc.Parameters;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.Cursors.Counts;
import dev.fanout.spi.LogRecord;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * Writes one checkpoint with {@code advance-new.sql}, or those of several children with {@code advance-many.sql}. Each
 * is fenced and compared separately.
 */
final class MultiCheckpointCall {

    /** The outcome of one checkpoint. */
    enum Verdict {
        WRITTEN,
        FENCED,
        COMMITS_LOST
    }

    /** Whether to wait for locks indefinitely or only briefly. */
    enum Wait {
        UNBOUND,
        BOUND
    }

    private static final List<ToLongFunction<Counts>> COUNTS = List.of(
            Counts::applied,
            Counts::gated,
            Counts::skipped,
            Counts::filtered,
            Counts::parked,
            Counts::discarded,
            Counts::lost);

    private final StoreContext storeContext;
    private final List<Advance> checkpoints;
    private final Wait wait;

    MultiCheckpointCall(StoreContext storeContext, List<Advance> checkpoints, Wait wait) {
        this.storeContext = storeContext;
        this.checkpoints = checkpoints;
        this.wait = wait;
    }

    private boolean isSingle() {
        return checkpoints.size() == 1;
    }

    /** Returns the outcome of each checkpoint, in order. Fails if one of the gate versions exists. */
    List<Verdict> run(Connection connection, String opening, int openingResults) throws SQLException {
        return run(isSingle() ? "cursor/advance-new" : "cursor/advance-many", connection, opening, openingResults);
    }

    /** Writes a single checkpoint whose gate versions may exist. That doubles the cost of inserting them. */
    List<Verdict> runIgnoringConflicts(Connection connection, String opening, int openingResults) throws SQLException {
        return run("cursor/advance-one", connection, opening, openingResults);
    }

    private List<Verdict> run(String name, Connection connection, String opening, int openingResults)
            throws SQLException {
        try (PreparedStatement statement =
                connection.prepareStatement(storeContext.statements().chain(opening, name))) {
            bind(Parameters.of(statement).add(storeContext.idleTimeout()));
            return verdicts(MultiResults.of(statement).skip(openingResults).rows());
        }
    }

    /** Reads the outcome of each checkpoint. A fenced checkpoint has no row. */
    List<Verdict> verdicts(ResultSet rows) throws SQLException {
        List<Verdict> verdicts = new ArrayList<>(Collections.nCopies(checkpoints.size(), Verdict.FENCED));
        while (rows.next()) {
            verdicts.set(rows.getInt(1), rows.getBoolean(2) ? Verdict.WRITTEN : Verdict.COMMITS_LOST);
        }
        return verdicts;
    }

    /** Adds the statement's parameters. */
    void bind(Parameters parameters) throws SQLException {
        addInts(parameters, checkpoint -> checkpoint.attachment().no());
        addTexts(parameters, checkpoint -> checkpoint.attachment().epoch());
        addTexts(parameters, checkpoint -> checkpoint.lease().resource());
        addLongs(parameters, checkpoint -> checkpoint.lease().node());
        addLongs(parameters, checkpoint -> checkpoint.lease().token());
        addInts(parameters, checkpoint -> checkpoint.attachment().stream());
        addInts(parameters, Advance::partition);
        addLongs(parameters, checkpoint -> checkpoint.to().step());
        addLongs(parameters, checkpoint -> checkpoint.to().position());
        for (ToLongFunction<Counts> count : COUNTS) {
            addLongs(parameters, checkpoint -> count.applyAsLong(checkpoint.to().counts()));
        }
        addLongs(parameters, checkpoint -> checkpoint.from().step());
        addLongs(parameters, checkpoint -> checkpoint.from().position());
        addLongs(
                parameters,
                checkpoint -> checkpoint.last().map(LogRecord::position).orElse(-1L));
        addLongs(
                parameters,
                checkpoint -> checkpoint
                        .last()
                        .map(record -> EventRowMapper.micros(record.committedAt()))
                        .orElse(0L));
        addTexts(
                parameters,
                checkpoint -> checkpoint
                        .last()
                        .map(record -> record.event().id().toString())
                        .orElse(null));
        addInts(parameters, IntStream.range(0, checkpoints.size()).toArray());
        addGateRanges(parameters, Advance::gates);
        addGateRanges(parameters, Advance::passed);
        parameters.add(wait == Wait.BOUND);
        addGates(parameters, Advance::gates);
        addGates(parameters, Advance::passed);
    }

    /** Adds each checkpoint's first and last index, from 1, in the arrays of {@link #addGates}. */
    private void addGateRanges(Parameters parameters, Function<Advance, Map<Long, Long>> gatesOf) throws SQLException {
        int[] first = new int[checkpoints.size()];
        int[] last = new int[checkpoints.size()];
        int count = 0;
        for (int i = 0; i < checkpoints.size(); i++) {
            first[i] = count + 1;
            count += gatesOf.apply(checkpoints.get(i)).size();
            last[i] = count;
        }
        addInts(parameters, first);
        addInts(parameters, last);
    }

    private void addGates(Parameters parameters, Function<Advance, Map<Long, Long>> gatesOf) throws SQLException {
        int count = checkpoints.stream()
                .mapToInt(checkpoint -> gatesOf.apply(checkpoint).size())
                .sum();
        long[] entities = new long[count];
        long[] versions = new long[count];
        int set = 0;
        for (Advance checkpoint : checkpoints) {
            Map<Long, Long> gates = gatesOf.apply(checkpoint);
            // In key order, consecutive gates share index pages.
            for (long entity :
                    gates.keySet().stream().mapToLong(Long::longValue).sorted().toArray()) {
                entities[set] = entity;
                versions[set++] = Objects.requireNonNull(gates.get(entity));
            }
        }
        parameters.add(entities).add(versions);
    }

    private void addInts(Parameters parameters, ToIntFunction<Advance> of) throws SQLException {
        addInts(parameters, checkpoints.stream().mapToInt(of).toArray());
    }

    private void addInts(Parameters parameters, int[] values) throws SQLException {
        if (isSingle()) {
            parameters.add(values[0]);
        } else {
            parameters.add(values);
        }
    }

    private void addLongs(Parameters parameters, ToLongFunction<Advance> of) throws SQLException {
        if (isSingle()) {
            parameters.add(of.applyAsLong(checkpoints.get(0)));
        } else {
            parameters.add(checkpoints.stream().mapToLong(of).toArray());
        }
    }

    private void addTexts(Parameters parameters, Function<Advance, String> of) throws SQLException {
        if (isSingle()) {
            parameters.add(of.apply(checkpoints.get(0)));
        } else {
            parameters.add(checkpoints.stream().map(of).toArray(String[]::new));
        }
    }
}
