// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.append;

import dev.fanout.Append;
import dev.fanout.AppendRefusedException;
import dev.fanout.DeliveryContext;
import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** Refuses an append that would put one entity's events into both the default tenant and the current one. Thread-safe. */
public final class TenantGuard<T> {

    /** How long another process may have entities of a type in the default tenant before this one notices. */
    private static final Duration MAX_AGE = Duration.ofSeconds(1);

    private final Storage<T> store;
    private final @Nullable DeliveryContext context;
    private final Set<String> sharedTypes;

    /** When the default tenant last had no entity of a type. It spares most applications a query for each new entity. */
    private final Map<String, Long> absentAt = new ConcurrentHashMap<>();

    public TenantGuard(Storage<T> store, @Nullable DeliveryContext context, Set<String> sharedTypes) {
        this.store = store;
        this.context = context;
        this.sharedTypes = sharedTypes;
    }

    /** Refuses an append that names no tenant while another than the default one is current. */
    public void checkNamed(Append append) {
        EntityRef entity = append.entity();
        if (EngineAccess.omitsTenant(append) && !sharedTypes.contains(entity.type())) {
            String current = currentTenant();
            if (!current.equals(EntityRef.DEFAULT_TENANT)) {
                throw new AppendRefusedException("""
                        %s names no tenant, but the current tenant is '%s'. Use Append.to(new EntityRef(tenant, type, id)) \
                        for that tenant, or Append.to(EntityRef.of(type, id)) for the default tenant, which has the events \
                        and keys of earlier appends without a tenant""".formatted(append, FanoutException.oneLine(current)));
            }
        }
    }

    private String currentTenant() {
        try {
            return context == null
                    ? EntityRef.DEFAULT_TENANT
                    : context.currentTenant().orElse(EntityRef.DEFAULT_TENANT);
        } catch (RuntimeException none) { // the method is optional, and may throw outside a request
            return EntityRef.DEFAULT_TENANT;
        }
    }

    /**
     * Throws if a batch has created an entity in the context's tenant that the default tenant has too. The caller MUST roll back.
     *
     * @param isFromContext tests the index of an append
     */
    public void checkWritten(
            T tx, List<Appends.EntityAppend> batch, List<Appends.Result> results, IntPredicate isFromContext) {
        List<EntityRef> created = new ArrayList<>();
        for (int i = 0; context != null && i < batch.size(); i++) {
            EntityRef entity = batch.get(i).entity();
            if (entity.tenant().equals(EntityRef.DEFAULT_TENANT)) {
                absentAt.remove(entity.type());
            } else if (isFromContext.test(i) && results.get(i).equals(new Appends.Result.Written(1))) {
                created.add(entity);
            }
        }
        findInDefaultTenant(tx, created).forEach(TenantGuard::refuse);
    }

    /** As {@link #checkWritten}, for the append of a timer. */
    public void checkScheduled(T tx, Append append) {
        if (EngineAccess.hasContextTenant(append)) {
            findInDefaultTenant(tx, List.of(append.entity())).stream()
                    .filter(entity -> store.appends().find(tx, entity).isEmpty())
                    .forEach(TenantGuard::refuse);
        }
    }

    private List<EntityRef> findInDefaultTenant(T tx, List<EntityRef> entities) {
        if (entities.isEmpty()) {
            return entities;
        }
        long now = store.platform().nanoTime();
        absentAt.values().removeIf(time -> now - time > MAX_AGE.toNanos());
        List<EntityRef> asked = entities.stream()
                .filter(one -> !absentAt.containsKey(one.type()))
                .toList();
        Map<String, Set<String>> found =
                asked.isEmpty() ? Map.of() : store.appends().inDefaultTenant(tx, asked);
        asked.stream().filter(one -> !found.containsKey(one.type())).forEach(one -> absentAt.put(one.type(), now));
        return asked.stream()
                .filter(one -> found.getOrDefault(one.type(), Set.of()).contains(one.id()))
                .toList();
    }

    private static void refuse(EntityRef entity) {
        throw new AppendRefusedException("""
                the event would create %s, because that is the current tenant, but the default tenant has an entity with this \
                type and id. The two would have no order, and an erasure would miss one. If they are the same, give the \
                type's classes tenant = "'default'", and erase any of its entities that other tenants have got meanwhile in those \
                tenants. Otherwise add '%s' to fanout.split-entity-types""".formatted(entity, entity.type()));
    }
}
