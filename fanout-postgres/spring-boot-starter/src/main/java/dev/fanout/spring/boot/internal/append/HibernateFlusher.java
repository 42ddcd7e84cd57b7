// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import static org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer.UNFETCHED_PROPERTY;
import static org.hibernate.property.access.internal.PropertyAccessStrategyBackRefImpl.UNKNOWN;

import jakarta.persistence.EntityManager;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.time.temporal.Temporal;
import java.util.ArrayList;
import java.util.Date;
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
import org.hibernate.persister.entity.EntityPersister;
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
 * update would store a stale value. So this class calls the {@code @PreUpdate} methods, and skips the update only if they do no more
 * than advance a modification time. With an interceptor or a listener of Hibernate, the entity gets the extra version step.
 */
@SuppressWarnings("serial") // a session does not serialize its listeners
public final class HibernateFlusher implements SessionEventListener {

    /** The session property that holds its listener. A second one would take the first one's replacement for the snapshot. */
    private static final String PROPERTY = HibernateFlusher.class.getName();

    private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();

    private final SessionImplementor session;
    private final IdentityHashMap<Object[], Object[]> replacedSnapshots = new IdentityHashMap<>();
    private List<Object> dirtyAfterFlush = List.of();

    /** When fanout began the transaction's first flush that left an entity dirty. */
    private long firstFlushAt;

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
        long begun = System.nanoTime();
        entityManager.flush();
        SessionImplementor session = entityManager.unwrap(SessionImplementor.class);
        List<Object> dirty = new ArrayList<>();
        for (Map.Entry<Object, EntityEntry> managed :
                session.getPersistenceContextInternal().reentrantSafeEntityEntries()) {
            Object[] snapshot = managed.getValue().getLoadedState();
            var persister = managed.getValue().getPersister();
            if (snapshot != null
                    && !same(persister.getPropertyTypes(), snapshot, persister.getValues(managed.getKey()), false)
                    && !hasOwnHooks(session)) {
                dirty.add(managed.getKey());
            }
        }
        if (!dirty.isEmpty()) {
            HibernateFlusher listener = session.getProperties().get(PROPERTY) instanceof HibernateFlusher existing
                    ? existing
                    : new HibernateFlusher(session);
            listener.firstFlushAt = listener.dirtyAfterFlush.isEmpty() ? begun : listener.firstFlushAt;
            listener.dirtyAfterFlush = dirty;
        }
    }

    private static boolean hasOwnHooks(SessionImplementor session) {
        EventEngine events = session.getFactory().getEventEngine();
        List<Object> hooks = new ArrayList<>(List.of(session.getInterceptor()));
        events.getListenerRegistry()
                .getEventListenerGroup(EventType.PRE_UPDATE)
                .fireEventOnEachListener(hooks, (listener, all) -> all.add(listener));
        // Hibernate's own hooks, such as those for validation and Envers, change no value.
        return hooks.stream().anyMatch(hook -> !hook.getClass().getName().startsWith("org.hibernate."));
    }

    /** Calls an entity's callbacks, and restores its attributes. Returns whether they changed more than a modification time. */
    private boolean callbacksChange(Object entity, EntityPersister persister, Object[] snapshot, Object[] state) {
        var callbacks = session.getFactory().getEventEngine().getCallbackRegistry();
        if (!callbacks.hasRegisteredCallbacks(entity.getClass(), CallbackType.PRE_UPDATE)) {
            return false;
        }
        callbacks.preUpdate(entity);
        Object[] changed = persister.getValues(entity);
        Duration elapsed = Duration.ofNanos(System.nanoTime() - firstFlushAt).plusSeconds(1);
        Type[] types = persister.getPropertyTypes();
        boolean changes = false;
        for (int i = 0; i < types.length; i++) {
            changes |=
                    !same(types[i], snapshot[i], changed[i], true) && !isClockReading(snapshot[i], changed[i], elapsed);
            if (!same(types[i], state[i], changed[i], false)) {
                persister.setValue(entity, i, state[i]);
            }
        }
        return changes;
    }

    /** Returns whether a time has advanced by no more than the time that has passed. */
    private static boolean isClockReading(@Nullable Object before, @Nullable Object after, Duration elapsed) {
        Temporal from = timeOf(before);
        Temporal to = timeOf(after);
        return from != null
                && to != null
                && !Duration.between(from, to).isNegative()
                && Duration.between(from, to).compareTo(elapsed) <= 0;
    }

    private static @Nullable Temporal timeOf(@Nullable Object value) {
        if (value instanceof Date date) {
            return Instant.ofEpochMilli(date.getTime());
        }
        if (value instanceof Long millis && Math.abs(millis - System.currentTimeMillis()) < DAY_MILLIS) {
            return Instant.ofEpochMilli(millis);
        }
        return value instanceof Temporal time && time.isSupported(ChronoUnit.NANOS) ? time : null;
    }

    @Override
    public void flushStart() {
        for (Object entity : dirtyAfterFlush) {
            EntityEntry entry = session.getPersistenceContextInternal().getEntry(entity);
            Object[] snapshot = entry == null ? null : entry.getLoadedState();
            if (entry != null && snapshot != null) {
                Object[] state = entry.getPersister().getValues(entity);
                if (same(entry.getPersister().getPropertyTypes(), snapshot, state, true)
                        && !callbacksChange(entity, entry.getPersister(), snapshot, state)) {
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
