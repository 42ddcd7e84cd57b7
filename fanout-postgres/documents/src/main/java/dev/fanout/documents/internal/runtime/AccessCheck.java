// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.runtime;

import dev.fanout.documents.internal.analysis.AnalyzedDefinition;
import dev.fanout.documents.internal.analysis.Dependency;
import dev.fanout.documents.internal.sql.Failures;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.postgres.SqlFailedException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reports a policy or a missing privilege that stops this node from loading. {@link Transactions} prevents the damage. */
public final class AccessCheck {

    /** A denial that no retry has repeated for this long is over, or the work has moved to another node. */
    private static final Duration DENIAL_LIFETIME = Duration.ofMinutes(1);

    private record Denial(String cause, String stamp, long at) {}

    private final OpenDefinition context;
    private final Transactions transactions;

    /** The catalog stamp at which the check last passed. */
    private volatile @Nullable String passedAt;

    private volatile @Nullable Denial lastDenial;
    private volatile boolean enabled;
    private volatile boolean denied;

    AccessCheck(OpenDefinition context, Transactions transactions) {
        this.context = context;
        this.transactions = transactions;
    }

    /** Marks this process as one that loads. One that only waits for documents may have a restricted role. */
    public void enable() {
        enabled = true;
    }

    /** Returns whether a check has passed, and no transaction was denied since. */
    public boolean hasPassed() {
        return passedAt != null;
    }

    /** Returns whether the last check failed. */
    public boolean isDenied() {
        return denied;
    }

    /** Refuses a new definition. One that has run before must not keep its application from restarting. */
    void requireIfNew(AnalyzedDefinition plan) {
        Optional<String> cause = check(plan);
        if (cause.isPresent() && context.column("has-run", context.name()).isEmpty()) {
            throw context.definition().refused(cause.get());
        }
    }

    /** Runs no statement unless the catalogs have changed or a transaction was denied. */
    Optional<String> fault(AnalyzedDefinition plan) {
        return !enabled || plan.snapshot().stamp().equals(passedAt)
                ? Optional.empty()
                : check(plan).map(cause -> "documents " + context.name() + ": " + cause);
    }

    /** Remembers a denial inside a function or loader, which a query without rows does not meet. */
    void loadFailed(Exception failure, @Nullable AnalyzedDefinition plan) {
        if (plan != null && Failures.isDenied(failure)) {
            lastDenial = new Denial(Failures.describe(failure), plan.snapshot().stamp(), System.nanoTime());
            passedAt = null;
        }
    }

    public void markDeleting(Connection tx) {
        transactions.markDeleting(tx);
    }

    public void loadSucceeded() {
        lastDenial = null;
    }

    void recheckIfDenied(Exception failure) {
        if (Failures.isDenied(failure)) {
            passedAt = null;
        }
    }

    private Optional<String> check(AnalyzedDefinition plan) {
        try {
            context.call(tx -> {
                tryQueries(tx, plan);
                transactions.checkThoroughly(tx);
                return true;
            });
        } catch (SqlFailedException e) {
            if (Failures.isTransient(e)) {
                throw e;
            }
            denied = true;
            return Optional.of(Failures.describe(e));
        }
        Denial denial = lastDenial;
        if (denial != null
                && denial.stamp().equals(plan.snapshot().stamp())
                && System.nanoTime() - denial.at() < DENIAL_LIFETIME.toNanos()) {
            denied = true;
            return Optional.of(denial.cause());
        }
        denied = false;
        passedAt = plan.snapshot().stamp();
        return Optional.empty();
    }

    private void tryQueries(Connection tx, AnalyzedDefinition plan) throws SQLException {
        tryQuery(tx, plan.source().from(), List.of());
        for (Dependency dependency : plan.dependencies().values()) {
            String lookup = dependency.lookup();
            if (lookup != null) {
                tryQuery(tx, Sql.subquery(lookup), dependency.arguments(List.of()));
            }
        }
    }

    private void tryQuery(Connection tx, String from, List<Object> arguments) throws SQLException {
        Sql.run(tx, context.sql().fill("try-query", Map.of("from", from)), arguments.toArray());
    }
}
