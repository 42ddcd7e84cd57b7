// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Appended;
import dev.fanout.EntityRef;
import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.internal.Parts;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;

/** Reports each committed erasure to the model, even if its response is then lost. */
record RecordingErasures(Storage<MemoryTransaction> store, SimulationContext context) implements Parts.Interceptor {

    @Override
    public Object intercept(Parts.Call call) {
        return switch (call.name()) {
            case "erase" -> erase(call.argument(0));
            case "entities" -> entities(call.argument(0), call.argument(1), call.argument(2));
            default -> call.proceed();
        };
    }

    private Erasures.Batch erase(List<EntityRef> entities) {
        EntityRef entity = entities.get(0);
        long before = store.history().readEntity(entity, 0, 1, 1).latestVersion();
        requireUnlocked(entity);
        Erasures.Batch batch = store.erasures().erase(List.of(entity));
        if (!context.model().erasures.covers(entity, before)) {
            Appended.Id tombstone = new Appended.Id(
                    store.log().event(entity, before + 1).orElseThrow().id(), before + 1);
            String stream = entity.type().equals("order") ? Child.ORDERS : Child.ASSETS;
            context.model().erasures.erased(entity, tombstone.version(), context.now());
            context.model().committed(List.of(new Appended(entity, List.of(tombstone), Set.of(stream), false)));
        }
        return batch;
    }

    /** Throws instead of waiting for the entity's lock, which would block the only thread forever. */
    private void requireUnlocked(EntityRef entity) {
        NewEvent probe = new NewEvent(new UUID(0, 0), "probe", "0", Map.of(), false, List.of());
        OptionalLong any = OptionalLong.empty();
        try (MemoryTransaction tx = context.database().beginWithoutWaiting()) {
            store.appends()
                    .append(
                            tx,
                            List.of(new EntityAppend(
                                    entity, any, any, Optional.empty(), List.of(probe), Optional.empty())));
        }
    }

    /** Omits the entities that other workloads own. */
    private List<EntityRef> entities(String tenant, Optional<EntityRef> after, int limit) {
        return store.erasures().entities(tenant, after, Integer.MAX_VALUE).stream()
                .filter(entity ->
                        entity.id().matches("e\\d+") && Set.of("asset", "order").contains(entity.type()))
                .limit(limit)
                .toList();
    }
}
