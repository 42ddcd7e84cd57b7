// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.EntityRef;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.History;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the entity that an operator has typed or pasted, and shows its {@link EntityPage}. */
final class EntityLookup {

    private static final int TENANTS_SHOWN = 20;

    /** The form of {@link EntityRef#toString()}, which problems and commands print. */
    private static final Pattern PRINTED = Pattern.compile("((?:[^/\\\\]|\\\\.)++)/((?:[^/\\\\]|\\\\.)++)/(.+)");

    private EntityLookup() {}

    static Page show(Exchange typed, Snapshot snapshot) {
        if ((typed.optional("type") + typed.optional("id")).isEmpty()) {
            return EntityPage.show(typed, snapshot);
        }
        Map<String, String> trimmed = new HashMap<>(typed.request().parameters());
        List.of("tenant", "type", "id").forEach(name -> trimmed.put(name, typed.trimmed(name)));
        Matcher printed = PRINTED.matcher(typed.trimmed(typed.trimmed("id").isEmpty() ? "type" : "id"));
        Exchange plain = typed.with(trimmed);
        Exchange parsed = printed.matches() ? typed.with(parts(printed)) : plain;
        // An id may begin or end with a space, or look like an entity's name, so an exact match comes first.
        boolean isPlain =
                !typed.trimmed("type").isEmpty() && !typed.trimmed("id").isEmpty() && !exists(parsed);
        Exchange exchange = exists(typed) ? typed : (isPlain || exists(plain)) ? plain : parsed;
        if (exchange.optional("type").isEmpty() || exchange.optional("id").isEmpty()) {
            throw Refusal.invalid("Fill in both Type and Id. Or enter an Id such as default/order/42.");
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

    private static Map<String, String> parts(Matcher printed) {
        String tenant = printed.group(1).replaceAll("\\\\(.)", "$1");
        return Map.of("tenant", tenant, "type", printed.group(2).replaceAll("\\\\(.)", "$1"), "id", printed.group(3));
    }

    private static boolean exists(Exchange exchange) {
        try {
            return exchange.fanout().history(exchange.entity(), 0, 1).latestVersion() > 0;
        } catch (Refusal | IllegalArgumentException invalid) {
            return false;
        }
    }
}
