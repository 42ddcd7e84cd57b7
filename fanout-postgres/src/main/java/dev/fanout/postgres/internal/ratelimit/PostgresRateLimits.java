// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.ratelimit;

import dev.fanout.Rate;
import dev.fanout.RateLimits.Limit;
import dev.fanout.RateLimits.Scope;
import dev.fanout.RateLimits.Target;
import dev.fanout.internal.store.RateLimitRecords;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.jdbc.internal.Parameters;
import dev.fanout.postgres.internal.jdbc.PipelinedTransactions;
import dev.fanout.postgres.internal.jdbc.StoreContext;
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
    private final PipelinedTransactions transactions;

    public PostgresRateLimits(StoreContext storeContext) {
        this.storeContext = storeContext;
        this.transactions = new PipelinedTransactions(storeContext);
    }

    @Override
    public long stamp() {
        return storeContext.call(
                "checking the rate limits",
                "ratelimit/read-stamp",
                call -> call.results().number());
    }

    @Override
    public long surveyedStamp() {
        return storeContext.rateLimitStamp().get();
    }

    @Override
    public List<Limit> list() {
        return storeContext.callByIndex(
                "reading the rate limits", "ratelimit/list-limits", call -> call.query(PostgresRateLimits::limit));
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
        List<String> names = List.of("queue/commit-locally", "ratelimit/put-limit");
        transactions.call("storing a rate limit", names, call -> {
            add(add(call, target).set("source", source.name()), rate);
            return call.execute();
        });
    }

    @Override
    public boolean remove(Target target, Source source) {
        List<String> names = List.of("queue/commit-locally", "ratelimit/remove-limit");
        return transactions.call("removing a rate limit", names, call -> {
            add(call, target).set("source", source.name());
            return call.results().skip(1).any();
        });
    }

    @Override
    public Duration reserve(Target target, Rate rate, int permits, Duration horizon) {
        boolean durable = rate.eventsPerSecond() < 1;
        List<String> names = durable
                ? List.of("queue/commit-locally", "ratelimit/reserve-permits")
                : List.of("ratelimit/reserve-permits");
        return transactions.call("reserving permits", names, call -> {
            call.set("catch_up_millis", (int) CATCH_UP.toMillis())
                    .set("throttled_millis", (int) THROTTLED_FOR.toMillis())
                    .set("horizon_millis", horizon.toMillis());
            add(add(call, target).set("permits", permits), rate);
            return Duration.of(call.results().skip(durable ? 1 : 0).number(), ChronoUnit.MICROS);
        });
    }

    @Override
    public void cancel(Target target, Duration age) {
        transactions.call("cancelling a reservation", List.of("ratelimit/cancel-reservation"), call -> {
            add(call, target).set("min_age_millis", age.toMillis());
            return call.execute();
        });
    }

    @Override
    public void sweep() {
        transactions.call("sweeping rate schedules", List.of("ratelimit/sweep-schedules"), NamedStatement::execute);
    }

    private static Parameters add(Parameters parameters, Target target) throws SQLException {
        return parameters
                .set("child", target.child())
                .set("scope", target.scope().name())
                .set("tenant", target.tenant())
                .set("instance", target.instance());
    }

    private static void add(Parameters parameters, Rate rate) throws SQLException {
        parameters.set("events", (int) rate.events());
        parameters.set("seconds", (int) rate.period().toSeconds());
    }
}
