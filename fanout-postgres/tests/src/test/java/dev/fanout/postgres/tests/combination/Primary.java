// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.combination;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The application's own data. Each write appends an event with the entity's full state. */
final class Primary {

    static final List<String> TENANTS = List.of("acme", "bolt");
    static final List<EntityRef> ENTITIES = entities();

    final Deadlines deadlines = new Deadlines();

    private final Map<EntityRef, Long> amounts = new HashMap<>();
    private final Map<EntityRef, Long> lastWrites = new HashMap<>();

    /** The number of writes before each entity's last deletion or erasure. Another thread reads it. */
    private final Map<EntityRef, Long> removals = new ConcurrentHashMap<>();

    private long writes;

    private static List<EntityRef> entities() {
        List<EntityRef> entities = new ArrayList<>();
        for (String tenant : TENANTS) {
            for (int id = 0; id < 6; id++) {
                entities.add(new EntityRef(tenant, "order", "" + id));
                entities.add(new EntityRef(tenant, "customer", "" + id));
            }
        }
        return List.copyOf(entities);
    }

    /** An entity's region never changes, so a filter on it selects whole entities. */
    static String region(EntityRef entity) {
        return Integer.parseInt(entity.id()) % 2 == 0 ? "eu" : "us";
    }

    /** Stores a new amount. Revision 1 has the fields {@code area} and {@code sum}, which revision 2 renames. */
    void save(Fanout<Connection> fanout, int revision, EntityRef entity) throws Exception {
        long amount = ++writes;
        Map<String, Object> payload = revision == 1
                ? Map.of("area", region(entity), "sum", amount)
                : Map.of("region", region(entity), "amount", amount);
        boolean byTimer = amounts.containsKey(entity) && amount % 3 == 0;
        deadlines.append(fanout, Append.to(entity).event(entity.type() + ".saved", payload), byTimer);
        amounts.put(entity, amount);
        lastWrites.put(entity, writes);
    }

    void delete(Fanout<Connection> fanout, int revision, EntityRef entity) throws Exception {
        if (amounts.remove(entity) != null) {
            removing(entity);
            Map<String, Object> payload = Map.of(revision == 1 ? "area" : "region", region(entity));
            fanout.inTransaction(tx ->
                    fanout.append(tx, Append.to(entity).deleted(entity.type() + ".deleted", payload)));
            lastWrites.put(entity, ++writes);
            deadlines.deleted(entity);
        }
    }

    /** MUST precede a deletion or an erasure, because a reader can see its effect before the call returns. */
    void removing(EntityRef entity) {
        removals.put(entity, writes);
    }

    boolean wasRemovedAfter(EntityRef entity, long write) {
        return removals.getOrDefault(entity, 0L) >= write;
    }

    void erased(EntityRef entity) {
        deadlines.erased(entity);
        amounts.remove(entity);
    }

    /** Returns the entity's amount, or null if it does not exist. */
    Long amount(EntityRef entity) {
        return amounts.get(entity);
    }

    long writes() {
        return writes;
    }

    boolean wasWrittenAfter(EntityRef entity, long write) {
        return lastWrites.getOrDefault(entity, 0L) > write;
    }
}
