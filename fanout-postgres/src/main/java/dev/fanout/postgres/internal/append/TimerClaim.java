// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.append;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Timers;
import dev.fanout.internal.store.Timers.Due;
import dev.fanout.internal.store.Timers.Target;
import dev.fanout.internal.store.Timers.Timer;
import dev.fanout.jdbc.internal.Parameters;
import dev.fanout.postgres.internal.jdbc.EventRowMapper;
import dev.fanout.postgres.internal.jdbc.HeaderJson;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;

/**
 * Locks due timers in a firing transaction, and puts each entity's timers in due order.
 *
 * <p>The index orders timers by their next attempt, which differs from the due time if a timer was scheduled in the past or
 * postponed. A claim also skips locked timers. A second statement therefore reads the queue of each claimed entity, and
 * only a prefix of that queue fires.
 */
record TimerClaim(StoreContext storeContext, Connection tx, int limit, long bytes) {

    private record Queued(Timers.Key key, EntityRef entity, boolean refused, Target target) {}

    /** Claims the oldest timers. Repeats without the entities whose first timer is unavailable, which could fill a batch. */
    List<Due> oldest() throws SQLException {
        Set<EntityRef> blocked = new HashSet<>();
        while (true) {
            List<Due> claimed = lockOldest(List.copyOf(blocked));
            List<Queued> queues = queues(entities(claimed));
            List<Due> ready = prefixes(queues, claimed);
            if (ready.size() == claimed.size()) {
                return ready;
            }
            List<Due> earliest = lock(earliest(queues, claimed));
            ready = prefixes(queues(entities(earliest)), earliest);
            Set<EntityRef> stuck = new HashSet<>(entities(earliest.isEmpty() ? claimed : earliest));
            entities(ready).forEach(stuck::remove);
            if (!blocked.addAll(stuck)) {
                return ready;
            }
        }
    }

    List<Due> listed(List<Timers.Key> keys) throws SQLException {
        List<Due> claimed = lock(keys);
        return prefixes(queues(entities(claimed)), claimed);
    }

    List<Due> of(EntityRef entity) throws SQLException {
        return listed(queues(List.of(entity)).stream().map(Queued::key).toList());
    }

    /** Returns as many timers from the front of each queue as its entity has claimed. */
    private static List<Timers.Key> earliest(List<Queued> queues, List<Due> claimed) {
        Map<EntityRef, Integer> remaining = new HashMap<>();
        claimed.forEach(due -> remaining.merge(due.timer().entity(), 1, Integer::sum));
        List<Timers.Key> keys = new ArrayList<>();
        for (Queued queued : queues) {
            if (remaining.merge(queued.entity(), -1, Integer::sum) >= 0) {
                keys.add(queued.key());
            }
        }
        return keys;
    }

    private static List<Due> prefixes(List<Queued> queues, List<Due> claimed) {
        Map<Timers.Key, Due> byKey = new HashMap<>();
        claimed.forEach(due -> byKey.put(due.timer().key(), due));
        Set<EntityRef> ended = new HashSet<>();
        List<Due> ready = new ArrayList<>();
        for (Queued queued : queues) {
            Due due = byKey.get(queued.key());
            if (due == null && !queued.refused()) {
                ended.add(queued.entity());
            } else if (due != null && !ended.contains(queued.entity())) {
                // An entity that was created after the claim is not locked, and so still counts as absent.
                ready.add(due.target() == Target.ABSENT ? due : new Due(due.timer(), queued.target(), due.attempts()));
            }
        }
        return ready;
    }

    private List<Due> lockOldest(List<EntityRef> except) throws SQLException {
        return prepare("append/claim-due-timers", except)
                .set("limit", limit)
                .set("byte_limit", bytes)
                .query(TimerClaim::due);
    }

    private List<Due> lock(List<Timers.Key> keys) throws SQLException {
        return storeContext
                .prepare(tx, "append/claim-listed-timers")
                .setTexts("tenants", keys, Timers.Key::tenant)
                .setTexts("keys", keys, Timers.Key::name)
                .set("limit", limit)
                .set("byte_limit", bytes)
                .query(TimerClaim::due);
    }

    private List<Queued> queues(List<EntityRef> entities) throws SQLException {
        if (entities.isEmpty()) {
            return List.of();
        }
        return prepare("append/read-timer-queues", entities)
                .set("harmless_cause", Timers.LOCK_CONFLICT)
                .set("limit_per_entity", limit)
                .query(row -> new Queued(
                        new Timers.Key(row.getString("tenant"), row.getString("key")),
                        entity(row),
                        row.getBoolean("refused"),
                        Target.valueOf(row.getString("target"))));
    }

    private Parameters prepare(String name, List<EntityRef> entities) throws SQLException {
        return storeContext
                .prepare(tx, name)
                .setTexts("tenants", entities, EntityRef::tenant)
                .setTexts("types", entities, EntityRef::type)
                .setTexts("ids", entities, EntityRef::id);
    }

    private static List<EntityRef> entities(List<Due> timers) {
        return timers.stream().map(due -> due.timer().entity()).distinct().toList();
    }

    static EntityRef entity(ResultSet row) throws SQLException {
        return new EntityRef(row.getString("tenant"), row.getString("entity_type"), row.getString("entity_id"));
    }

    private static Due due(ResultSet row) throws SQLException {
        String[] ids = array(row, "event_ids");
        String[] types = array(row, "event_types");
        String[] payloads = array(row, "payloads");
        String[] headers = array(row, "headers");
        List<NewEvent> events = new ArrayList<>(ids.length);
        for (int i = 0; i < ids.length; i++) {
            boolean deleted = i == ids.length - 1 && row.getBoolean("deletes");
            events.add(new NewEvent(
                    UUID.fromString(ids[i]), types[i], payloads[i], HeaderJson.decode(headers[i]), deleted, List.of()));
        }
        EntityRef entity = entity(row);
        EntityAppend append = new EntityAppend(
                entity,
                OptionalLong.empty(),
                OptionalLong.empty(),
                Optional.empty(),
                events,
                Optional.ofNullable(row.getString("idempotency_key")));
        Timer timer = new Timer(
                new Timers.Key(entity.tenant(), row.getString("key")),
                EventRowMapper.instant(row.getLong("due_at")),
                append,
                Set.of(array(row, "streams")),
                row.getBoolean("history_only"));
        return new Due(timer, row.getBoolean("absent") ? Target.ABSENT : Target.LIVE, row.getInt("attempts"));
    }

    private static String[] array(ResultSet row, String column) throws SQLException {
        return (String[]) row.getArray(column).getArray();
    }
}
