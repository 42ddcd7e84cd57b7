// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import static dev.fanout.internal.store.GateCommits.withoutConfirmed;

import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.jdbc.internal.Parameters;
import dev.fanout.postgres.internal.jdbc.CounterColumns;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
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
record MultiCheckpointCall(StoreContext storeContext, List<Checkpoint> checkpoints, Wait lockWait) {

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
        try (NamedStatement call = storeContext.prepare(connection, opening, name)) {
            bind(call.add(storeContext.idleTimeout()));
            return verdicts(call.results().skip(openingResults).rows());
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
        addInts(parameters, "attachment", checkpoint -> checkpoint.attachment().no());
        addTexts(parameters, "epoch", checkpoint -> checkpoint.attachment().epoch());
        addTexts(parameters, "resource", checkpoint -> checkpoint.lease().resource());
        addLongs(parameters, "node", checkpoint -> checkpoint.lease().node());
        addLongs(parameters, "token", checkpoint -> checkpoint.lease().token());
        addInts(parameters, "stream", checkpoint -> checkpoint.attachment().stream());
        addInts(parameters, "partition", Checkpoint::partition);
        addLongs(parameters, "step", checkpoint -> checkpoint.to().step());
        addLongs(parameters, "position", checkpoint -> checkpoint.to().position());
        for (Map.Entry<String, ToLongFunction<Counts>> counter : CounterColumns.BY_NAME.entrySet()) {
            addLongs(
                    parameters,
                    counter.getKey(),
                    checkpoint -> counter.getValue().applyAsLong(checkpoint.to().counts()));
        }
        addLongs(parameters, "from_step", checkpoint -> checkpoint.from().step());
        addLongs(parameters, "from_position", checkpoint -> checkpoint.from().position());
        addLongs(
                parameters,
                "last_position",
                checkpoint -> checkpoint.last().map(LogRecord::position).orElse(-1L));
        addLongs(
                parameters,
                "last_at",
                checkpoint -> checkpoint
                        .last()
                        .map(record -> EventRowMapper.micros(record.committedAt()))
                        .orElse(0L));
        addTexts(
                parameters,
                "last_event",
                checkpoint -> checkpoint
                        .last()
                        .map(record -> record.event().id().toString())
                        .orElse(null));
        addInts(parameters, "ord", IntStream.range(0, checkpoints.size()).toArray());
        addInts(parameters, "acknowledged", checkpoint -> checkpoint.gates().size());
        addGateRanges(parameters, "raised_from", "raised_to", Checkpoint::gates);
        addGateRanges(parameters, "passed_from", "passed_to", Checkpoint::passed);
        parameters.set("wait_briefly", lockWait == Wait.BOUND);
        addGates(parameters, "raised_entities", "raised_versions", Checkpoint::gates);
        addGates(parameters, "passed_entities", "passed_versions", Checkpoint::passed);
    }

    /** Adds each checkpoint's first and last index, from 1, in the arrays of {@link #addGates}. */
    private void addGateRanges(
            Parameters parameters, String from, String to, Function<Checkpoint, Map<Long, Long>> gatesOf)
            throws SQLException {
        int[] first = new int[checkpoints.size()];
        int[] last = new int[checkpoints.size()];
        int count = 0;
        for (int i = 0; i < checkpoints.size(); i++) {
            first[i] = count + 1;
            count += gatesOf.apply(withoutConfirmed(checkpoints.get(i))).size();
            last[i] = count;
        }
        addInts(parameters, from, first);
        addInts(parameters, to, last);
    }

    private void addGates(
            Parameters parameters,
            String entitiesName,
            String versionsName,
            Function<Checkpoint, Map<Long, Long>> gatesOf)
            throws SQLException {
        int count = checkpoints.stream()
                .mapToInt(one -> gatesOf.apply(withoutConfirmed(one)).size())
                .sum();
        long[] entities = new long[count];
        long[] versions = new long[count];
        int set = 0;
        for (Checkpoint checkpoint : checkpoints) {
            Map<Long, Long> gates = gatesOf.apply(withoutConfirmed(checkpoint));
            // In key order, consecutive gates share index pages.
            for (long entity :
                    gates.keySet().stream().mapToLong(Long::longValue).sorted().toArray()) {
                entities[set] = entity;
                versions[set++] = Objects.requireNonNull(gates.get(entity));
            }
        }
        parameters.set(entitiesName, entities).set(versionsName, versions);
    }

    private void addInts(Parameters parameters, String name, ToIntFunction<Checkpoint> of) throws SQLException {
        addInts(parameters, name, checkpoints.stream().mapToInt(of).toArray());
    }

    private void addInts(Parameters parameters, String name, int[] values) throws SQLException {
        parameters.set(name, isSingle() ? values[0] : values);
    }

    private void addLongs(Parameters parameters, String name, ToLongFunction<Checkpoint> of) throws SQLException {
        if (isSingle()) {
            parameters.set(name, of.applyAsLong(checkpoints.getFirst()));
        } else {
            parameters.setLongs(name, checkpoints, of);
        }
    }

    private void addTexts(Parameters parameters, String name, Function<Checkpoint, String> of) throws SQLException {
        if (isSingle()) {
            parameters.set(name, of.apply(checkpoints.getFirst()));
        } else {
            parameters.set(name, checkpoints.stream().map(of).toArray(String[]::new));
        }
    }
}
