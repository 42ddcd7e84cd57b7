// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.projection;

import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The audited store that the engine holds in place of a projection's bean. It obtains the bean on first use. */
public final class BeanStore implements AuditedStore {

    private final ProjectionDefinition definition;
    private volatile boolean obtained;

    BeanStore(ProjectionDefinition definition) {
        this.definition = definition;
    }

    AuditedStore store() {
        if (definition.projection().target().instance() instanceof AuditedStore store) {
            obtained = true;
            return store;
        }
        throw definition
                .bean()
                .refused(
                        "the audit cannot read its store",
                        "implement AuditedStore, or set auditBean to an Audit bean with a"
                                + " store, such as AuditQuery.table(..).store()");
    }

    @Override
    public List<Entry> read(List<Key> keys) throws Exception {
        return store().read(keys);
    }

    @Override
    public Audit.Page<Key> keys(@Nullable String position, int limit) throws Exception {
        return store().keys(position, limit);
    }

    @Override
    public String key(EntityRef entity) {
        return store().key(entity);
    }

    @Override
    public @Nullable String content(Event event) throws Exception {
        return store().content(event);
    }

    @Override
    public boolean isEquivalent(Entry entry, String expected) {
        return store().isEquivalent(entry, expected);
    }

    @Override
    public boolean isExpired(Entry entry) {
        return store().isExpired(entry);
    }

    @Override
    public List<String> limitations() throws Exception {
        return store().limitations();
    }

    @Override
    public AuditedStore generation(int generation) throws Exception {
        return store().generation(generation);
    }

    /** Does not create the bean: the engine asks while it is built, and the bean may inject the engine. */
    @Override
    public boolean canRepair() {
        return !obtained || store().canRepair();
    }

    @Override
    public boolean repair(Repair repair) throws Exception {
        return store().repair(repair);
    }
}
