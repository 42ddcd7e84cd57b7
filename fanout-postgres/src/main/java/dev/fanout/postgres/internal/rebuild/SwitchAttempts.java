// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.rebuild;

import dev.fanout.FanoutException;
import dev.fanout.internal.error.SqlErrorRedactor;
import dev.fanout.internal.problem.RebuildProblems.Blocker;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.StoredCauses;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.internal.jdbc.SqlFailures;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.postgres.internal.rebuild.PostgresTableCopies.State;
import dev.fanout.postgres.internal.rebuild.TableSwitch.Abandoned.Reason;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stores why a {@link TableSwitch} was rolled back, and when to try again. Each attempt may stop the handler, so the pauses grow. */
record SwitchAttempts(StoreContext context) {

    private static final Logger LOG = LoggerFactory.getLogger(SwitchAttempts.class);
    private static final Duration MAX_PAUSE = Duration.ofMinutes(1);
    private static final Duration MAX_PAUSE_WITHOUT_CAUSE = Duration.ofSeconds(4);

    private static final int ATTEMPTS_WITHOUT_CAUSE = 8;

    static final String COPIES_BEHIND =
            "could not catch up while the live tables were locked. If the handler's calls wait for each"
                    + " other, as in a synchronized method, remove that lock, or wait for a moment without events";

    /** A row of {@code list-switch-blockers.sql}. */
    record LockHolder(String description, boolean delivers) {}

    /** Returns false unless the rebuild has copies, and has yet to switch. */
    boolean failed(Connection connection, String child, State state, FanoutException failure) throws SQLException {
        if (failure instanceof TableSwitch.Abandoned abandoned) {
            if (abandoned.reason == Reason.COPIES_BEHIND
                    && state.switchAttempts() >= ATTEMPTS_WITHOUT_CAUSE
                    && !state.lacksRows()) {
                String cause = StoredCauses.WRONG_GENERATION + COPIES_BEHIND;
                return store(connection, state.no(), Blocker.FAILURE, cause, MAX_PAUSE_WITHOUT_CAUSE);
            }
            return abandoned.reason == Reason.LOSES_ROWS
                    ? store(connection, state.no(), Blocker.FEWER_ROWS, failure.getMessage(), MAX_PAUSE)
                    : store(connection, state.no(), null, null, MAX_PAUSE_WITHOUT_CAUSE);
        }
        String cause = StoredCauses.WRONG_GENERATION + "could not replace the live rows: "
                + describe(connection, state, failure);
        boolean stored = store(connection, state.no(), Blocker.FAILURE, cause, MAX_PAUSE);
        if (stored && !cause.equals(state.cause())) {
            LOG.warn("child={} continues on its live tables, and is {}", child, FanoutException.oneLine(cause));
        }
        return stored;
    }

    /** Keeps only the first line of an error, because its detail may quote a row. */
    private String describe(Connection connection, State state, FanoutException failure) throws SQLException {
        Throwable error = Objects.requireNonNullElse(failure.getCause(), failure);
        String text = SqlErrorRedactor.message(error).lines().findFirst().orElse("");
        if (!(error instanceof SQLException sql) || !SqlFailures.lockConflict(sql)) {
            return text;
        }
        List<LockHolder> holders = lockHolders(connection, state);
        return holders.isEmpty()
                ? text
                : holders.stream()
                        .filter(holder ->
                                holder.delivers() == holders.getFirst().delivers())
                        .limit(3)
                        .map(LockHolder::description)
                        .collect(Collectors.joining("; "));
    }

    List<LockHolder> lockHolders(Connection connection, State state) throws SQLException {
        try (NamedStatement call = context.prepare(connection, "copies/list-switch-blockers")) {
            call.set("rebuild", state.no()).set("copies", state.schema());
            return call.results().all(row -> new LockHolder(row.getString(1), row.getBoolean(2)));
        }
    }

    boolean store(
            Connection connection, int rebuild, @Nullable Blocker blocker, @Nullable String cause, Duration maxPause)
            throws SQLException {
        return context.prepare(connection, "copies/store-attempt")
                .set("rebuild", rebuild)
                .set("blocked_by", blocker == null ? null : blocker.name())
                .setCause("cause", cause == null ? null : Causes.storable(cause))
                .set("max_pause", maxPause.toSeconds())
                .queryAny();
    }
}
