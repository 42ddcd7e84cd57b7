// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.AuditSource;
import dev.fanout.EntityRef;
import dev.fanout.internal.store.Lag;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks the entries that have changed lately: those of the records that the child has just passed, and those that the source
 * names. If there are more than the budget allows, it checks the newest and leaves the others to the pass.
 */
final class RecentChanges {

    private static final long MAX_BYTES = 4 << 20;

    /** Reading the lag takes about ten statements, and reading a cursor takes one. */
    private static final int MAX_CURSOR_READS = 8;

    private final AuditContext context;
    private final Comparison comparison;
    private final Suspects suspects;
    private final @Nullable Target target;

    private Map<Integer, Long> checkedUpTo = Map.of();
    private long checkedAt;
    private int firstPartition;

    RecentChanges(AuditContext context, Comparison comparison, Suspects suspects, @Nullable Target target) {
        this.context = context;
        this.comparison = comparison;
        this.suspects = suspects;
        this.target = target;
        this.checkedAt = context.now() - Duration.ofMinutes(1).toNanos();
    }

    /** Checks up to a number of entries, and returns the number of rows to charge to the budget. */
    int check(int limit) throws Exception {
        long now = context.now();
        Set<EntityRef> named = new LinkedHashSet<>();
        AuditSource source = context.audit().source();
        if (source != null) {
            // Overlaps the previous call, because a row's timestamp precedes its commit.
            Duration age = Duration.ofNanos(now - checkedAt + context.audit().tick());
            context.call("AuditSource.recent", () -> source.recent(age, limit)).stream()
                    .limit(limit)
                    .forEach(named::add);
        }
        Set<EntityRef> entities = new LinkedHashSet<>(named);
        Map<Integer, Long> positions = target == null ? Map.of() : readPositions(target.child());
        if (target != null) {
            addDelivered(target.child(), limit, entities, positions);
        }
        // An entity that never had an entry may have the key of one that does, so its key proves no excess.
        List<Observation> observations = comparison.observe(comparison.keysOf(List.copyOf(entities))).stream()
                .filter(one -> one.expected().content() != null
                        || named.contains(one.key().entity())
                        || (context.audit().followsEvents() && one.expected().gate() > 0))
                .toList();
        checkedUpTo = positions;
        checkedAt = now;
        return entities.size() + suspects.add(observations, null, false);
    }

    private void addDelivered(Attachment child, int limit, Set<EntityRef> entities, Map<Integer, Long> positions) {
        List<Integer> moved = positions.keySet().stream()
                .filter(partition -> positions.getOrDefault(partition, 0L) > checkedUpTo.getOrDefault(partition, 0L))
                .sorted()
                .toList();
        firstPartition = moved.isEmpty() ? 0 : (firstPartition + 1) % moved.size();
        for (int i = 0; i < moved.size() && entities.size() < limit; i++) {
            int partition = moved.get((firstPartition + i) % moved.size());
            long end = positions.getOrDefault(partition, 0L);
            int share = Math.max(1, (limit - entities.size()) / (moved.size() - i));
            long from = Math.max(checkedUpTo.getOrDefault(partition, 0L), end - share);
            context.store()
                    .log()
                    .read(
                            new StreamPartition(child.stream(), partition),
                            from,
                            (int) (end - from),
                            MAX_BYTES,
                            Duration.ZERO)
                    .records()
                    .forEach(record -> entities.add(record.event().entity()));
        }
    }

    private Map<Integer, Long> readPositions(Attachment child) {
        Layout layout = context.layout().get();
        Layout.PartitionSet set =
                layout.reading(layout.attachment(child.child()).orElse(child));
        Map<Integer, Long> positions = new HashMap<>();
        if (set.size() <= MAX_CURSOR_READS) {
            for (int partition = set.first(); partition < set.end(); partition++) {
                positions.put(
                        partition,
                        context.store().cursors().cursor(child, partition).position());
            }
        } else {
            for (Lag.Place place : context.store().lag().read().places()) {
                if (place.child().equals(child.child())) {
                    positions.put(place.partition(), place.cursor().position());
                }
            }
        }
        return positions;
    }
}
