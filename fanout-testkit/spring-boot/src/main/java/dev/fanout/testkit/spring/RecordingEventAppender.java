// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import dev.fanout.Append;
import dev.fanout.AppendRefusedException;
import dev.fanout.Appended;
import dev.fanout.Codec;
import dev.fanout.CodecException;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Payload;
import dev.fanout.internal.call.TimerTenant;
import dev.fanout.internal.store.Timers;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.internal.append.EventMapping;
import dev.fanout.spring.boot.internal.append.EventTenants;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Records appended and published events in memory, for tests without PostgreSQL. {@link AutoConfigureRecordingAppender} provides
 * it as a bean and clears it before each test. A unit test can create one itself.
 *
 * <p>Like the real appender, it encodes payloads, numbers versions, checks expected and source versions, and honours idempotency
 * keys. Events are visible at once, and removed if their transaction rolls back. It needs no transaction, does not check streams
 * or size limits, and delivers nothing. As a bean, it uses {@link dev.fanout.DeliveryContext#currentTenant}. Thread-safe.
 */
public final class RecordingEventAppender implements EventAppender, BeanFactoryAware {

    private final Codec codec;
    private final List<Recorded> recorded = new ArrayList<>();
    private final Map<Timers.Key, Instant> timers = new LinkedHashMap<>();
    private volatile EventTenants tenants = new EventTenants();

    private record Recorded(Append append, List<Event> events) {

        Appended result(boolean repeated) {
            List<Appended.Id> ids = events.stream()
                    .map(event -> new Appended.Id(event.id(), event.version()))
                    .toList();
            return new Appended(append.entity(), ids, append.streams(), repeated);
        }
    }

    /** Creates an empty recorder with the {@linkplain Codec#defaultCodec() default codec}. */
    public RecordingEventAppender() {
        this(Codec.defaultCodec());
    }

    /**
     * Creates an empty recorder.
     *
     * @param codec encodes and decodes the payloads
     */
    public RecordingEventAppender(Codec codec) {
        this.codec = Objects.requireNonNull(codec, "codec");
    }

    @Override
    public void setBeanFactory(BeanFactory beans) {
        tenants = new EventTenants(() -> beans);
    }

    @Override
    public synchronized List<Appended> append(List<Append> batch) {
        if (batch.isEmpty()) {
            throw new InvalidDataAccessApiUsageException("an empty batch was appended; pass at least one append");
        }
        requireWritable();
        int before = recorded.size();
        List<Appended> results = new ArrayList<>();
        try {
            batch.forEach(append -> results.add(record(append)));
        } catch (RuntimeException refused) {
            recorded.subList(before, recorded.size()).clear();
            throw refused;
        }
        removeOnRollback(List.copyOf(recorded.subList(before, recorded.size())));
        return List.copyOf(results);
    }

    private static void requireWritable() {
        if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            throw new InvalidDataAccessApiUsageException(
                    "cannot append or change a timer: the transaction is read-only."
                            + " Remove readOnly from the outermost @Transactional");
        }
    }

    private static void requireEvent(Append append) {
        if (append.events().isEmpty()) {
            throw new InvalidDataAccessApiUsageException(
                    append + " has no event: add one with event(..), or a tombstone with deleted()");
        }
    }

    @Override
    public synchronized void schedule(String key, Instant dueAt, Append append) {
        Timers.Key timer = new Timers.Key(append.entity().tenant(), key);
        try {
            Timers.check(dueAt, append);
        } catch (AppendRefusedException refusal) {
            throw new InvalidDataAccessApiUsageException(String.valueOf(refusal.getMessage()), refusal);
        }
        requireEvent(append);
        append.events().forEach(event -> encode(event.payload(), "payload of " + event.type()));
        replace(timer, dueAt);
    }

    @Override
    public void schedule(String key, Instant dueAt, Object event) {
        schedule(key, dueAt, EventMapping.appendOf(event, tenants));
    }

    @Override
    public synchronized boolean cancel(String key) {
        try {
            return TimerTenant.cancel(
                    key,
                    tenants.context().orElse(null),
                    tenant -> cancel(tenant, key),
                    inDefaultTenant -> timers.keySet().stream()
                            .anyMatch(timer -> timer.name().equals(key)
                                    && timer.tenant().equals(EntityRef.DEFAULT_TENANT) == inDefaultTenant));
        } catch (AppendRefusedException refusal) {
            throw new InvalidDataAccessApiUsageException(String.valueOf(refusal.getMessage()), refusal);
        }
    }

    @Override
    public synchronized boolean cancel(String tenant, String key) {
        return replace(new Timers.Key(tenant, key), null);
    }

    /** Stores or removes a timer, and returns whether the key had one. */
    private boolean replace(Timers.Key key, @Nullable Instant timer) {
        requireWritable();
        Instant before = timers.get(key);
        set(key, timer);
        if (TransactionSynchronizationManager.isSynchronizationActive()
                && TransactionSynchronizationManager.getSynchronizations().stream()
                        .noneMatch(other -> other instanceof TimerRollback first && first.isFor(this, key))) {
            TransactionSynchronizationManager.registerSynchronization(new TimerRollback(this, key, before));
        }
        return before != null;
    }

    private synchronized void set(Timers.Key key, @Nullable Instant timer) {
        if (timer == null) {
            timers.remove(key);
        } else {
            timers.put(key, timer);
        }
    }

    /** Restores the timer that a key had before a transaction's first change to it. */
    private record TimerRollback(
            RecordingEventAppender recorder,
            Timers.Key key,
            @Nullable Instant before) implements TransactionSynchronization {

        boolean isFor(RecordingEventAppender other, Timers.Key otherKey) {
            return recorder.equals(other) && key.equals(otherKey);
        }

        @Override
        public void afterCompletion(int status) {
            if (status == STATUS_ROLLED_BACK) {
                recorder.set(key, before);
            }
        }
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
    public synchronized Map<String, Instant> timers(String tenant) {
        return timers.entrySet().stream()
                .filter(timer -> timer.getKey().tenant().equals(tenant))
                .collect(Collectors.toUnmodifiableMap(timer -> timer.getKey().name(), Map.Entry::getValue));
    }

    private Appended record(Append append) {
        requireEvent(append);
        long version = 0;
        boolean stale = false;
        for (Recorded earlier : recorded) {
            if (earlier.append().entity().equals(append.entity())) {
                if (append.key().isPresent()
                        && append.key().equals(earlier.append().key())) {
                    return earlier.result(true);
                }
                version += earlier.events().size();
                stale |= append.sourceVersion().isPresent()
                        && earlier.append().sourceVersion().orElse(Long.MIN_VALUE)
                                >= append.sourceVersion().getAsLong();
            }
        }
        if (stale || append.expecting().orElse(version) != version) {
            throw new OptimisticLockingFailureException(append.entity() + " is at version " + version
                    + ", and the append " + (stale ? "does not raise its source version" : "expects another"));
        }
        append.state().ifPresent(state -> encode(state, "state of " + append.entity()));
        List<Event> events = new ArrayList<>();
        for (Append.NewEvent event : append.events()) {
            Payload payload = encode(event.payload(), "payload of " + event.type());
            events.add(new Event(
                    UUID.randomUUID(),
                    append.entity(),
                    ++version,
                    event.type(),
                    payload,
                    append.headers(),
                    Instant.now(),
                    event.deleted()));
        }
        Recorded added = new Recorded(append, events);
        recorded.add(added);
        return added.result(false);
    }

    private Payload encode(Append.Content content, String what) {
        try {
            return Payload.of(content.encode(codec), codec);
        } catch (CodecException refusal) {
            throw new InvalidDataAccessApiUsageException(
                    what + " can't be stored as JSON: " + refusal.getMessage(), refusal);
        }
    }

    private void removeOnRollback(List<Recorded> added) {
        if (TransactionSynchronizationManager.isSynchronizationActive()) {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCompletion(int status) {
                    if (status == STATUS_ROLLED_BACK) {
                        remove(added);
                    }
                }
            });
        }
    }

    private synchronized void remove(List<Recorded> added) {
        recorded.removeAll(added);
    }

    /**
     * Returns the recorded events.
     *
     * @return the events in the order of their appends
     */
    public synchronized List<Event> events() {
        return recorded.stream().flatMap(one -> one.events().stream()).toList();
    }

    /**
     * Decodes the payloads of one event type, as a handler would.
     *
     * @param <P> the payload type
     * @param eventType the exact event type
     * @param payloadType the class to decode to
     * @return the payloads in the order of their appends, without null payloads
     * @throws CodecException if a payload does not fit the class
     */
    public <P> List<P> payloads(String eventType, Class<P> payloadType) {
        List<P> payloads = new ArrayList<>();
        for (Event event : events()) {
            P payload = event.type().equals(eventType) ? event.payload().as(payloadType) : null;
            if (payload != null) {
                payloads.add(payload);
            }
        }
        return payloads;
    }

    /**
     * Asserts that an entity has exactly these events, in this order.
     *
     * @param entity the entity
     * @param eventTypes the types of its events
     * @throws AssertionError if it has others; the message lists all recorded events
     */
    public void assertAppended(EntityRef entity, String... eventTypes) {
        List<String> actual = events().stream()
                .filter(event -> event.entity().equals(entity))
                .map(Event::type)
                .toList();
        if (!actual.equals(List.of(eventTypes))) {
            throw failure(List.of(eventTypes) + " for " + entity);
        }
    }

    /**
     * Asserts that no event is recorded.
     *
     * @throws AssertionError if there is one; the message lists all recorded events
     */
    public void assertNothingAppended() {
        if (!events().isEmpty()) {
            throw failure("no event");
        }
    }

    private AssertionError failure(String expected) {
        return new AssertionError("expected " + expected + ", but recorded "
                + events().stream()
                        .map(event -> event.type() + " for " + event.entity())
                        .toList());
    }

    /** Removes all events and timers, and resets every entity's version. */
    public synchronized void clear() {
        recorded.clear();
        timers.clear();
    }
}
