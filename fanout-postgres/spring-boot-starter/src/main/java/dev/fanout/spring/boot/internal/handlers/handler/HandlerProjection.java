// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.handler;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.call.HandlerEntry;
import dev.fanout.internal.handler.SeparateCommits;
import dev.fanout.internal.handler.TypeRouting;
import dev.fanout.internal.store.ProjectionAdapter;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.internal.handlers.bean.BeanErasures;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import dev.fanout.spring.boot.internal.handlers.bean.FallbackMethod;
import dev.fanout.spring.boot.internal.handlers.bean.FanoutHandlerMethod;
import dev.fanout.spring.boot.internal.handlers.bean.InvocableMethod;
import dev.fanout.spring.boot.internal.handlers.bean.ManagerCheck;
import dev.fanout.spring.boot.internal.handlers.bean.NamedReset;
import dev.fanout.spring.boot.internal.transaction.JoiningAttributeSource;
import dev.fanout.spring.boot.internal.transaction.SpringDeliveryInterceptor;
import java.sql.Connection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Calls the {@link FanoutHandler} methods with one name. It obtains their beans on first use. Thread-safe. */
sealed class HandlerProjection
        implements Projection, TransactionalProjection<Connection>, ProjectionAdapter, SeparateCommits, TypeRouting
        permits ListHandlerProjection {

    private final List<FanoutHandlerMethod> methods;
    private final @Nullable NamedReset reset;
    private final List<String> tables;
    private final @Nullable HandlerTables generations;
    private final BeanErasures erasures;
    private final ManagerCheck managers;
    private volatile @Nullable Map<String, Target> targets;

    record Target(
            Object instance,
            InvocableMethod method,
            @Nullable FallbackMethod fallback,
            FanoutHandlerMethod declared,
            boolean countsAttempts) {

        Outcome handle(Event event, @Nullable Connection tx) throws Exception {
            return declared.requiresNew()
                    ? JoiningAttributeSource.join(
                            declared.handler().method(), () -> method.handle(instance, event, tx, countsAttempts))
                    : method.handle(instance, event, tx, countsAttempts);
        }
    }

    HandlerProjection(
            List<FanoutHandlerMethod> methods,
            @Nullable NamedReset reset,
            List<String> tables,
            BeanErasures erasures,
            ManagerCheck managers) {
        this.methods = methods;
        this.reset = reset;
        this.erasures = erasures;
        this.managers = managers;
        this.tables = tables;
        List<String> beans =
                methods.stream().map(method -> method.bean().name()).toList();
        this.generations = tables.isEmpty() ? null : new HandlerTables(first().bean(), first().name(), this, beans);
    }

    private FanoutHandlerMethod first() {
        return methods.getFirst();
    }

    /** Obtains and checks the beans. */
    void resolve() {
        targets();
        if (reset != null) {
            reset.invocable(first().transactional());
        }
    }

    @Override
    public boolean commitsSeparately() {
        return managers.usesAnotherManager();
    }

    @Override
    public boolean hidesEvent(String type) {
        return methods.stream()
                .anyMatch(method ->
                        method.payloads().containsKey(type) && method.handler().hidesEvent());
    }

    @Override
    public boolean skips(Event erasure) {
        return erasures.methods().needsPayload(erasure);
    }

    @Override
    public boolean canReset() {
        return reset != null || generations != null;
    }

    @Override
    public @Nullable HandlerTables generations() {
        return generations;
    }

    @Override
    public List<String> tables() {
        return tables;
    }

    @Override
    public Optional<String> copyRefusal() {
        return generations == null ? Optional.empty() : generations.copyRefusal();
    }

    @Override
    public void storeReplaced(Consumer<Runnable> background) {
        if (generations != null) {
            generations.expireCaches(background);
        }
    }

    @Override
    public void reset() throws Exception {
        reset(null);
    }

    @Override
    public void reset(@Nullable Connection tx) throws Exception {
        if (generations != null) {
            generations.truncate(Objects.requireNonNull(tx));
            return;
        }
        if (reset == null) {
            throw first().bean()
                    .refused(
                            "it cannot be emptied for a rebuild", "add an @OnReset(\"" + first().name() + "\") method");
        }
        reset.invocable(first().transactional()).reset(reset.bean().instance(), tx);
    }

    /** Takes no lock, because creating a bean takes the container's. */
    Map<String, Target> targets() {
        Map<String, Target> known = targets;
        if (known == null) {
            known = new HashMap<>();
            // The limit of any method applies to all methods with this name.
            boolean limited = methods.stream()
                    .anyMatch(method -> !method.annotation().maxAttempts().isEmpty());
            for (FanoutHandlerMethod method : methods) {
                Object instance = method.bean().instance();
                if (method.transactional()) {
                    InvocableMethod.warnOfRetryAdvice(
                            method.bean(),
                            DeclaredBean.targetClass(instance),
                            method.handler().method());
                }
                if (method.requiresNew()) {
                    Objects.requireNonNull(method.transaction()).prepareToJoin();
                }
                InvocableMethod invocable = method.handler().invocableOn(method.bean(), instance);
                FallbackMethod fallback = method.fallback();
                fallback = fallback == null ? null : fallback.invocableOn(method.bean(), instance);
                for (var payload : method.payloads().entrySet()) {
                    Class<?> type = payload.getValue();
                    FallbackMethod typed = fallback == null ? null : fallback.decodingTo(type);
                    known.put(
                            payload.getKey(), new Target(instance, invocable.decodingTo(type), typed, method, limited));
                }
            }
            targets = known;
        }
        return known;
    }

    @Override
    public Outcome apply(Event event) throws Exception {
        return handle(event, null);
    }

    @Override
    public Outcome apply(Event event, Connection tx) throws Exception {
        clearExpiredCaches();
        try {
            return SpringDeliveryInterceptor.flushAfter(event, handle(event, tx));
        } catch (Exception failure) {
            AmbiguousTables.check(failure, first().name(), tables);
            throw failure;
        }
    }

    final void clearExpiredCaches() {
        if (generations != null) {
            generations.clearExpiredCaches();
        }
    }

    /** Returns whether the event is an erasure that no method takes, and then reports it. */
    final boolean reportsSkipped(Event event) {
        return erasures.check(event);
    }

    private Outcome handle(Event event, @Nullable Connection tx) throws Exception {
        Target target = reportsSkipped(event)
                ? null
                : HandlerEntry.before(this::targets).get(event.type());
        return target == null
                ? Outcome.skip("no @FanoutHandler method handles the type " + event.type())
                : target.handle(event, tx);
    }

    /** Skips an event without a method, as {@link #handle} does. */
    void fallBack(Event event, String cause, @Nullable Connection tx) throws Exception {
        Target target = reportsSkipped(event) ? null : targets().get(event.type());
        if (target != null) {
            Objects.requireNonNull(target.fallback()).call(target.instance(), event, cause, tx);
        }
    }
}
