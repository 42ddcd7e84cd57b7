// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.check;

import dev.fanout.Audit;
import dev.fanout.ChildSpec;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.internal.DataSourceSelection;
import dev.fanout.spring.boot.internal.FanoutProperties;
import dev.fanout.spring.boot.internal.StatusWarnings;
import dev.fanout.spring.boot.internal.append.PublishedEventListener;
import dev.fanout.spring.boot.internal.handlers.HandlerDeclarer;
import dev.fanout.spring.boot.internal.handlers.HandlerRegistry;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import dev.fanout.spring.boot.internal.handlers.bean.EventRoutes;
import dev.fanout.spring.boot.internal.handlers.bean.FanoutHandlerMethod;
import dev.fanout.spring.boot.internal.handlers.bean.MethodTransaction;
import dev.fanout.spring.boot.internal.handlers.bean.NamedReset;
import dev.fanout.spring.boot.internal.handlers.bean.UnreachableHandlers;
import dev.fanout.spring.boot.internal.handlers.handler.HandlerDefinition;
import dev.fanout.spring.boot.internal.handlers.job.ConsumerDefinition;
import dev.fanout.spring.boot.internal.handlers.projection.AuditDefinitions;
import dev.fanout.spring.boot.internal.handlers.projection.ProjectionDefinition;
import dev.fanout.spring.boot.internal.transaction.DeliveryTransactionCustomizer;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.PropertyResolver;
import org.springframework.core.io.ResourceLoader;

/** Checks the annotated beans and their wiring once all singletons exist. */
public record StartChecks(
        HandlerDeclarer declarer,
        HandlerRegistry registry,
        ConfigurableListableBeanFactory factory,
        PropertyResolver properties,
        ResourceLoader resources)
        implements SmartInitializingSingleton {

    @Override
    public void afterSingletonsInstantiated() {
        List<DeclaredBean> beans = DeclaredBean.all(factory, properties);
        beans.forEach(StartChecks::checkNoStrayHandler);
        checkHandlers();
        registry.schedules().forEach(schedule -> declarer.requireDeclared(schedule.bean()));
        registry.projections().forEach(projection -> declarer.requireDeclared(projection.bean()));
        registry.projections().stream()
                .filter(projection -> projection.child().kind() == ChildSpec.Kind.TRANSACTIONAL)
                .forEach(projection -> requireSpringTransactions(projection.bean()));
        registry.consumers().stream()
                .filter(ConsumerDefinition::declaresQueue)
                .forEach(consumer -> declarer.requireDeclared(consumer.bean()));
        registry.projections().forEach(ProjectionDefinition::resolve);
        if (!factory.getBean(FanoutProperties.class).appendOnly()) {
            checkManagers();
            registry.handlers().forEach(HandlerDefinition::checkTables);
        }
        beans.stream().filter(bean -> bean.type() == Audit.class).forEach(declarer::requireDeclared);
        declarer.audits().ifPresent(AuditDefinitions::checkStores);
        for (ProjectionDefinition one : registry.projections()) {
            ChildSpec<Connection> child = one.child();
            UnreachableHandlers.check(
                    one.bean(), one.projection().methods(), child.name(), child.stream(), child.filter());
        }
        for (ConsumerDefinition one : registry.consumers()) {
            Filter filter = one.instance() == null ? null : one.instance().filter();
            UnreachableHandlers.check(one.bean(), one.methods(), one.queue().name(), one.queue().stream(), filter);
        }
        factory.getBeanProvider(Fanout.class).ifUnique(this::checkStreams);
        factory.getBeanProvider(PublishedEventListener.class)
                .ifUnique(new EventClassChecks(declarer, factory, resources)::check);
    }

    private void checkManagers() {
        registry.handlers().forEach(HandlerDefinition::checkManagers);
        registry.projections().forEach(ProjectionDefinition::checkManagers);
        registry.consumers().stream()
                .flatMap(ConsumerDefinition::transactions)
                .forEach(MethodTransaction::refuseReactiveManager);
    }

    private void checkStreams(Fanout<?> fanout) {
        factory.getBean(FanoutProperties.class).streams().forEach((name, stream) -> {
            if (stream.entities().isEmpty()
                    && stream.including().isEmpty()
                    && registry.subscribers().map(declarer::streamOf).noneMatch(name::equals)) {
                UnusedStreams.check(name, fanout.inspect(), factory.getBean(StatusWarnings.class));
            }
            declarer.plan()
                    .filter(_ -> Inclusions.isOwn(name))
                    .ifPresent(plan -> UnusedStreams.checkWindow(
                            name, plan.sourcesOf(name), fanout.rebuilds(), factory.getBean(StatusWarnings.class)));
        });
    }

    private void checkHandlers() {
        for (HandlerDefinition handler : registry.handlers()) {
            declarer.requireDeclared(handler.bean());
            if (handler.isTransactional()) {
                requireSpringTransactions(handler.bean());
            }
            handler.resolve();
        }
        for (DeclaredBean bean : DeclaredBean.all(factory, properties)) {
            FanoutHandlerMethod.of(bean, resources).forEach(this::checkHandler);
            NamedReset.of(bean).forEach(this::checkReset);
        }
    }

    private void checkReset(NamedReset reset) {
        if (registry.handlers().stream().noneMatch(handler -> handler.isResetBy(reset))) {
            boolean isNamed = registry.handlers().stream()
                    .anyMatch(handler -> handler.name().equals(reset.name()));
            throw isNamed
                    ? reset.bean().undeclared(reset.method())
                    : reset.bean()
                            .refused(
                                    reset.method(),
                                    "no @FanoutHandler is named '" + reset.name() + "'",
                                    "correct the name, or omit it in a @FanoutProjection");
        }
    }

    /** Checks a method of a bean's class, which may differ from the type that its definition declares. */
    private void checkHandler(FanoutHandlerMethod actual) {
        Method method = actual.handler().method();
        if (registry.namedMethods().noneMatch(actual::matches)) {
            throw actual.bean()
                    .refused(
                            method,
                            "the bean's declared type lacks this method or its annotations",
                            "declare the class that has them as the return type of the @Bean method");
        }
        factory.getBeanProvider(Fanout.class).ifUnique(fanout -> actual.checkDecodable(fanout.codec()));
        if (!actual.annotation().stream().isEmpty()) {
            UnreachableHandlers.check(
                    actual.bean(),
                    actual.handler(),
                    type -> true,
                    actual.name(),
                    actual.bean().text("stream", actual.annotation().stream()));
        }
    }

    /** Without the customizer, a JdbcTemplate in the projection would commit on its own and repeat after a failure. */
    private void requireSpringTransactions(DeclaredBean bean) {
        String problem = "its effects would not join the delivery's transaction";
        if (!DataSourceSelection.isDetermined(factory)) {
            throw bean.refused(problem, "mark the DataSource that fanout uses as @Primary or @FanoutDataSource");
        }
        DeliveryTransactionCustomizer customizer =
                factory.getBeanProvider(DeliveryTransactionCustomizer.class).getIfAvailable();
        if (customizer != null && !customizer.isApplied()) {
            throw bean.refused(
                    problem,
                    "in the method that builds the application's own Fanout bean, apply every PostgresStoreCustomizer bean to the store's builder");
        }
    }

    private static void checkNoStrayHandler(DeclaredBean bean) {
        List<Method> methods = new ArrayList<>(EventRoutes.annotated(bean, OnEvent.class));
        EventRoutes.annotated(bean, OnReset.class).stream()
                .filter(NamedReset::isUnnamed)
                .forEach(methods::add);
        if (!methods.isEmpty()
                && bean.annotation(FanoutProjection.class) == null
                && bean.annotation(FanoutConsumer.class) == null) {
            String otherwise = EventRoutes.annotated(bean, OnEvent.class).isEmpty()
                    ? "To reset a @FanoutHandler, name it, as in @OnReset(\"sales\")"
                    : "Or replace @OnEvent with @FanoutHandler(\"name\")";
            throw bean.refused(
                    methods.getFirst(),
                    "fanout would never call it",
                    "add @FanoutProjection or @FanoutConsumer to the class or to its @Bean method. " + otherwise);
        }
    }
}
