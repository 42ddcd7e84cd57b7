// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.InstanceQueue;
import dev.fanout.internal.store.ItemRetries;
import dev.fanout.testkit.memory.QueueTable.InstanceRow;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Implements {@link ItemRetries} in memory. */
record MemoryItemRetries(MemoryDatabase database, NodeConnection nodeConnection) implements ItemRetries {

    @Override
    public Map<Claim, Requeued> requeued(List<Claim> claims) {
        return nodeConnection.read(() -> {
            Map<Claim, Requeued> found = new HashMap<>();
            for (Claim claim : claims) {
                database.claims
                        .owned(claim)
                        .flatMap(database.claims::requeued)
                        .ifPresent(requeued -> found.put(claim, requeued));
            }
            return found;
        });
    }

    @Override
    public int countTransientFailure(Claim claim) {
        return nodeConnection.write(() -> database.claims.countTransientFailure(claim, database.clock.instant()));
    }

    @Override
    public int failedCalls(Claim claim) {
        return nodeConnection.read(() -> database.claims.failedCalls(claim));
    }

    @Override
    public void retryScheduled(String queue, @Nullable String tenant, @Nullable String id) {
        nodeConnection.write(() -> {
            database.queues
                    .instances(queue)
                    .filter(row -> tenant == null || tenant.equals(row.spec().tenant()))
                    .filter(row -> id == null || id.equals(row.spec().id()))
                    .forEach(row -> database.claims.retryScheduled(row.no(), database.clock.instant()));
            return true;
        });
    }

    @Override
    public List<Stalled> stalled(int attempts, Duration failingAge, Duration deferredAge) {
        return nodeConnection.read(() -> {
            Instant now = database.clock.instant();
            Map<Stalled, Stalled> sums =
                    new TreeMap<>(Comparator.comparing(Stalled::queue).thenComparing(Stalled::requeued));
            for (ClaimTable.UnsettledItem entry : database.claims.retried().toList()) {
                boolean requeued = database.claims.requeued(entry).isPresent();
                Duration age = Duration.between(entry.item().since(), now);
                Duration limit = entry.cause().isEmpty() ? deferredAge : failingAge;
                if (!database.claims.awaitsRelease(entry)
                        && (requeued || (entry.attempts() >= attempts && age.compareTo(limit) >= 0))) {
                    database.queues
                            .instance(entry.item().instance())
                            .filter(row -> !row.removed() && !MemoryInstanceControls.isPaused(database, row))
                            .map(row -> new Stalled(
                                    row.queue(),
                                    requeued,
                                    1,
                                    row.spec().id(),
                                    age,
                                    entry.cause(),
                                    database.entities
                                            .name(entry.item().entityNo())
                                            .orElseThrow(),
                                    entry.item().version()))
                            .ifPresent(item -> sums.merge(item, item, MemoryItemRetries::add));
                }
            }
            return List.copyOf(sums.values());
        });
    }

    @Override
    public void markFailing(List<Long> instances, boolean fails) {
        nodeConnection.write(() -> {
            Instant now = database.clock.instant();
            for (long no : instances) {
                if (!fails || failedItems(no, now).isEmpty()) {
                    database.queues.markFailing(no, null);
                }
                if (fails) {
                    database.queues.markFailing(no, now);
                }
            }
            return instances;
        });
    }

    @Override
    public List<Failing> failing(String queue) {
        Instant now = database.clock.instant();
        return nodeConnection.read(() -> active(queue)
                .flatMap(row -> failing(row, now).stream())
                .sorted(Comparator.comparing(Failing::age)
                        .reversed()
                        .thenComparingLong(one -> one.instance().no()))
                .limit(MAX_FAILING)
                .toList());
    }

    private List<ClaimTable.UnsettledItem> failedItems(long instance, Instant now) {
        return database.claims.retrying(instance, now).stream()
                .filter(entry -> !entry.cause().isEmpty() && !entry.cause().equals(Claims.DEFERRED))
                .toList();
    }

    private Optional<Failing> failing(InstanceRow row, Instant now) {
        List<ClaimTable.UnsettledItem> failed = failedItems(row.no(), now);
        return database.queues
                .failingSince(row.no())
                .filter(any -> !failed.isEmpty())
                .map(since -> new Failing(
                        new InstanceQueue(
                                row.no(), row.spec().tenant(), row.spec().id()),
                        failed.size(),
                        Duration.between(
                                Collections.max(
                                        List.of(since, failed.getFirst().item().since())),
                                now),
                        failed.getFirst().cause()));
    }

    @Override
    public Set<Long> withManualRetries(List<Long> instances) {
        return nodeConnection.read(
                () -> instances.stream().filter(database.claims::isRequeuedNext).collect(Collectors.toSet()));
    }

    @Override
    public int countActive(String queue, int limit) {
        return nodeConnection.read(() -> (int) active(queue).limit(limit).count());
    }

    private Stream<InstanceRow> active(String queue) {
        return database.queues.instances(queue).filter(row -> !row.removed() && !database.queues.isPaused(row.no()));
    }

    private static Stalled add(Stalled sum, Stalled item) {
        Stalled oldest = item.age().compareTo(sum.age()) > 0 ? item : sum;
        return new Stalled(
                sum.queue(),
                sum.requeued(),
                sum.items() + 1,
                oldest.instance(),
                oldest.age(),
                oldest.cause(),
                oldest.entity(),
                oldest.version());
    }
}
