// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.EntityRef;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.History;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Finds the entity that an operator has typed or pasted, and shows its {@link EntityPage}. */
final class EntityLookup {

    private static final int TENANTS_SHOWN = 20;

    private EntityLookup() {}

    static Page show(Exchange typed, Snapshot snapshot) {
        if ((typed.optional("type") + typed.optional("id")).isEmpty()) {
            return EntityPage.show(typed, snapshot);
        }
        Map<String, String> trimmed = new HashMap<>(typed.request().parameters());
        List.of("tenant", "type", "id").forEach(name -> trimmed.put(name, typed.trimmed(name)));
        // An id may begin or end with a space, so an exact match comes first.
        Exchange exchange = exists(typed) ? typed : typed.with(trimmed);
        if (exchange.optional("type").isEmpty() || exchange.optional("id").isEmpty()) {
            throw Refusal.invalid("Fill in both Type and Id.");
        }
        Page page = EntityPage.show(exchange, snapshot);
        if (Boolean.TRUE.equals(page.model().get("found"))) {
            return page;
        }
        EntityRef entity = exchange.entity();
        History.Tenants tenants = EngineAccess.of(exchange.fanout().inspect()).tenantsOf(entity);
        List<Model> links = tenants.names().stream()
                .filter(tenant -> !tenant.equals(entity.tenant()))
                .map(tenant -> exchange.entityLink(new EntityRef(tenant, entity.type(), entity.id()))
                        .with("tenant", tenant))
                .toList();
        page.model()
                .withList("otherTenants", links.subList(0, Math.min(links.size(), TENANTS_SHOWN)))
                .with("moreTenants", Math.max(0, links.size() - TENANTS_SHOWN))
                .with("allTenants", tenants.complete());
        // The search visits every tenant, so the page refreshes less often.
        return new Page(page.template(), page.title(), 10, page.model());
    }

    private static boolean exists(Exchange exchange) {
        try {
            return exchange.fanout().history(exchange.entity(), 0, 1).latestVersion() > 0;
        } catch (Refusal | IllegalArgumentException invalid) {
            return false;
        }
    }
}
