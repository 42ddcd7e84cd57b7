// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.Event;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.LogRecord;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Gives a projection that takes tombstones one in place of a kept deletion that has failed, or that a rebuild replays. The
 * first would block the erasure, and the second would undo events that are no longer replayed.
 */
public final class KeptDeletionDelivery implements BatchDelivery {

    private final BatchDelivery delivery;
    private final Predicate<String> takesType;
    private final Set<UUID> failed = ConcurrentHashMap.newKeySet();

    public KeptDeletionDelivery(BatchDelivery delivery, Predicate<String> takesType) {
        this.delivery = delivery;
        this.takesType = takesType;
    }

    @Override
    public DeliveryResult deliver(Batch batch) throws Exception {
        if (batch.records().stream().noneMatch(record -> isReplaceable(record.event()))) {
            return delivery.deliver(batch);
        }
        List<LogRecord> records = batch.records().stream().map(this::replace).toList();
        DeliveryResult result = delivery.deliver(batch.with(records));
        // The engine repeats a batch that has failed as a whole in smaller calls.
        if (result.failure() == null || (result.failedAsWhole() && records.size() > 1)) {
            return result;
        }
        Event culprit = records.get(result.acknowledged()).event();
        if (!isReplaceable(culprit)) {
            return result;
        }
        // The event stays due, and the next call delivers its tombstone.
        failed.add(culprit.id());
        return delivery instanceof TransactionalDelivery
                ? DeliveryResult.NOT_CALLED
                : new DeliveryResult(result.outcomes().subList(0, result.acknowledged()), false);
    }

    private boolean isReplaceable(Event event) {
        return Erasures.isKept(event) && takesType.test(event.entity().type() + ".deleted");
    }

    private LogRecord replace(LogRecord record) {
        Event event = record.event();
        return isReplaceable(event) && (event.replayed() || failed.contains(event.id()))
                ? record.with(EngineAccess.tombstone(event))
                : record;
    }

    @Override
    public void beforeCheckpoint() {
        delivery.beforeCheckpoint();
    }
}
