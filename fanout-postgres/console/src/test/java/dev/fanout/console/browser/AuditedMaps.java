// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console.browser;

import dev.fanout.Audit;
import dev.fanout.AuditSource;
import dev.fanout.AuditedStore;
import dev.fanout.EntityRef;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Both sides of a shadow audit. They start equal, with the ids 1 to 5. */
public final class AuditedMaps implements AuditedStore {

    public final Map<String, String> expected = new ConcurrentHashMap<>();
    public final Map<String, String> stored = new ConcurrentHashMap<>();
    public volatile boolean down;
    public volatile boolean readOnly;

    public AuditedMaps() {
        for (int id = 1; id <= 5; id++) {
            expected.put(Integer.toString(id), "{\"n\":1}");
        }
        stored.putAll(expected);
    }

    /** After the first pass, only a request starts another. */
    public Audit audit() {
        AuditSource source = new AuditSource() {
            @Override
            public Audit.Page<Row> rows(String position, int limit) {
                return new Audit.Page<>(
                        read(expected.keySet().stream().map(AuditedMaps::entity).toList()), null);
            }

            @Override
            public List<Row> read(List<EntityRef> entities) {
                return entities.stream()
                        .map(entity -> new Row(entity, expected.get(entity.id())))
                        .filter(row -> row.value() != null)
                        .toList();
            }
        };
        return Audit.defaults()
                .source(source)
                .store(this)
                .grace(Duration.ofMillis(50))
                .interval(Duration.ofDays(1));
    }

    private static EntityRef entity(String id) {
        return new EntityRef(EntityRef.DEFAULT_TENANT, "item", id);
    }

    @Override
    public List<Entry> read(List<Key> keys) {
        if (down) {
            throw new IllegalStateException("the index is closed");
        }
        return keys.stream()
                .map(key -> new Entry(key.id(), stored.get(key.id())))
                .filter(entry -> entry.content() != null)
                .toList();
    }

    @Override
    public Audit.Page<Key> keys(String position, int limit) {
        return new Audit.Page<>(
                stored.keySet().stream()
                        .map(id -> new Key(id, id.matches("[0-9]+") ? entity(id) : null))
                        .toList(),
                null);
    }

    @Override
    public boolean canRepair() {
        return !readOnly;
    }

    @Override
    public boolean repair(Repair repair) {
        stored.compute(repair.key().id(), (id, found) -> repair.content());
        return true;
    }
}
