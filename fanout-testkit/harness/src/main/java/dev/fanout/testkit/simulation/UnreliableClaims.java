// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Queue.Depth;
import dev.fanout.Queue.Statistics;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.LogRecord;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Routes {@link Claims} calls through a connection that can fail.
 *
 * @param claims the delegate
 * @param connection the connection
 * @param checker notified of every commit, even if the caller's response is lost
 */
record UnreliableClaims(Claims claims, Connection connection, QueueChecker checker) implements Claims {

    private List<Claim> claimed(List<Long> lines, Duration lease, Supplier<List<Claim>> call) {
        return connection.write(() -> {
            List<Claim> claimed = call.get();
            checker.claimed(lines, claimed, lease, claims);
            return claimed;
        });
    }

    @Override
    public List<Claim> claimPlain(List<Long> lines, int most, Duration lease) {
        return claimed(lines, lease, () -> claims.claimPlain(lines, most, lease));
    }

    @Override
    public List<Claim> claim(List<Long> lines, int most, Duration lease, int attempts) {
        return claimed(lines, lease, () -> claims.claim(lines, most, lease, attempts));
    }

    @Override
    public long generation() {
        return claims.generation();
    }

    @Override
    public List<Claim> acknowledge(List<Claim> items) {
        return connection.write(() -> {
            List<Claim> lost = claims.acknowledge(items);
            checker.acknowledged(items, lost);
            return lost;
        });
    }

    @Override
    public List<Claim> hold(List<Claim> items, Holding how) {
        return connection.write(() -> {
            List<Claim> lost = claims.hold(items, how);
            checker.releasedOrExtended(items, lost, how);
            return lost;
        });
    }

    @Override
    public Optional<InstanceQueue> line(String queue, String tenant, String id) {
        return connection.read(() -> claims.line(queue, tenant, id));
    }

    @Override
    public List<InstanceQueue> lines(String queue, long after, int limit) {
        return connection.read(() -> claims.lines(queue, after, limit));
    }

    @Override
    public List<LogRecord> events(List<Claim> items) {
        return connection.read(() -> claims.events(items));
    }

    @Override
    public List<Dead> dead(Collection<Long> lines, int limit) {
        return connection.read(() -> claims.dead(lines, limit));
    }

    @Override
    public long requeue(long line, Optional<List<Long>> items) {
        return connection.write(() -> claims.requeue(line, items));
    }

    @Override
    public List<String> tenants(String queue, String after, int limit) {
        return connection.read(() -> claims.tenants(queue, after, limit));
    }

    @Override
    public List<Depth> depths(String queue, String tenant, Optional<String> id, int limit) {
        return connection.read(() -> claims.depths(queue, tenant, id, limit));
    }

    @Override
    public List<Statistics> statistics(int instances, int items) {
        return connection.read(() -> claims.statistics(instances, items));
    }

    @Override
    public long discard(List<Claim> items) {
        return connection.write(() -> claims.discard(items));
    }
}
