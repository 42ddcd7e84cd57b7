// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import dev.fanout.Append;
import dev.fanout.CodecException;
import dev.fanout.internal.error.CauseChain;
import dev.fanout.internal.problem.RefusalReason;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutEvent;
import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.event.GenericApplicationListener;
import org.springframework.core.ResolvableType;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Appends each published event whose class has {@link FanoutEvent}, in the publisher's thread and transaction. */
public final class PublishedEventListener implements GenericApplicationListener {

    private final Supplier<EventAppender> appender;
    private final Supplier<@Nullable DataSource> dataSource;
    private final EventTenants tenants;
    private final Map<Class<?>, EventMapping> mappings = new ConcurrentHashMap<>();
    private volatile Consumer<Class<?>> classCheck = _ -> {};

    /**
     * Creates the listener. Spring creates listeners at the first event of any type, so the dependencies are lazy.
     *
     * @param appender supplies the appender
     * @param dataSource supplies the engine's data source, or null if the starter runs no engine
     * @param tenants gives the tenant of an event that names none
     */
    public PublishedEventListener(
            Supplier<EventAppender> appender, Supplier<@Nullable DataSource> dataSource, EventTenants tenants) {
        this.appender = appender;
        this.dataSource = dataSource;
        this.tenants = tenants;
    }

    /** {@return the instance that the appender and the check at the start share with this listener} */
    public EventTenants tenants() {
        return tenants;
    }

    /** Sets a check that runs until a class has passed it, and throws to refuse the publication. */
    public void checkClassesWith(Consumer<Class<?>> check) {
        classCheck = check;
        mappings.clear();
    }

    /** The multicaster caches the answer per type, so other events never reach this listener. */
    @Override
    public boolean supportsEventType(ResolvableType eventType) {
        ResolvableType payload = eventType.as(PayloadApplicationEvent.class);
        return isAnnotated(payload.getGeneric().toClass()) || isAnnotated(eventType.toClass());
    }

    private static boolean isAnnotated(Class<?> type) {
        return EventMapping.annotationOf(type) != null;
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    /** Runs first, so that an event precedes the events that other listeners publish in response. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public void onApplicationEvent(ApplicationEvent event) {
        Object payload = event instanceof PayloadApplicationEvent<?> wrapper && !isAnnotated(event.getClass())
                ? wrapper.getPayload()
                : event;
        try {
            EventMapping mapping = mappings.computeIfAbsent(payload.getClass(), type -> {
                classCheck.accept(type);
                return new EventMapping(type, tenants);
            });
            Append append = mapping.toAppend(payload);
            EventAppender target = appender.get();
            if (mapping.hasFallbackTransaction() && !canJoin()) {
                afterAnyCommit(() -> TransactionalEventAppender.alone(() -> target.append(append)));
            } else if (!(target instanceof TransactionalEventAppender own && own.defer(append))) {
                target.append(append);
            }
        } catch (RuntimeException e) {
            // A multicaster's ErrorHandler may swallow the exception. The change must not commit without its event.
            DataSource source = dataSource.get();
            LiveTransaction transaction =
                    source == null ? null : LiveTransaction.current(TransactionalEventAppender.transactionKey(source));
            if (transaction != null) {
                transaction.setRollbackOnly();
            }
            if (e instanceof CannotAcquireLockException
                    && e.getCause() instanceof SQLException cause
                    && "40P01".equals(cause.getSQLState())) {
                throw new CannotAcquireLockException(
                        e.getMessage()
                                + ". With fanout.publish=at-commit, a transaction locks the entities of its published events in a fixed order",
                        cause);
            }
            // The refusal of a sealed field has its complete remedy.
            if (e instanceof InvalidDataAccessApiUsageException refusal
                    && refusal.contains(CodecException.class)
                    && CauseChain.of(e).stream().noneMatch(RefusalReason.SEALED_FIELD::matches)) {
                throw new InvalidDataAccessApiUsageException(
                        e.getMessage() + ". If you cannot change the class, or it holds JPA entities: "
                                + EventMapping.RECIPE,
                        e.getCause());
            }
            throw e;
        }
    }

    private boolean canJoin() {
        DataSource source = dataSource.get();
        if (source == null) {
            return !TransactionSynchronizationManager.isCurrentTransactionReadOnly();
        }
        LiveTransaction transaction = LiveTransaction.current(TransactionalEventAppender.transactionKey(source));
        return transaction != null && !transaction.isReadOnly();
    }

    /** Runs the append when Spring would call a listener with {@code fallbackExecution}, and so never after a rollback. */
    static void afterAnyCommit(Runnable append) {
        if (!TransactionSynchronizationManager.isSynchronizationActive()
                || !TransactionSynchronizationManager.isActualTransactionActive()) {
            append.run();
            return;
        }
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            private boolean called;

            @Override
            public void afterCommit() {
                called = true;
                append.run();
            }

            // Spring skips afterCommit if another afterCommit published the event or failed. Here, it only logs a
            // failure.
            @Override
            public void afterCompletion(int status) {
                if (status == STATUS_COMMITTED && !called) {
                    append.run();
                }
            }
        });
    }
}
