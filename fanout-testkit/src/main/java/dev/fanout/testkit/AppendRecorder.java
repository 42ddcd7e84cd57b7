// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.Entity;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Store;
import dev.fanout.Work;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.Timers;
import dev.fanout.testkit.internal.Parts;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Records appends in memory, for unit tests without a database. Build the application's {@code Fanout} on this store,
 * pass any transaction handle to {@code append} (null is allowed), and assert on the recorded events.
 *
 * <pre>{@code
 * AppendRecorder<Connection> recorder = AppendRecorder.create();
 * Fanout<Connection> fanout = Fanout.builder(recorder).stream("assets", s -> s.entities("asset")).build();
 * new RenameAsset(fanout).run(null, "42", "pump-7");
 * assertThat(recorder.events()).extracting(Event::type).containsExactly("asset.renamed");
 * }</pre>
 *
 * <p>Each append commits immediately in its own transaction. As on PostgreSQL, versions increase, a wrong expected
 * version causes a conflict, and a repeated idempotency key returns the earlier append. The recorder cannot run
 * children, so do not start the engine; use {@link MemoryStore} for that. Thread-safe.
 *
 * @param <T> the application's transaction handle
 */
public final class AppendRecorder<T> extends Store<T> {

    private final MemoryStore store;
    private final Storage<T> storage;
    private final List<EntityRef> entities = Collections.synchronizedList(new ArrayList<>());

    @SuppressWarnings("unchecked") // the parts that take the application's handle are replaced
    private AppendRecorder(MemoryStore store) {
        this.store = store;
        Storage<T> parts = Parts.with((Storage<T>) Storage.of(store), Appends.class, new Recording());
        parts = Parts.with(parts, Timers.class, new RecordingTimers<T>(store));
        this.storage = Parts.intercept(parts, Cursors.class, call -> {
            throw new IllegalStateException(
                    "an append recorder has no children: build the engine without them, or use MemoryStore");
        });
    }

    /**
     * Creates an empty recorder.
     *
     * @param <T> the application's transaction handle
     * @return the recorder
     */
    public static <T> AppendRecorder<T> create() {
        return new AppendRecorder<>(MemoryDatabase.create().connect());
    }

    /**
     * Returns all appended events.
     *
     * @return the events, grouped by entity in order of first append, and sorted by version within each entity
     */
    public List<Event> events() {
        synchronized (entities) {
            return entities.stream().flatMap(entity -> events(entity).stream()).toList();
        }
    }

    /**
     * Returns the events appended to one entity.
     *
     * @param entity the entity
     * @return its events in version order, or an empty list
     */
    public List<Event> events(EntityRef entity) {
        return store.database().history(entity);
    }

    /** {@return the due times of the default tenant's timers, by key} The recorder never fires them. */
    public Map<String, Instant> timers() {
        return timers(EntityRef.DEFAULT_TENANT);
    }

    /**
     * Returns a tenant's timers.
     *
     * @param tenant the tenant
     * @return the due times by key
     */
    public Map<String, Instant> timers(String tenant) {
        return store.database().timers(tenant);
    }

    /** @hidden */
    @Override
    @SuppressWarnings("InvalidBlockTag") // Javadoc knows @hidden
    protected Storage<T> storage() {
        return storage;
    }

    /** Appends in its own transactions and ignores the caller's handle. */
    private final class Recording implements Appends<T> {

        @Override
        public List<Result> append(T tx, List<EntityAppend> batch) {
            List<Result> results = committed(own -> Storage.of(store).appends().append(own, batch));
            synchronized (entities) {
                batch.stream()
                        .map(EntityAppend::entity)
                        .filter(entity -> !entities.contains(entity))
                        .distinct()
                        .forEach(entities::add);
            }
            return results;
        }

        @Override
        public void countIgnored(T tx, Layout.Attachment attachment, int appends) {}

        @Override
        public Map<String, Set<String>> inDefaultTenant(T tx, List<EntityRef> entities) {
            return committed(own -> Storage.of(store).appends().inDefaultTenant(own, entities));
        }

        @Override
        public Optional<Entity> find(T tx, EntityRef entity) {
            return committed(own -> Storage.of(store).appends().find(own, entity));
        }

        @Override
        public Optional<Layout> layout(T tx) {
            return committed(own -> Storage.of(store).appends().layout(own));
        }

        @Override
        public <R> R inTransaction(Work<T, R> work) {
            throw new IllegalStateException(
                    "an append recorder does not create transaction handles: pass the test's own handle to append(tx, ..)");
        }

        @Override
        public <R> R inIndependentTransaction(Work<T, R> work) {
            return inTransaction(work);
        }

        @Override
        public void refuseSelfDeadlock(T tx, List<EntityRef> entities) {
            // Each append commits at once, so no transaction holds a lock.
        }

        private <R> R committed(Function<MemoryTransaction, R> work) {
            try (MemoryTransaction own = store.database().begin()) {
                R result = work.apply(own);
                own.commit();
                return result;
            }
        }
    }
}
