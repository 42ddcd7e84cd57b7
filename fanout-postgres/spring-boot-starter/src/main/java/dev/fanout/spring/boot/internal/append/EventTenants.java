// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import dev.fanout.DeliveryContext;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.call.ContextTenant;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.internal.FanoutProperties;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.util.function.SingletonSupplier;

/** Decides what a {@link FanoutEvent} without {@code tenant} means in one application. Thread-safe. */
public final class EventTenants {

    /** The application's beans, which the expressions of an event may call. */
    final SingletonSupplier<BeanFactory> beans;

    private final SingletonSupplier<Optional<DeliveryContext>> context;

    private final SingletonSupplier<List<String>> splitTypes;

    /** For each entity type, the name of a class with an id that names its tenant. */
    private final Map<String, String> classesWithTenant = new ConcurrentHashMap<>();

    /** Creates an instance without a context. */
    public EventTenants() {
        this(StaticListableBeanFactory::new);
    }

    /** Creates an instance that looks up the context at its first use. */
    public EventTenants(Supplier<? extends BeanFactory> beans) {
        this.beans = SingletonSupplier.of(beans::get);
        context = SingletonSupplier.of(() -> find(this.beans.obtain()));
        splitTypes = SingletonSupplier.of(() -> this.beans.obtain().getBeanProvider(FanoutProperties.class).stream()
                .flatMap(properties -> properties.splitEntityTypes().stream())
                .toList());
    }

    /** A customizer or the application's own engine may have a context that is not a bean. */
    private static Optional<DeliveryContext> find(BeanFactory beans) {
        return Optional.ofNullable(beans.getBeanProvider(DeliveryContext.class).getIfUnique())
                .or(() -> {
                    Fanout<?> fanout = beans.getBeanProvider(Fanout.class).getIfUnique();
                    return fanout == null
                            ? Optional.empty()
                            : EngineAccess.find(fanout).flatMap(EngineAccess.Internals::deliveryContext);
                })
                .filter(ContextTenant::isImplemented);
    }

    /** Returns the application's context if it implements {@link DeliveryContext#currentTenant}. */
    public Optional<DeliveryContext> context() {
        var _ = splitTypes.obtain(); // a publication during the shutdown could not look up the bean
        return context.obtain();
    }

    /** Returns whether an entity of the context's tenant needs the check that the default tenant has none with its type and id. */
    boolean maySplit(EntityRef entity) {
        return !entity.tenant().equals(EntityRef.DEFAULT_TENANT)
                && !splitTypes.obtain().contains(entity.type());
    }

    /** Returns whether a class says that it belongs to the default tenant. */
    public static boolean isShared(FanoutEvent event) {
        return event.tenant().strip().matches("'default'|\"default\"");
    }

    /** Records a class for {@link #disagreement}. The literal {@code 'default'} agrees with every class. */
    public void register(String className, FanoutEvent event) {
        if (!event.id().isEmpty() && !event.tenant().isBlank() && !isShared(event)) {
            classesWithTenant.putIfAbsent(EventMapping.entityType(event), className);
        }
    }

    /** Returns the refusal of a class that would use the default tenant, although another of its entity type names one. */
    public Optional<String> disagreement(FanoutEvent event) {
        String entity = EventMapping.entityType(event);
        return Optional.ofNullable(classesWithTenant.get(entity))
                .filter(_ -> !event.id().isEmpty()
                        && event.tenant().isEmpty()
                        && context().isEmpty())
                .map(other -> "it has no tenant, but " + other + " of the same entity type '" + entity
                        + "' has one, so its events would lose their order and survive eraseTenant. Set tenant;"
                        + " use tenant = \"'default'\" for shared data, or if this service only reads the class");
    }
}
