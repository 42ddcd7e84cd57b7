// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.queue;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.InstanceQueue;
import dev.fanout.internal.store.ItemRetries;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads and counts the retries of items in {@code queue_held}. */
public record PostgresItemRetries(StoreContext storeContext) implements ItemRetries {

    @Override
    public Map<Claim, Requeued> requeued(List<Claim> claims) {
        return storeContext.callByIndex("finding requeued items", "queue/read-requeued", call -> {
            call.add(claims.stream().mapToLong(Claim::instanceNo).toArray())
                    .add(claims.stream().mapToLong(Claim::no).toArray())
                    .add(claims.stream().mapToInt(Claim::attempt).toArray());
            return call.results()
                    .toMap(
                            row -> claims.get(row.getInt(1) - 1),
                            row -> new Requeued(row.getInt(2), row.getInt(3), row.getBoolean(4)));
        });
    }

    @Override
    public int countTransientFailure(Claim claim) {
        return count("counting a scheduled retry", "queue/count-transient-failure", claim);
    }

    @Override
    public int failedCalls(Claim claim) {
        return count("reading an item's failed calls", "queue/read-failed-calls", claim);
    }

    private int count(String action, String name, Claim claim) {
        return storeContext.callByIndex(action, name, call -> {
            call.add(claim.instanceNo()).add(claim.no()).add(claim.attempt());
            return (int) call.results().number();
        });
    }

    @Override
    public void retryScheduled(String queue, @Nullable String tenant, @Nullable String id) {
        storeContext.callByIndex("retrying items early", "queue/retry-scheduled", call -> {
            call.set("deferred", Claims.DEFERRED)
                    .set("queue", queue)
                    .set("tenant", tenant)
                    .set("id", id);
            return call.execute();
        });
    }

    @Override
    public List<Stalled> stalled(int attempts, Duration failingAge, Duration deferredAge) {
        return storeContext.callByIndex("finding stalled items", "queue/read-stalled", call -> {
            call.add(attempts).add(EventRowMapper.micros(deferredAge)).add(EventRowMapper.micros(failingAge));
            return call.query(row -> new Stalled(
                    row.getString(1),
                    row.getBoolean(2),
                    row.getLong(3),
                    row.getString(5),
                    Duration.of(row.getLong(6), ChronoUnit.MICROS),
                    row.getString(7),
                    new EntityRef(row.getString(4), row.getString(8), row.getString(9)),
                    row.getLong(10)));
        });
    }

    @Override
    public void markFailing(List<Long> instances, boolean fails) {
        storeContext.callByIndex("marking failing instances", "queue/mark-failing", call -> {
            call.add(fails)
                    .add(instances.stream().mapToLong(no -> no).toArray())
                    .add(Claims.DEFERRED);
            return call.execute();
        });
    }

    @Override
    public List<Failing> failing(String queue) {
        return storeContext.callByIndex("finding failing instances", "queue/read-failing-instances", call -> {
            call.add(Claims.DEFERRED).add(queue).add(MAX_FAILING);
            return call.query(row -> new Failing(
                    new InstanceQueue(row.getLong(1), row.getString(2), row.getString(3)),
                    row.getLong(4),
                    Duration.of(row.getLong(5), ChronoUnit.MICROS),
                    row.getString(6)));
        });
    }

    @Override
    public Set<Long> withManualRetries(List<Long> instances) {
        return storeContext.callByIndex("finding manual retries", "queue/find-manual-retries", call -> {
            call.add(instances.stream().mapToLong(no -> no).toArray());
            return Set.copyOf(call.results().all(row -> row.getLong(1)));
        });
    }

    @Override
    public int countActive(String queue, int limit) {
        return storeContext.callByIndex("counting instances", "queue/count-active-instances", call -> {
            call.add(queue).add(limit);
            return (int) call.results().number();
        });
    }
}
