// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.projection;

import dev.fanout.ChildSpec;
import dev.fanout.Filter;
import dev.fanout.Generations;
import dev.fanout.Projection;
import dev.fanout.TransactionalProjection;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.internal.handlers.bean.BeanErasures;
import dev.fanout.spring.boot.internal.handlers.bean.ChildAttributes;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredReader;
import dev.fanout.spring.boot.internal.handlers.bean.EventClasses;
import dev.fanout.spring.boot.internal.handlers.bean.EventRoutes;
import dev.fanout.spring.boot.internal.handlers.bean.InvocableMethod.Role;
import dev.fanout.spring.boot.internal.handlers.bean.ManagerCheck;
import dev.fanout.spring.boot.internal.handlers.bean.MethodTransaction;
import dev.fanout.spring.boot.internal.sinks.ConfiguredSink;
import java.sql.Connection;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.core.ResolvableType;
import org.springframework.core.io.ResourceLoader;

/** Translates a {@link FanoutProjection} annotation into the declaration of a child. */
public record ProjectionDefinition(
        DeclaredBean bean, ChildSpec<Connection> child, BeanProjection projection, EventRoutes fallback) {

    public static ProjectionDefinition of(DeclaredBean bean, FanoutProjection annotation) {
        Role role = role(bean, annotation);
        EventRoutes methods = EventRoutes.of(bean, bean.type(), role, EventRoutes.interfaceOf(bean.type(), role));
        ChildSpec<Connection> child = options(bean, annotation, methods);
        boolean rebuildsInPlace = methods.canReset() && !Generations.class.isAssignableFrom(bean.type());
        BeanErasures erasures = new BeanErasures(bean, methods, child.name(), rebuildsInPlace, false);
        EventRoutes fallback = methods.toFallbacks(bean, role, annotation.fallback());
        Stream<MethodTransaction> transactions = ProjectionTarget.receivers(bean.type(), role, methods)
                .flatMap(method -> MethodTransaction.of(bean, method).stream());
        ManagerCheck managers = new ManagerCheck(
                child.name(),
                Stream.concat(transactions, fallback.fallbacks().flatMap(one -> Stream.ofNullable(one.transaction())))
                        .toList());
        BeanProjection projection =
                BeanProjection.of(new BeanProjection.Declared(bean, role, methods, erasures, managers));
        if (!annotation.fallback().isEmpty()) {
            child = role == Role.TRANSACTIONAL
                    ? child.fallback(
                            (event, cause, tx) -> fallback.fallBack(bean, projection.delegate(), event, cause, tx))
                    : child.fallback(
                            (event, cause) -> fallback.fallBack(bean, projection.delegate(), event, cause, null));
        }
        if (role != Role.TRANSACTIONAL) {
            if (annotation.transactionPerEvent()) {
                throw bean.refused(
                        "transactionPerEvent needs a transactional projection",
                        "set transactional = true, or remove transactionPerEvent");
            }
            child = annotation.selfGated() ? child.selfGated(projection) : child.projection(projection);
            return new ProjectionDefinition(bean, child, projection, fallback);
        }
        if (annotation.selfGated()) {
            throw bean.refused(
                    "selfGated is for external stores, but the projection is transactional", "remove selfGated");
        }
        return new ProjectionDefinition(bean, child.transactional(projection), projection, fallback);
    }

    /** Returns whether the projection is a read model. A {@code reset()} method does not tell, because a broker's sink has one too. */
    public boolean impliesHistory() {
        ConfiguredSink sink = bean.sink();
        return (projection.methods().canReset()
                        || projection.totals().isPresent()
                        || Generations.class.isAssignableFrom(bean.type()))
                && (sink == null || !sink.declaresStart());
    }

    /** Describes a projection that names no stream. */
    public DeclaredReader reader(ResourceLoader resources) {
        var entities = EventClasses.entitiesOf(
                bean, child.filter(), projection.methods().payloadClasses(), resources);
        return DeclaredReader.of(
                List.of(bean), child, "", entities, entities, impliesHistory() && !child.isFromBeginning());
    }

    /** Obtains and checks the bean. */
    public void resolve() {
        Object instance = projection.delegate();
        // Refuses a fallback that the bean's proxy cannot forward.
        fallback.fallbacks().forEach(one -> one.invocableOn(bean, instance));
    }

    public void checkManagers() {
        projection.managers().atStart(child.kind() == ChildSpec.Kind.TRANSACTIONAL);
    }

    private static Role role(DeclaredBean bean, FanoutProjection annotation) {
        if (!TransactionalProjection.class.isAssignableFrom(bean.type())) {
            return annotation.transactional() ? Role.TRANSACTIONAL : Role.PROJECTION;
        }
        Class<?> handle = ResolvableType.forClass(TransactionalProjection.class, bean.type())
                .resolveGeneric(0);
        if (handle != null && !handle.isAssignableFrom(Connection.class)) {
            throw bean.refused(
                    "it expects a " + handle.getName() + " as its transaction",
                    "implement TransactionalProjection<java.sql.Connection>");
        }
        return annotation.transactional() || !Projection.class.isAssignableFrom(bean.type())
                ? Role.TRANSACTIONAL
                : Role.PROJECTION;
    }

    private static ChildSpec<Connection> options(DeclaredBean bean, FanoutProjection annotation, EventRoutes methods) {
        ChildSpec<Connection> child = ChildAttributes.named(bean, bean.toString(), "name", annotation.name())
                .renamedFrom(annotation.renamedFrom())
                .optional("stream", annotation.stream(), ChildSpec::of)
                .delay(annotation.delay())
                .flag(annotation.dropBehind(), ChildSpec::dropBehind)
                .retrySchedule(annotation.retrySchedule())
                .maxAttempts(annotation.maxAttempts())
                .retryOn(annotation.retryOn())
                .noRetryOn(annotation.noRetryOn())
                .concurrency(annotation.concurrency())
                .optional("filterFunction", annotation.filterFunction(), ChildSpec::filter)
                .flag(annotation.fromBeginning(), ChildSpec::fromBeginning)
                .flag(annotation.fromHistory(), ChildSpec::fromHistory)
                .timeout(annotation.timeout())
                .flag(annotation.transactionPerEvent(), ChildSpec::transactionPerEvent)
                .flag(annotation.strictOrder(), ChildSpec::strictOrder)
                .joins(annotation.joins())
                .child();
        Filter filter = bean.attribute("filter", annotation.filter(), methods::filter);
        child = filter.equals(Filter.anyType()) ? child : child.filter(filter);
        return annotation.latestOnly() ? child.latestOnly() : child;
    }
}
