// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.EntityRef;
import dev.fanout.internal.call.ContextTenant;
import dev.fanout.internal.call.HandlerCall;
import dev.fanout.internal.call.TimerTenant;
import dev.fanout.spring.boot.internal.append.EventMapping;
import dev.fanout.spring.boot.internal.append.EventTenants;
import java.time.Instant;
import java.util.List;
import java.util.UUID;

/**
 * Appends events in the Spring transaction of the calling thread. A unit test can replace it with a lambda or a mock.
 *
 * <p>In a JPA transaction the appender first flushes the persistence context, unless its flush mode is {@code COMMIT}. Change
 * your rows first and append afterwards: all transactions then lock a row before its fanout entity, and these two locks
 * cannot deadlock.
 *
 * <p>While a handler applies a {@linkplain dev.fanout.Event#replayed() replayed} event, its timer calls, its published events and
 * its appends without an idempotency key are {@linkplain Appended#ignored() ignored}.
 *
 * <p>The transaction's timeout applies. Failures are Spring's {@code DataAccessException}s:
 *
 * <ul>
 *   <li>{@code OptimisticLockingFailureException}: a version conflict.
 *   <li>{@code CannotAcquireLockException}: a deadlock, a serialization failure or a lock timeout.
 *   <li>{@code QueryTimeoutException}: the timeout expired during the append. If it had expired before, the appender throws
 *       {@code TransactionTimedOutException}, as {@code JdbcTemplate} does.
 *   <li>{@code DataAccessResourceFailureException}: the connection was lost.
 *   <li>{@code InvalidDataAccessApiUsageException}: no active transaction (also in an after-commit callback), a read-only
 *       transaction, an entity type without a stream, or a payload that cannot be stored.
 * </ul>
 *
 * <p>The appender does not flush in callbacks such as {@code @PostUpdate}. If you change a JPA entity again after the
 * append, JPA updates it twice. Each flush checks every managed entity, so pass one list in a bulk job. Give a converted or
 * JSON attribute an {@code equals} method. Otherwise an entity with a {@code @PreUpdate} callback or a Hibernate
 * interceptor is updated at each append and at the commit, which raises its version. Spring Data's {@code
 * AuditingEntityListener} alone does not cause that, unless you have an {@code orm.xml}.
 */
@FunctionalInterface
public interface EventAppender {

    /**
     * Appends to several entities. Entities are locked in a fixed order, so two batches cannot deadlock.
     *
     * @param batch what to append
     * @return what was written, in the order of the batch
     */
    List<Appended> append(List<Append> batch);

    /**
     * Appends to one entity.
     *
     * @param append what to append
     * @return what was written
     */
    default Appended append(Append append) {
        return append(List.of(append)).getFirst();
    }

    /**
     * Appends on behalf of a JPA entity. Flushes the persistence context, locks the entity's row and checks its version
     * attribute, then appends. A stale entity causes an {@code OptimisticLockingFailureException}, even if it is unchanged.
     *
     * <p>Use this instead of {@link Append#sourceVersion(long)}. It also works where JPA does not raise the version: after an
     * update that changes nothing, after a delete, and for several appends in a row. The row is locked first even if the
     * transaction changes it only after the append.
     *
     * <p>The default implementation, which serves test doubles, only appends.
     *
     * <p>This method does not detect an entity that has an id but was never saved. For a detached entity, {@code save}
     * checks the version, and this method locks only the managed copy.
     *
     * @param jpaEntity an entity that the current transaction has loaded, saved or deleted
     * @param append what to append
     * @return what was written
     */
    default Appended appendFor(Object jpaEntity, Append append) {
        return append(append);
    }

    /**
     * Schedules an append, and replaces the tenant's timer with the same key. See {@link dev.fanout.Fanout#schedule}.
     * Logs one warning if the append contradicts a payload's {@link FanoutEvent}, so that a {@link FanoutHandler} of this
     * application would miss the event.
     *
     * @param key identifies the timer within the tenant of the append's entity; 1 to 600 characters
     * @param dueAt when to append
     * @param append the entity and its events, without a state, an expected version or a source version
     * @throws UnsupportedOperationException if a test double does not override this method
     */
    default void schedule(String key, Instant dueAt, Append append) {
        throw new UnsupportedOperationException("this test double has no timers: use RecordingEventAppender");
    }

    /**
     * Schedules an object whose class has {@link FanoutEvent}, and replaces the tenant's timer with the same key. The
     * annotation gives the event type, the entity and the tenant, as for a published event. The call needs a transaction
     * unless it sets {@link FanoutEvent#fallbackTransaction}, and no Spring listener receives the object.
     *
     * <p>If you implement {@link dev.fanout.DeliveryContext#currentTenant}, an appender of your own must override this method and
     * {@link #cancel(String)}, whose default implementations cannot reach the context.
     *
     * @param key identifies the timer within the event's tenant; 1 to 600 characters
     * @param dueAt when to append
     * @param event the payload
     * @throws org.springframework.dao.InvalidDataAccessApiUsageException if the class has no valid annotation
     * @since 0.11.0
     */
    default void schedule(String key, Instant dueAt, Object event) {
        Append append = EventMapping.appendOf(event, new EventTenants());
        FanoutEvent declared = EventMapping.annotationOf(event.getClass());
        if (declared != null && !declared.tenant().isEmpty()) {
            schedule(key, dueAt, append);
            return;
        }
        ContextTenant.withoutContext("schedule(String, Instant, Object)", () -> {
            schedule(key, dueAt, append);
            return key;
        });
    }

    /**
     * Calls {@link #schedule(String, Instant, Object)} with a new key.
     *
     * @param dueAt when to append
     * @param event the payload
     * @return the key, for {@link #cancel(String)}
     * @since 0.15.0
     */
    default String schedule(Instant dueAt, Object event) {
        String key = UUID.randomUUID().toString();
        schedule(key, dueAt, event);
        return key;
    }

    /**
     * Cancels a timer of the {@linkplain dev.fanout.DeliveryContext#currentTenant current tenant}. Without that method, it is the
     * delivered event's tenant in a handler, consumer or subscriber, and elsewhere the default tenant. See {@link dev.fanout.Fanout#cancel(Object, String)}.
     *
     * @param key the timer's key
     * @return whether the timer was still waiting
     * @throws org.springframework.dao.InvalidDataAccessApiUsageException if you must name the tenant
     */
    default boolean cancel(String key) {
        String tenant = HandlerCall.isReplay() ? EntityRef.DEFAULT_TENANT : TimerTenant.of(key);
        return ContextTenant.withoutContext("cancel(String)", () -> cancel(tenant, key));
    }

    /**
     * Cancels a timer.
     *
     * @param tenant the tenant of the timer's entity
     * @param key the timer's key
     * @return true if the timer was still waiting, and never fires if the transaction commits; false if it has fired or
     *     does not exist
     * @throws UnsupportedOperationException if a test double does not override this method
     */
    default boolean cancel(String tenant, String key) {
        throw new UnsupportedOperationException("this test double has no timers: use RecordingEventAppender");
    }
}
