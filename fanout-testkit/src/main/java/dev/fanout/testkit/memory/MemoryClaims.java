// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Queue.Depth;
import dev.fanout.spi.Claims;
import dev.fanout.spi.LogRecord;
import dev.fanout.testkit.memory.QueueTable.Row;
import dev.fanout.testkit.memory.QueueTable.Waiting;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Implements {@link Claims} in memory. */
final class MemoryClaims implements Claims {

    private final MemoryDatabase database;
    private final Link link;
    private final Opened opened;
    private volatile long generation;

    MemoryClaims(MemoryDatabase database, Link link, Opened opened) {
        this.database = database;
        this.link = link;
        this.opened = opened;
    }

    @Override
    public Optional<Line> line(String queue, String tenant, String id) {
        return link.read(() -> database.queues.find(queue, tenant, id).map(MemoryClaims::line));
    }

    private static Line line(Row row) {
        return new Line(row.no(), row.spec().tenant(), row.spec().id());
    }

    @Override
    public List<Line> lines(String queue, long after, int limit) {
        Instant now = database.clock.instant();
        return link.read(() -> database.queues
                .instances(queue)
                .filter(row -> !row.removed() && row.no() > after)
                .filter(row -> database.claims.hasDue(row.no(), now)
                        || !database.queues.items(row.no()).isEmpty())
                .sorted(Comparator.comparingLong(Row::no))
                .limit(limit)
                .map(MemoryClaims::line)
                .toList());
    }

    @Override
    public List<Claim> claimPlain(List<Long> lines, int most, Duration lease) {
        return claim(lines, most, lease, 1, database.claims::isPlain);
    }

    @Override
    public List<Claim> claim(List<Long> lines, int most, Duration lease, int attempts) {
        return claim(lines, most, lease, attempts, line -> true);
    }

    private List<Claim> claim(List<Long> lines, int most, Duration lease, int attempts, Predicate<Long> fitting) {
        return link.writeBehind(() -> {
            List<Claim> claims = new ArrayList<>();
            Instant now = database.clock.instant();
            for (long line : lines) {
                if (claims.size() < most && fitting.test(line)) {
                    claims.addAll(database.claims.claim(line, most - claims.size(), lease, attempts, now));
                }
            }
            return stamped(claims);
        });
    }

    @Override
    public List<LogRecord> events(List<Claim> claims) {
        return link.read(() -> claims.stream()
                .flatMap(claim -> database.entities.event(claim.entityNo(), claim.version()).stream()
                        .map(event -> new LogTable.Row(
                                0, Instant.EPOCH, event, database.queues.tenantSequence(claim, database.log))))
                .distinct()
                .map(row -> inCurrentIncarnation(row.record(opened.codec())))
                .toList());
    }

    private LogRecord inCurrentIncarnation(LogRecord record) {
        return new LogRecord(
                record.position(),
                record.committedAt(),
                record.entityNo(),
                record.size(),
                record.event().in(database.layout.incarnation()));
    }

    @Override
    public long generation() {
        return generation;
    }

    /** Records the incarnation in which items were read. Runs inside the call that reads them. */
    private <R> R stamped(R items) {
        generation = database.layout.incarnation();
        return items;
    }

    @Override
    public List<Claim> acknowledge(List<Claim> claims) {
        return link.write(() -> {
            Instant now = database.clock.instant();
            return claims.stream()
                    .filter(claim -> !database.claims.acknowledge(claim, now))
                    .toList();
        });
    }

    @Override
    public List<Claim> hold(List<Claim> claims, Holding how) {
        return link.write(() -> {
            Instant now = database.clock.instant();
            return claims.stream()
                    .filter(claim -> !database.claims.hold(claim, how, now))
                    .toList();
        });
    }

    @Override
    public List<Dead> dead(Collection<Long> lines, int limit) {
        return link.read(() -> stamped(lines).stream()
                .sorted()
                .flatMap(line -> database.claims.dead(line).stream().limit(limit))
                .map(one -> new Dead(claim(one), one.cause(), one.since()))
                .toList());
    }

    private static Claim claim(ClaimTable.Held one) {
        Waiting item = one.item();
        return new Claim(item.instance(), item.no(), one.attempts(), item.entityNo(), item.version(), 0);
    }

    @Override
    public long requeue(long line, Optional<List<Long>> items) {
        return link.write(() -> {
            List<ClaimTable.Held> meant = database.claims.dead(line).stream()
                    .filter(one ->
                            items.isEmpty() || items.get().contains(one.item().no()))
                    .toList();
            meant.forEach(one -> database.claims.revive(one, database.clock.instant()));
            return (long) meant.size();
        });
    }

    @Override
    public List<Depth> depths(String queue, String tenant, Optional<String> id, int limit) {
        return link.read(() -> database.queues
                .instances(queue)
                .filter(row -> !row.removed() && row.spec().tenant().equals(tenant))
                .filter(row -> id.isEmpty() || id.get().equals(row.spec().id()))
                .sorted(Comparator.comparing(row -> row.spec().id()))
                .limit(limit)
                .map(this::depth)
                .toList());
    }

    private Depth depth(Row row) {
        List<Waiting> items = database.claims.unsettled(row.no());
        Duration age = items.stream()
                .map(Waiting::since)
                .min(Comparator.naturalOrder())
                .map(since -> Duration.between(since, database.clock.instant()))
                .orElse(Duration.ZERO);
        return new Depth(
                row.spec().tenant(),
                row.spec().id(),
                items.size(),
                database.claims.dead(row.no()).size(),
                age);
    }
}
