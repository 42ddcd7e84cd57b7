// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import static org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer.UNFETCHED_PROPERTY;
import static org.hibernate.property.access.internal.PropertyAccessStrategyBackRefImpl.UNKNOWN;

import jakarta.persistence.EntityManager;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.hibernate.SessionEventListener;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.event.spi.EventEngine;
import org.hibernate.event.spi.EventType;
import org.hibernate.jpa.event.spi.CallbackType;
import org.hibernate.type.BasicType;
import org.hibernate.type.CompositeType;
import org.hibernate.type.Type;
import org.hibernate.type.descriptor.java.spi.FormatMapperBasedJavaType;
import org.jspecify.annotations.Nullable;

/**
 * Flushes a session so that the transaction's later flushes do not repeat its updates.
 *
 * <p>Hibernate compares a converted or JSON attribute with a copy. If its class has no {@code equals}, the entity is dirty at every
 * flush, and each flush that fanout adds would raise its version once more. While such an entity would store the same values, this
 * class replaces its snapshot with its current state for the length of a flush. It leaves all other sessions and entities alone.
 *
 * <p>Application code that runs before an update can derive a value from anything, such as a total from other entities. Skipping that
 * update would store a stale value, so such an entity gets the extra version step instead. Only Spring Data's auditing is known to
 * derive nothing.
 */
@SuppressWarnings("serial") // a session does not serialize its listeners
public final class HibernateFlusher implements SessionEventListener {

    /** The session property that holds its listener. A second one would take the first one's replacement for the snapshot. */
    private static final String PROPERTY = HibernateFlusher.class.getName();

    private final SessionImplementor session;
    private final IdentityHashMap<Object[], Object[]> replacedSnapshots = new IdentityHashMap<>();
    private List<Object> dirtyAfterFlush = List.of();

    private HibernateFlusher(SessionImplementor session) {
        this.session = session;
        session.setProperty(PROPERTY, this);
        session.addEventListeners(this);
    }

    /**
     * Flushes a session, and keeps its entities managed.
     *
     * @param entityManager an entity manager of Hibernate
     */
    public static void flush(EntityManager entityManager) {
        entityManager.flush();
        SessionImplementor session = entityManager.unwrap(SessionImplementor.class);
        List<Object> dirty = new ArrayList<>();
        for (Map.Entry<Object, EntityEntry> managed :
                session.getPersistenceContextInternal().reentrantSafeEntityEntries()) {
            Object[] snapshot = managed.getValue().getLoadedState();
            var persister = managed.getValue().getPersister();
            if (snapshot != null
                    && !same(persister.getPropertyTypes(), snapshot, persister.getValues(managed.getKey()), false)
                    && !mayChangeBeforeUpdate(session, managed.getKey(), persister.getPropertyTypes())) {
                dirty.add(managed.getKey());
            }
        }
        if (!dirty.isEmpty()) {
            HibernateFlusher listener = session.getProperties().get(PROPERTY) instanceof HibernateFlusher existing
                    ? existing
                    : new HibernateFlusher(session);
            listener.dirtyAfterFlush = dirty;
        }
    }

    private static boolean mayChangeBeforeUpdate(SessionImplementor session, Object entity, Type[] types) {
        EventEngine events = session.getFactory().getEventEngine();
        List<Object> hooks = new ArrayList<>(List.of(session.getInterceptor()));
        events.getListenerRegistry()
                .getEventListenerGroup(EventType.PRE_UPDATE)
                .fireEventOnEachListener(hooks, (listener, all) -> all.add(listener));
        // Hibernate's own hooks, such as those for validation and Envers, change no value.
        return hooks.stream().anyMatch(hook -> !hook.getClass().getName().startsWith("org.hibernate."))
                || (events.getCallbackRegistry().hasRegisteredCallbacks(entity.getClass(), CallbackType.PRE_UPDATE)
                        && !AuditingCallbacks.areTheOnlyOnes(entity.getClass(), types));
    }

    @Override
    public void flushStart() {
        for (Object entity : dirtyAfterFlush) {
            EntityEntry entry = session.getPersistenceContextInternal().getEntry(entity);
            Object[] snapshot = entry == null ? null : entry.getLoadedState();
            if (entry != null && snapshot != null) {
                Object[] state = entry.getPersister().getValues(entity);
                if (same(entry.getPersister().getPropertyTypes(), snapshot, state, true)) {
                    replacedSnapshots.putIfAbsent(snapshot, snapshot.clone());
                    System.arraycopy(state, 0, snapshot, 0, state.length);
                }
            }
        }
    }

    /** Restores the copies. Without them, Hibernate would miss a later change inside a value. */
    @Override
    public void flushEnd(int entities, int collections) {
        replacedSnapshots.forEach((snapshot, copy) -> System.arraycopy(copy, 0, snapshot, 0, copy.length));
        replacedSnapshots.clear();
    }

    @Override
    public void partialFlushStart() {
        flushStart();
    }

    @Override
    public void partialFlushEnd(int entities, int collections) {
        flushEnd(entities, collections);
    }

    @Override
    public void transactionCompletion(boolean successful) {
        dirtyAfterFlush = List.of();
    }

    private static boolean same(Type[] types, Object[] first, Object[] second, boolean asStored) {
        for (int i = 0; i < types.length; i++) {
            if (!same(types[i], first[i], second[i], asStored)) {
                return false;
            }
        }
        return true;
    }

    @SuppressWarnings("ReferenceEquality") // Hibernate compares associations and its markers by identity
    private static boolean same(Type type, @Nullable Object first, @Nullable Object second, boolean asStored) {
        // UNKNOWN stands for the key or index that a parent's collection writes. The entity has no such attribute.
        if (first == second || first == UNKNOWN || second == UNKNOWN) {
            return true;
        }
        if (first == null
                || second == null
                || first == UNFETCHED_PROPERTY
                || second == UNFETCHED_PROPERTY
                || type.isAssociationType()) {
            return false;
        }
        if (type instanceof CompositeType parts) {
            return same(parts.getSubtypes(), parts.getPropertyValues(first), parts.getPropertyValues(second), asStored);
        }
        return type.isSame(first, second)
                || (asStored
                        && type instanceof BasicType<?> basic
                        && Objects.deepEquals(stored(basic, first), stored(basic, second)));
    }

    @SuppressWarnings("unchecked") // the relational value has the JDBC side's type
    private static @Nullable Object stored(BasicType<?> type, Object value) {
        Object relational = type.convertToRelationalValue(value);
        return relational != null && type.getJdbcJavaType() instanceof FormatMapperBasedJavaType<?> json
                ? ((FormatMapperBasedJavaType<Object>) json).toString(relational)
                : relational;
    }
}
