// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.audit;

import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/** A self-gated store of assets by id. Keys that start with {@code foreign} belong to no entity. */
final class AuditedMap implements Projection, AuditedStore {

    record Value(long version, @Nullable String content) {}

    final ConcurrentNavigableMap<String, Value> values = new ConcurrentSkipListMap<>();

    @Override
    public synchronized Outcome apply(Event event) {
        Value value = new Value(
                event.gateVersion(), event.deleted() ? null : event.payload().json());
        values.merge(event.entity().id(), value, (old, next) -> next.version() > old.version() ? next : old);
        return Outcome.applied();
    }

    @Override
    public void reset() {
        values.clear();
    }

    /** Changes an entry's content and keeps its version. */
    void edit(String key, String content) {
        values.compute(key, (same, old) -> new Value(old == null ? 0 : old.version(), content));
    }

    @Override
    public List<Entry> read(List<Key> keys) {
        return keys.stream().map(key -> entry(key.id())).toList();
    }

    private Entry entry(String key) {
        Value value = values.get(key);
        return value == null ? new Entry(key, null) : new Entry(key, value.content(), Long.toString(value.version()));
    }

    @Override
    public Audit.Page<Key> keys(@Nullable String position, int limit) {
        List<Key> keys = values.tailMap(Objects.requireNonNullElse(position, ""), false).entrySet().stream()
                .filter(entry -> entry.getValue().content() != null)
                .limit(limit)
                .map(entry -> new Key(
                        entry.getKey(),
                        entry.getKey().startsWith("foreign") ? null : EntityRef.of("asset", entry.getKey())))
                .toList();
        return new Audit.Page<>(
                keys, keys.size() < limit ? null : keys.get(limit - 1).id());
    }

    @Override
    public boolean canRepair() {
        return true;
    }

    @Override
    public synchronized boolean repair(Repair repair) {
        if (!entry(repair.key().id()).equals(repair.found())) {
            return false;
        }
        values.put(repair.key().id(), new Value(repair.gateVersion(), repair.content()));
        return true;
    }
}
