// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.check;

import dev.fanout.Append;
import dev.fanout.Codec;
import dev.fanout.CodecException;
import dev.fanout.Fanout;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.json.PropertyNames;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.internal.append.EventMapping;
import dev.fanout.spring.boot.internal.append.EventTenants;
import dev.fanout.spring.boot.internal.append.PublishedEventListener;
import dev.fanout.spring.boot.internal.handlers.HandlerDeclarer;
import dev.fanout.spring.boot.internal.handlers.bean.EventClasses;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.core.io.ResourceLoader;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.util.ClassUtils;

/** Checks the application's event classes against its readers and its tenants. */
record EventClassChecks(
        HandlerDeclarer declarer, ConfigurableListableBeanFactory factory, ResourceLoader resources, Set<String> read) {

    EventClassChecks(HandlerDeclarer declarer, ConfigurableListableBeanFactory factory, ResourceLoader resources) {
        this(
                declarer,
                factory,
                resources,
                Stream.concat(
                                declarer.registry().takenClasses().stream(),
                                declarer.registry()
                                        .subscribers()
                                        .flatMap(one -> Stream.of(one.method().getParameterTypes())))
                        .map(Class::getName)
                        .collect(Collectors.toSet()));
    }

    void check(PublishedEventListener listener) {
        checkTenants(listener.tenants());
        factory.getBeanProvider(Fanout.class).ifUnique(fanout -> checkEventClasses(listener, fanout.codec()));
    }

    /** Checks the event classes that the start finds. The listener checks any other at its first publication. */
    private void checkEventClasses(PublishedEventListener listener, Codec codec) {
        List<Class<?>> found = new ArrayList<>(declarer.registry().takenClasses());
        for (Class<?> base : declarer.registry().takenClasses()) {
            EventClasses.withInheriting(base, factory)
                    .filter(base::isAssignableFrom)
                    .forEach(found::add);
        }
        EventClasses.withInheriting(Object.class, factory).forEach(found::add);
        found.removeIf(type -> Modifier.isAbstract(type.getModifiers()) || EventClasses.typeOf(type) == null);
        try {
            for (Class<?> type : found) {
                checkExpressions(type);
                checkSubclass(type, codec, false);
                if (codec instanceof PropertyNames json) {
                    json.checkSealedFields(type);
                }
            }
        } catch (InvalidDataAccessApiUsageException | CodecException invalid) {
            throw new StartRefusedException(String.valueOf(invalid.getMessage()));
        }
        listener.checkClassesWith(type -> checkSubclass(ClassUtils.getUserClass(type), codec, true));
    }

    /** Only a publication reads the properties that {@code id} and {@code tenant} name. So a reader's class may omit the tenant, and the id unless the application constructs it. */
    private void checkExpressions(Class<?> type) {
        try {
            var _ = new EventMapping(type, new EventTenants(() -> factory), !read.contains(type.getName()));
        } catch (InvalidDataAccessApiUsageException invalid) {
            // The scan for constructor calls covers only the application's packages.
            if (!AutoConfigurationPackages.has(factory) || !isOnlyRead(type.getName())) {
                throw invalid;
            }
        }
    }

    private void checkSubclass(Class<?> type, Codec codec, boolean published) {
        FanoutEvent event = Objects.requireNonNull(EventMapping.annotationOf(type));
        Append append = Append.to(EventMapping.entityType(event), "any");
        declarer.registry().forEachChild((name, routes) -> {
            Class<?> base = routes.payloadOf(event.type());
            if (!(routes.selects(type) || event.type().equals(EventClasses.typeOf(base)))
                    || !(declarer.hasGrowingStream(name) || declarer.mayReach(append, name))) {
                return;
            }
            if (published && !routes.handles(event.type())) {
                throw new InvalidDataAccessApiUsageException(type.getName() + " is not stored, because handler '" + name
                        + "' takes its supertype and would miss it. Add its package with @AutoConfigurationPackage");
            }
            boolean isSubclass = type != base && base.isAssignableFrom(type);
            if (isSubclass && codec instanceof PropertyNames json && json.losesProperties(type, base)) {
                throw new InvalidDataAccessApiUsageException(
                        "handler '" + name + "' takes " + base.getSimpleName()
                                + ", so " + type.getName()
                                + " would lose properties or fail to decode. Give the subclass its own"
                                + " @FanoutEvent with another type, or list it in @JsonSubTypes beside @JsonTypeInfo on the base class, with a defaultImpl for stored events");
            }
        });
    }

    /** Refuses only the application's own classes, because it may only read those of a library. */
    private void checkTenants(EventTenants tenants) {
        Map<String, FanoutEvent> own = EventClasses.annotations(factory, resources);
        own.forEach(tenants::register);
        declarer.registry()
                .namedMethods()
                .flatMap(method -> method.payloads().values().stream())
                .forEach(payload -> {
                    FanoutEvent event = EventMapping.annotationOf(payload);
                    if (event != null) {
                        tenants.register(payload.getName(), event);
                    }
                });
        own.forEach((name, event) -> tenants.disagreement(event)
                .filter(_ ->
                        declarer.plan().stream().allMatch(plan -> plan.isPublishable(EventMapping.entityType(event))))
                .filter(_ -> !isOnlyRead(name))
                .ifPresent(problem -> {
                    throw new StartRefusedException("@FanoutEvent on " + name + ": " + problem);
                }));
        var _ = tenants.context(); // a publication during the shutdown could not look up the bean
    }

    /** If the application creates such an event by reflection, its publication is refused instead of the start. */
    private boolean isOnlyRead(String eventClass) {
        return read.contains(eventClass) && !EventClasses.isConstructed(eventClass, factory, resources);
    }
}
