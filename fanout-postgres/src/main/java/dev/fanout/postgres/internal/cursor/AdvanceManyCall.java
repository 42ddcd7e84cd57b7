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
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.function.ToLongFunction;

/**
 * Writes the checkpoints of one or more children with {@code advance-many.sql}. Each is fenced and compared separately.
 */
final class AdvanceManyCall {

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

    private final StoreContext storeContext;
    private final List<Advance> checkpoints;
    private final Wait wait;

    AdvanceManyCall(StoreContext storeContext, List<Advance> checkpoints, Wait wait) {
        this.storeContext = storeContext;
        this.checkpoints = checkpoints;
        this.wait = wait;
    }

    /** Returns the outcome of each checkpoint, in order. */
    List<Verdict> run(Connection connection, String opening, int openingResults) throws SQLException {
        boolean bound = wait == Wait.BOUND;
        String sql = bound
                ? storeContext.statements().chain(opening, "cursor/bound-lock-wait", "cursor/advance-many")
                : storeContext.statements().chain(opening, "cursor/advance-many");
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            bind(Parameters.of(statement).add(storeContext.idleTimeout()));
            return verdicts(MultiResults.of(statement)
                    .skip(openingResults + (bound ? 1 : 0))
                    .rows());
        }
    }

    /** Reads the outcome of each checkpoint. */
    static List<Verdict> verdicts(ResultSet rows) throws SQLException {
        List<Verdict> verdicts = new ArrayList<>();
        while (rows.next()) {
            Verdict refused = rows.getBoolean(1) ? Verdict.COMMITS_LOST : Verdict.FENCED;
            verdicts.add(rows.getBoolean(2) ? Verdict.WRITTEN : refused);
        }
        return verdicts;
    }

    /** Adds the statement's parameters. */
    void bind(Parameters parameters) throws SQLException {
        parameters
                .add(ints(checkpoint -> checkpoint.attachment().no()))
                .add(texts(checkpoint -> checkpoint.attachment().epoch()))
                .add(texts(checkpoint -> checkpoint.lease().resource()))
                .add(longs(checkpoint -> checkpoint.lease().node()))
                .add(longs(checkpoint -> checkpoint.lease().token()))
                .add(ints(checkpoint -> checkpoint.attachment().stream()))
                .add(ints(Advance::partition))
                .add(longs(checkpoint -> checkpoint.to().step()))
                .add(longs(checkpoint -> checkpoint.to().position()));
        for (ToLongFunction<Counts> count : List.<ToLongFunction<Counts>>of(
                Counts::applied,
                Counts::gated,
                Counts::skipped,
                Counts::filtered,
                Counts::parked,
                Counts::discarded,
                Counts::lost)) {
            parameters.add(longs(checkpoint -> count.applyAsLong(checkpoint.to().counts())));
        }
        parameters
                .add(longs(checkpoint -> checkpoint.from().step()))
                .add(longs(checkpoint -> checkpoint.from().position()))
                .add(longs(
                        checkpoint -> checkpoint.last().map(LogRecord::position).orElse(-1L)))
                .add(longs(checkpoint -> checkpoint
                        .last()
                        .map(record -> EventRowMapper.micros(record.committedAt()))
                        .orElse(0L)))
                .add(texts(checkpoint -> checkpoint
                        .last()
                        .map(record -> record.event().id().toString())
                        .orElse(null)));
        bindGates(parameters, Advance::gates);
        bindGates(parameters, Advance::passed);
    }

    private void bindGates(Parameters parameters, Function<Advance, Map<Long, Long>> which) throws SQLException {
        int count = checkpoints.stream()
                .mapToInt(checkpoint -> which.apply(checkpoint).size())
                .sum();
        int[] numbers = new int[count];
        long[] entities = new long[count];
        long[] versions = new long[count];
        int set = 0;
        for (int i = 0; i < checkpoints.size(); i++) {
            for (Map.Entry<Long, Long> gate : which.apply(checkpoints.get(i)).entrySet()) {
                numbers[set] = i + 1;
                entities[set] = gate.getKey();
                versions[set++] = gate.getValue();
            }
        }
        parameters.add(numbers).add(entities).add(versions);
    }

    private int[] ints(ToIntFunction<Advance> of) {
        return checkpoints.stream().mapToInt(of).toArray();
    }

    private long[] longs(ToLongFunction<Advance> of) {
        return checkpoints.stream().mapToLong(of).toArray();
    }

    private String[] texts(Function<Advance, String> of) {
        return checkpoints.stream().map(of).toArray(String[]::new);
    }
}
