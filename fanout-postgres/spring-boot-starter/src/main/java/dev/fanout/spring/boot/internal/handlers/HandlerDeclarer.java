// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutListener;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.HandlerDeclarations;
import dev.fanout.internal.bridge.Schedules;
import dev.fanout.internal.plan.Application;
import dev.fanout.internal.plan.StoredLayout;
import dev.fanout.internal.plan.StreamPlan;
import dev.fanout.internal.plan.StreamPlanner;
import dev.fanout.internal.problem.MisspelledTypes;
import dev.fanout.internal.schedule.Scheduler;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.internal.FanoutProperties;
import dev.fanout.spring.boot.internal.SinkProperties;
import dev.fanout.spring.boot.internal.append.EventMapping;
import dev.fanout.spring.boot.internal.append.EventTenants;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredReader;
import dev.fanout.spring.boot.internal.handlers.bean.EventClasses;
import dev.fanout.spring.boot.internal.handlers.bean.EventRoutes;
import dev.fanout.spring.boot.internal.handlers.handler.HandlerDefinition;
import dev.fanout.spring.boot.internal.handlers.job.ConsumerDefinition;
import dev.fanout.spring.boot.internal.handlers.projection.AuditDefinitions;
import dev.fanout.spring.boot.internal.handlers.projection.ProjectionDefinition;
import java.sql.Connection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.core.SpringProperties;
import org.springframework.core.env.PropertyResolver;
import org.springframework.core.io.ResourceLoader;

/** Declares the children of a {@link HandlerRegistry} while the engine is built. {@link StreamPlanner} selects their streams. */
public final class HandlerDeclarer implements FanoutCustomizer {

    private final HandlerRegistry registry;
    private final ConfigurableListableBeanFactory factory;
    private final PropertyResolver properties;
    private final ResourceLoader resources;
    private final Map<String, @Nullable String> streamsOfChildren = new HashMap<>();
    /** The inferred streams, by the bean's name and the method's signature. */
    private final Map<List<String>, String> streamsOfSubscribers = new HashMap<>();

    private @Nullable AuditDefinitions audits;
    private @Nullable StreamPlan plan;
    private boolean declared;

    public HandlerDeclarer(
            HandlerRegistry registry,
            ConfigurableListableBeanFactory factory,
            PropertyResolver properties,
            ResourceLoader resources) {
        this.registry = registry;
        this.factory = factory;
        this.properties = properties;
        this.resources = resources;
    }

    @Override
    public void customize(FanoutBuilder<Connection> builder) {
        registry.forEachChild(ImpliedEntities::check);
        EngineAccess.of(builder).sharedEntities(sharedEntities());
        EngineAccess.of(builder).publishes(type -> EventClasses.isConstructed(type.getName(), factory, resources));
        Map<String, DeclaredBean> owners = new HashMap<>();
        AuditDefinitions definitions = new AuditDefinitions(factory);
        RateDefinitions rates = new RateDefinitions(factory.getBean(FanoutProperties.class), registry.consumers());
        Map<DeclaredReader, ChildSpec<Connection>> inferring = new LinkedHashMap<>();
        for (ProjectionDefinition projection : registry.projections()) {
            ChildSpec<Connection> child = rates.projection(projection.bean(), definitions.child(projection));
            if (child.stream() == null) {
                inferring.put(projection.reader(resources), child);
            } else {
                declare(builder, projection.bean(), child, owners);
            }
            EventRoutes methods = projection.projection().methods();
            methods.declarePayloads(EngineAccess.of(builder), projection.child().name(), "");
            if (projection.impliesHistory()) {
                EngineAccess.of(builder).impliedHistory(projection.child().name());
            }
        }
        definitions.declareShadows(builder);
        audits = definitions;
        Set<String> queues = new HashSet<>();
        for (ConsumerDefinition consumer : registry.consumers()) {
            String queue = consumer.queue().name();
            EngineAccess.of(builder).consumerTypes(queue, consumer.methods()::handles);
            String id = consumer.instance() == null ? "" : consumer.instance().id() + ": ";
            consumer.methods().declarePayloads(EngineAccess.of(builder), queue, id);
            if (consumer.queue().stream() != null && queues.add(queue)) {
                declare(builder, consumer.bean(), rates.queue(consumer.queue()), owners);
                // Services that name their instances share the queue on purpose.
                if (!consumer.annotation().value().isEmpty()
                        && registry.consumers().stream()
                                .filter(one -> one.queue().name().equals(queue))
                                .allMatch(one -> one.instance() != null
                                        && one.instance().id().equals("default"))) {
                    name(builder, queue, consumer.bean());
                }
            } else if (consumer.declaresQueue() && queues.add(queue)) {
                inferring.put(consumer.reader(registry.consumers(), resources), rates.queue(consumer.queue()));
            }
        }
        declareHandlers(builder, rates, owners, inferring);
        rates.checkAllUsed(factory.getBeanProvider(SinkProperties.class));
        if (!registry.consumers().isEmpty()) {
            builder.addListener(registry.ignoredTenants());
        }
        registry.consumers().forEach(consumer -> checkSpelling(builder, consumer));
        if (!registry.schedules().isEmpty()) {
            Scheduler.declareQueue(builder);
        }
        registry.schedules().forEach(one -> name(builder, Schedules.QUEUE + "/" + one.name(), one.bean()));
        declared = true;
    }

    private void name(FanoutBuilder<Connection> builder, String name, DeclaredBean bean) {
        var handler = new HandlerDeclarations.Handler(name, List.of(bean.type().getName()), Set.of());
        EngineAccess.of(builder).named(applicationName(), handler);
    }

    /** A process that only appends runs nothing under its handlers' names. */
    private String applicationName() {
        return factory.getBean(FanoutProperties.class).appendOnly()
                ? ""
                : properties.getProperty("spring.application.name", "");
    }

    /** Returns the entity types whose classes with an id all say that they belong to the default tenant. */
    private Set<String> sharedEntities() {
        Map<String, Boolean> shared = new HashMap<>();
        Stream<FanoutEvent> taken =
                registry.takenClasses().stream().flatMap(type -> Stream.ofNullable(EventMapping.annotationOf(type)));
        Stream.concat(EventClasses.annotations(factory, resources).values().stream(), taken)
                .filter(one -> !one.id().isEmpty())
                .forEach(one ->
                        shared.merge(EventMapping.entityType(one), EventTenants.isShared(one), Boolean::logicalAnd));
        shared.values().removeIf(all -> !all);
        return shared.keySet();
    }

    /**
     * Selects the streams last, because any customizer may declare one.
     *
     * @param children the projections and queues that name no stream; this method adds the handlers
     */
    private void declareHandlers(
            FanoutBuilder<Connection> builder,
            RateDefinitions rates,
            Map<String, DeclaredBean> owners,
            Map<DeclaredReader, ChildSpec<Connection>> children) {
        Set<String> entities = new TreeSet<>();
        EventClasses.annotations(factory, resources).forEach((_, one) -> entities.add(EventMapping.entityType(one)));
        for (HandlerDefinition handler : registry.handlers()) {
            ChildSpec<Connection> child = rates.projection(handler.bean(), handler.child(), "", "");
            children.put(handler.reader(child), child);
            handler.routes().declarePayloads(EngineAccess.of(builder), handler.name(), "");
            if (handler.isTransactional() && handler.isSerial()) {
                EngineAccess.of(builder).serial(handler.name());
            }
            if (handler.isReadModel()) { // a declared start wins, but the engine still reports what the handler gains
                EngineAccess.of(builder).impliedHistory(handler.name());
            }
        }
        Map<HandlerRegistry.Subscriber, Application.Subscriber> subscribers = new LinkedHashMap<>();
        registry.subscribers()
                .filter(one -> one.stream().isEmpty())
                .forEach(one -> subscribers.put(one, describe(one)));
        Application application = new Application(
                applicationName(),
                children.keySet().stream().map(DeclaredReader::reader).toList(),
                List.copyOf(subscribers.values()),
                Set.copyOf(owners.keySet()),
                entities,
                receivesEvents());
        if (application.entities().isEmpty()) {
            return;
        }
        EngineAccess.of(builder).beforeBuild((streams, stored) -> {
            StreamPlan made = StreamPlanner.plan(streams, StoredLayout.read(stored, isTrainingRun()), application);
            plan = made;
            streams.putAll(made.streams());
            children.forEach((one, child) -> {
                String stream = Objects.requireNonNull(made.ofReaders().get(child.name()));
                declare(builder, one.bean(), one.bean().attribute("stream", stream, child::of), owners);
            });
            subscribers.forEach((one, described) -> streamsOfSubscribers.put(
                    keyOf(one), Objects.requireNonNull(made.ofSubscribers().get(described.origin()))));
            EngineAccess.of(builder).handlers(made.handlers());
        });
    }

    private Application.Subscriber describe(HandlerRegistry.Subscriber one) {
        return new Application.Subscriber(
                one.bean().origin(one.method()), SubscriberMethod.entitiesOf(one.bean(), one.method(), resources));
    }

    private static List<String> keyOf(HandlerRegistry.Subscriber one) {
        return List.of(one.bean().name(), DeclaredBean.signature(one.method()));
    }

    /** Returns whether Spring halts the JVM before it starts the engine, as in a training run for class-data sharing. */
    private static boolean isTrainingRun() {
        return DefaultLifecycleProcessor.ON_REFRESH_VALUE.equalsIgnoreCase(
                SpringProperties.getProperty(DefaultLifecycleProcessor.EXIT_PROPERTY_NAME));
    }

    private boolean receivesEvents() {
        return !registry.projections().isEmpty()
                || !registry.consumers().isEmpty()
                || registry.subscribers().findAny().isPresent();
    }

    /** The engine checks the filters of children, but not those of a queue's instances. */
    private static void checkSpelling(FanoutBuilder<Connection> builder, ConsumerDefinition consumer) {
        if (consumer.instance() == null) {
            return;
        }
        MisspelledTypes types = new MisspelledTypes(
                consumer.bean().toString(), consumer.instance().filter());
        builder.addListener(new FanoutListener() {
            @Override
            public void acknowledged(String child, int partition, List<Event> events) {
                if (child.equals(consumer.queue().name())) {
                    events.forEach(event -> types.observe(event.type()));
                }
            }
        });
    }

    private void declare(
            FanoutBuilder<Connection> builder,
            DeclaredBean bean,
            ChildSpec<Connection> child,
            Map<String, DeclaredBean> owners) {
        DeclaredBean other = owners.putIfAbsent(child.name(), bean);
        if (other != null) {
            throw bean.refused(
                    other + " also uses the name '" + child.name() + "'",
                    "the cursor is stored under the name, so give each bean its own");
        }
        streamsOfChildren.put(child.name(), child.stream());
        try {
            builder.child(child.name(), _ -> child.origin(bean.sink() == null ? bean.toString() : bean + ".stream"));
        } catch (StartRefusedException refusal) {
            throw new StartRefusedException(
                    bean + ": " + refusal.getMessage(), refusal.remedy().orElse(null), null);
        }
    }

    public HandlerRegistry registry() {
        return registry;
    }

    /** Returns empty before the engine is built, and for an application without entity types. */
    public Optional<StreamPlan> plan() {
        return Optional.ofNullable(plan);
    }

    public Optional<AuditDefinitions> audits() {
        return Optional.ofNullable(audits);
    }

    /** Returns the stream that a subscriber names, or else the one that was inferred while the engine was built. */
    public String streamOf(HandlerRegistry.Subscriber subscriber) {
        String stream = streamsOfSubscribers.getOrDefault(keyOf(subscriber), subscriber.stream());
        if (stream.isEmpty()) {
            requireDeclared(subscriber.bean());
            throw subscriber.bean().undeclared(subscriber.method());
        }
        return stream;
    }

    /** Returns whether the stream of an annotated child may get an append. */
    public boolean mayReach(Append append, String child) {
        String stream = streamsOfChildren.get(child);
        return stream == null || plan == null || plan.mayReceive(stream, append);
    }

    /** Returns whether a child's stream gets the entity type of each class that the start finds, because the application does not declare it. */
    public boolean hasGrowingStream(String child) {
        String stream = streamsOfChildren.get(child);
        return stream != null && plan != null && !plan.declared().contains(stream);
    }

    public void requireDeclared(DeclaredBean bean) {
        factory.getBeansOfType(Fanout.class, false, false); // builds a lazy engine
        if (!declared) {
            throw bean.refused(
                    "the application's own Fanout bean does not declare it",
                    "in the method that builds that bean,"
                            + " apply every FanoutCustomizer bean to its builder, and every PostgresStoreCustomizer bean to the store's");
        }
    }
}
