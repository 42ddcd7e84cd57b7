// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.projection;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Generations;
import dev.fanout.Inspectable;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Status;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.call.HandlerEntry;
import dev.fanout.internal.handler.BatchMethod;
import dev.fanout.internal.handler.SeparateCommits;
import dev.fanout.internal.handler.TypeRouting;
import dev.fanout.internal.ownership.ManagedStore;
import dev.fanout.internal.store.ProjectionAdapter;
import dev.fanout.internal.store.Totals;
import dev.fanout.postgres.rollup.Rollup;
import dev.fanout.spring.boot.internal.handlers.bean.BeanErasures;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import dev.fanout.spring.boot.internal.handlers.bean.EventRoutes;
import dev.fanout.spring.boot.internal.handlers.bean.InvocableMethod.Role;
import dev.fanout.spring.boot.internal.handlers.bean.ManagerCheck;
import dev.fanout.spring.boot.internal.transaction.SpringDeliveryInterceptor;
import java.lang.reflect.Modifier;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The projection that the engine holds in place of a bean. It obtains the bean on first use, after the engine has been built. It
 * implements both projection interfaces; the child's declaration selects the one that the engine calls.
 */
public sealed class BeanProjection
        implements Projection,
                TransactionalProjection<Connection>,
                ProjectionAdapter,
                BatchMethod.Forwarding,
                ManagedStore.Forwarding,
                SeparateCommits,
                TypeRouting {

    private final Declared declared;
    private final Class<?> type;
    private final Supplier<Object> instance;
    private volatile @Nullable ProjectionTarget target;

    /** What the bean definition declares. */
    record Declared(DeclaredBean bean, Role role, EventRoutes methods, BeanErasures erasures, ManagerCheck managers) {}

    private BeanProjection(Declared declared, Class<?> type, Supplier<Object> instance) {
        this.declared = declared;
        this.type = type;
        this.instance = instance;
    }

    static BeanProjection of(Declared declared) {
        return of(declared, declared.bean().type(), declared.bean()::instance);
    }

    private static BeanProjection of(Declared declared, Class<?> type, Supplier<Object> instance) {
        // The class behind a @Bean method's interface or abstract return type is not known yet.
        boolean mayBatch = ProjectionTarget.overridesBatch(type, declared.role())
                || (Modifier.isAbstract(type.getModifiers()) && EventRoutes.interfaceOf(type, declared.role()) != null);
        return mayBatch ? new Batching(declared, type, instance) : new BeanProjection(declared, type, instance);
    }

    public final EventRoutes methods() {
        return declared.methods();
    }

    public final BeanErasures erasures() {
        return declared.erasures();
    }

    final ManagerCheck managers() {
        return declared.managers();
    }

    /** A projection that takes batches commits each batch in the other database as a whole, and keeps its batches. */
    @Override
    public final boolean commitsSeparately() {
        return managers().usesAnotherManager() && !ProjectionTarget.overridesBatch(type, declared.role());
    }

    @Override
    public final boolean routesByType() {
        return EventRoutes.interfaceOf(type, declared.role()) == null;
    }

    @Override
    public final boolean hidesEvent(String eventType) {
        return methods().hidesEvent(eventType);
    }

    @Override
    public final boolean skips(Event erasure) {
        return methods().needsPayload(erasure);
    }

    /** Obtains and checks the bean. Takes no lock, because creating a bean takes the container's. */
    final ProjectionTarget target() {
        ProjectionTarget known = target;
        if (known == null) {
            known = HandlerEntry.before(() -> ProjectionTarget.of(declared, instance.get()));
            target = known;
        }
        return known;
    }

    @Override
    public final Outcome apply(Event event) throws Exception {
        return target().apply(event, null);
    }

    @Override
    public final Outcome apply(Event event, Connection tx) throws Exception {
        return SpringDeliveryInterceptor.flushAfter(event, target().apply(event, tx));
    }

    @Override
    public final void reset() throws Exception {
        target().reset(null);
    }

    @Override
    public final void reset(Connection tx) throws Exception {
        target().reset(tx);
    }

    @Override
    public final Optional<String> storeId() throws Exception {
        return target().instance() instanceof Projection projection ? projection.storeId() : Optional.empty();
    }

    @Override
    public final List<Status.Problem> storeProblems() {
        return target().instance() instanceof Projection projection ? projection.storeProblems() : List.of();
    }

    @Override
    public final Object delegate() {
        return target().instance();
    }

    @Override
    public final boolean takesBatches() {
        return this instanceof Batching && target().appliesBatches();
    }

    @Override
    public final boolean canReset() {
        return target().canReset();
    }

    @Override
    public final Optional<Supplier<Totals>> totals() {
        return type == Rollup.class ? Optional.of(() -> Totals.of(delegate()).orElseThrow()) : Optional.empty();
    }

    @Override
    public final boolean isCreated() {
        return target != null;
    }

    /** Does not create the bean: the engine can ask while the container is creating the bean's dependencies. */
    @Override
    public final @Nullable Generations<?> generations() {
        ProjectionTarget known = target;
        Class<?> actual = known == null ? type : known.instance().getClass();
        if (Inspectable.class.isAssignableFrom(actual)) {
            return new InspectableGenerations();
        }
        return Generations.class.isAssignableFrom(actual) ? new BeanGenerations() : null;
    }

    /**
     * Forwards batches to a bean that overrides the batch method. For any other bean the loop must run here: the bean's inherited
     * loop would call {@code apply(event)} on the bean itself and bypass its proxy.
     */
    private static final class Batching extends BeanProjection {

        Batching(Declared declared, Class<?> type, Supplier<Object> instance) {
            super(declared, type, instance);
        }

        @Override
        public List<Outcome> apply(List<Event> slab) throws Exception {
            return target().appliesBatches() ? target().apply(slab, null) : super.apply(slab);
        }

        @Override
        public List<Outcome> apply(List<Event> slab, Connection tx) throws Exception {
            return target().appliesBatches() ? target().apply(slab, tx) : super.apply(slab, tx);
        }
    }

    /** Adapts each generation like the bean, so a generation can also have annotated methods. */
    private class BeanGenerations implements Generations<BeanProjection> {

        private Generations<?> store() {
            return (Generations<?>) target().instance();
        }

        @Override
        public BeanProjection open(int generation) throws Exception {
            Object opened = Objects.requireNonNull(store().open(generation), "open(..) returned null");
            BeanProjection projection = of(declared, DeclaredBean.targetClass(opened), () -> opened);
            projection.target();
            return projection;
        }

        @Override
        public void activate(int generation) throws Exception {
            store().activate(generation);
        }

        @Override
        public void drop(int generation) throws Exception {
            store().drop(generation);
        }

        @Override
        public boolean isSingleGeneration() {
            return store().isSingleGeneration();
        }

        @Override
        public Optional<String> rebuildRefusal() throws Exception {
            return store().rebuildRefusal();
        }
    }

    private final class InspectableGenerations extends BeanGenerations implements Inspectable<BeanProjection> {

        @Override
        public Optional<?> read(int generation, EntityRef entity) throws Exception {
            return ((Inspectable<?>) target().instance()).read(generation, entity);
        }

        @Override
        public Duration drillEvery() {
            return ((Inspectable<?>) target().instance()).drillEvery();
        }
    }
}
