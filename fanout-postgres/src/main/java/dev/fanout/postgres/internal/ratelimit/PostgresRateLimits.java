// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.ratelimit;

import dev.fanout.Rate;
import dev.fanout.RateLimits.Limit;
import dev.fanout.RateLimits.Scope;
import dev.fanout.RateLimits.Target;
import dev.fanout.postgres.internal.jdbc.MultiResults;
import dev.fanout.postgres.internal.jdbc.Parameters;
import dev.fanout.postgres.internal.jdbc.PipelinedTransactions;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.spi.internal.RateLimitRecords;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/**
 * Stores rate limits and their schedules. Each write is one round trip, so a process that stalls holds no lock. A
 * reservation commits asynchronously if losing it repeats at most a second's permits.
 */
public final class PostgresRateLimits implements RateLimitRecords {

    private final StoreContext storeContext;
    private final Statements statements;
    private final PipelinedTransactions transactions;

    public PostgresRateLimits(StoreContext storeContext) {
        this.storeContext = storeContext;
        this.statements = storeContext.statements();
        this.transactions = new PipelinedTransactions(storeContext.connectionRunner());
    }

    @Override
    public long stamp() {
        return storeContext.connectionRunner().autocommit("checking the rate limits", connection -> {
            try (PreparedStatement statement = connection.prepareStatement(statements.get("ratelimit/read-stamp"))) {
                return MultiResults.of(statement).number();
            }
        });
    }

    @Override
    public long surveyedStamp() {
        return storeContext.rateLimitStamp().get();
    }

    @Override
    public List<Limit> list() {
        return storeContext.connectionRunner().autocommit("reading the rate limits", connection -> {
            String sql = statements.chain("jdbc/plan-by-index", "ratelimit/list-limits");
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                return MultiResults.of(statement).skip(1).all(PostgresRateLimits::limit);
            }
        });
    }

    private static Limit limit(ResultSet row) throws SQLException {
        return new Limit(
                new Target(
                        row.getString("child"),
                        Scope.valueOf(row.getString("scope")),
                        row.getString("tenant"),
                        row.getString("instance")),
                Rate.parse(row.getString("rate")),
                Optional.ofNullable(row.getString("declared")).map(Rate::parse),
                row.getBoolean("overridden"),
                row.getBoolean("throttled"));
    }

    @Override
    public void put(Target target, Source source, Rate rate) {
        transactions.run("storing a rate limit", (connection, opening, openingResults) -> {
            String sql = statements.chain(opening, "queue/commit-locally", "ratelimit/put-limit");
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                add(add(begin(statement), target).add(source.name()), rate);
                return statement.execute();
            }
        });
        storeContext.requiredVersion().raise();
    }

    @Override
    public boolean remove(Target target, Source source) {
        return transactions.run("removing a rate limit", (connection, opening, openingResults) -> {
            String sql = statements.chain(opening, "queue/commit-locally", "ratelimit/remove-limit");
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                add(begin(statement), target).add(source.name());
                return MultiResults.of(statement).skip(openingResults + 1).any();
            }
        });
    }

    @Override
    public Duration reserve(Target target, Rate rate, int permits, Duration horizon) {
        boolean durable = rate.eventsPerSecond() < 1;
        return transactions.run("reserving permits", (connection, opening, openingResults) -> {
            String sql = durable
                    ? statements.chain(opening, "queue/commit-locally", "ratelimit/reserve-permits")
                    : statements.chain(opening, "ratelimit/reserve-permits");
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                Parameters parameters = begin(statement)
                        .add((int) CATCH_UP.toMillis())
                        .add((int) THROTTLED_FOR.toMillis())
                        .add(horizon.toMillis());
                add(add(parameters, target).add(permits), rate);
                return Duration.of(
                        MultiResults.of(statement)
                                .skip(openingResults + (durable ? 1 : 0))
                                .number(),
                        ChronoUnit.MICROS);
            }
        });
    }

    @Override
    public void cancel(Target target, Duration age) {
        transactions.run("cancelling a reservation", (connection, opening, openingResults) -> {
            String sql = statements.chain(opening, "ratelimit/cancel-reservation");
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                add(begin(statement), target).add(age.toMillis());
                return statement.execute();
            }
        });
    }

    @Override
    public void sweep() {
        transactions.run("sweeping rate schedules", (connection, opening, openingResults) -> {
            String sql = statements.chain(opening, "ratelimit/sweep-schedules");
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                begin(statement);
                return statement.execute();
            }
        });
    }

    private Parameters begin(PreparedStatement statement) throws SQLException {
        return Parameters.of(statement).add(storeContext.idleTimeout());
    }

    private static Parameters add(Parameters parameters, Target target) throws SQLException {
        return parameters
                .add(target.child())
                .add(target.scope().name())
                .add(target.tenant())
                .add(target.instance());
    }

    private static void add(Parameters parameters, Rate rate) throws SQLException {
        parameters.add((int) rate.events()).add((int) rate.period().toSeconds());
    }
}
