// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.ChildSpec;
import dev.fanout.Consumer;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.InstanceSpec;
import dev.fanout.ParkedEntities;
import dev.fanout.ParkedEntity;
import dev.fanout.Queue;
import dev.fanout.StoreUnavailableException;
import dev.fanout.UnknownChildException;
import dev.fanout.internal.bridge.DeadItemOperations;
import dev.fanout.internal.consumer.DeclaredTenants;
import dev.fanout.internal.consumer.ItemClaimer;
import dev.fanout.internal.consumer.ItemUpcaster;
import dev.fanout.internal.engine.DeliveryInterceptorDecorator;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.json.JsonbValidator;
import dev.fanout.internal.runtime.ArgumentChecks;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Blocks;
import dev.fanout.internal.store.Claims.DeadItem;
import dev.fanout.internal.store.Claims.DeadSelection;
import dev.fanout.internal.store.Claims.InstanceQueue;
import dev.fanout.internal.store.InstanceControls;
import dev.fanout.internal.store.InstanceControls.Selection;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Queues;
import dev.fanout.internal.store.Queues.Registration;
import dev.fanout.internal.topology.EngineConfig;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Implements {@link Queue} on an engine's store. */
public final class DefaultQueue implements Queue, DeadItemOperations {

    private static final SanitizingLogger LOG = SanitizingLogger.of(DefaultQueue.class);
    private static final int MAX_CLAIM = 10_000;

    private final String name;
    private final Engine<?> engine;
    private final ItemUpcaster itemUpcaster;
    private volatile boolean known;

    public DefaultQueue(String name, Engine<?> engine) {
        this.name = name;
        this.engine = engine;
        EngineConfig<?> config = engine.engineConfig();
        this.itemUpcaster =
                new ItemUpcaster(name, config.upcasters(), config.settings().retryBackoff(), config.warnings());
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public boolean register(InstanceSpec instance) {
        return register(List.of(Objects.requireNonNull(instance, "instance"))) > 0;
    }

    @Override
    public int register(List<InstanceSpec> instances) {
        Map<List<String>, Registration> last = new LinkedHashMap<>();
        for (InstanceSpec spec : ArgumentChecks.requireNonNullElements("instances", instances)) {
            last.put(List.of(spec.tenant(), spec.id()), registration(spec));
        }
        engine.services()
                .nodeCapabilities()
                .check(name, instances, engine.requireOpen().leases(), engine.isRunning());
        List<Registration> registrations = List.copyOf(last.values());
        OptionalInt added = queues().register(name, registrations);
        return (added.isPresent() ? added : queues().register(currentName(), registrations)).orElseThrow(this::unknown);
    }

    @Override
    public void declare(InstanceSpec instance) {
        declare(Objects.requireNonNull(instance, "instance"), DeclaredTenants.ONE);
    }

    @Override
    public void declareForAllTenants(InstanceSpec instance) {
        Objects.requireNonNull(instance, "instance");
        if (!engine.services().childRegistry().declaresQueue(name)) {
            throw new IllegalStateException(
                    "queue '" + name + "' is not declared in this process, so it would not see new"
                            + " tenants; declare the child with queue()");
        }
        declare(instance, DeclaredTenants.ALL);
    }

    void declare(InstanceSpec instance, DeclaredTenants tenants) {
        engine.checkNotClosed();
        Supplier<String> checkedName = () -> {
            engine.services()
                    .nodeCapabilities()
                    .check(name, List.of(instance), engine.requireOpen().leases(), engine.isRunning());
            return currentName();
        };
        if (!engine.services().declaredInstances().declare(name, checkedName, registration(instance), tenants)) {
            throw unknown();
        }
    }

    private Registration registration(InstanceSpec spec) {
        return new Registration(
                spec,
                spec.config() == null
                        ? null
                        : JsonbValidator.asPrinted(
                                spec.config().encode(engine.engineConfig().codec()), Integer.MAX_VALUE));
    }

    @Override
    public boolean remove(String tenant, String id) {
        InstanceSpec named = named(tenant, id);
        boolean removed = queues().remove(name, named.tenant(), named.id());
        if (!removed) {
            String current = currentName();
            removed = !current.equals(name) && queues().remove(current, named.tenant(), named.id());
        }
        if (removed) {
            engine.services().consumerManager().giveBackClaims();
        }
        return removed;
    }

    @Override
    public List<Instance> instances(String tenant, int limit) {
        List<Instance> found = queues().list(name, EntityRef.checkTenant(tenant), checkLimit(limit));
        String current = found.isEmpty() ? currentName() : name;
        return current.equals(name) ? found : queues().list(current, tenant, limit);
    }

    @Override
    public ParkedEntities parked(String tenant, String instance) {
        return new ParkedOf(named(tenant, instance));
    }

    private final class ParkedOf implements ParkedEntities {

        private final InstanceSpec instance;

        ParkedOf(InstanceSpec instance) {
            this.instance = instance;
        }

        @Override
        public List<ParkedEntity> list(int limit) {
            return checkKnown(
                    engine.requireOpen().blocks().parked(name, instance.tenant(), instance.id(), checkLimit(limit)));
        }

        @Override
        public long requeue() {
            return unpark(Optional.empty(), Action.REQUEUE);
        }

        @Override
        public boolean requeue(EntityRef entity) {
            return unpark(Optional.of(Objects.requireNonNull(entity, "entity")), Action.REQUEUE) > 0;
        }

        @Override
        public boolean discard(EntityRef entity) {
            return unpark(Optional.of(Objects.requireNonNull(entity, "entity")), Action.DISCARD) > 0;
        }

        @Override
        public long requeueUntil(Instant until) {
            return unparkUntil(Optional.empty(), Objects.requireNonNull(until, "until"), 0);
        }

        @Override
        public boolean discardReviewed(ParkedEntity reviewed) {
            return unparkUntil(Optional.of(reviewed.entity()), reviewed.lastTriedAt(), reviewed.waiting()) > 0;
        }

        private long unparkUntil(Optional<EntityRef> entity, Instant until, long discards) {
            Blocks blocks = engine.requireOpen().blocks();
            long entities = blocks.unparkUntil(name, instance.tenant(), instance.id(), entity, until, discards);
            if (entities == 0) {
                requireKnown();
            }
            return entities;
        }

        private long unpark(Optional<EntityRef> entity, Action wish) {
            long entities = engine.requireOpen().blocks().unpark(name, instance.tenant(), instance.id(), entity, wish);
            if (entities == 0) {
                requireKnown();
            }
            return entities;
        }
    }

    @Override
    public List<Item> claim(int most, Duration lease) {
        ItemClaimer itemClaimer = itemClaimer();
        List<Item> items = itemClaimer.claim(checkClaimSize(most), ConsumerSpec.checkLease(lease));
        checkKnown(items);
        return itemUpcaster.claimed(items, itemClaimer.settler());
    }

    @Override
    public List<Item> claim(String tenant, String instance, int most, Duration lease) {
        InstanceSpec named = named(tenant, instance);
        ItemClaimer itemClaimer = itemClaimer();
        List<Item> items =
                itemClaimer.claim(named.tenant(), named.id(), checkClaimSize(most), ConsumerSpec.checkLease(lease));
        checkKnown(items);
        return itemUpcaster.claimed(items, itemClaimer.settler());
    }

    private static int checkClaimSize(int most) {
        if (most < 1 || most > MAX_CLAIM) {
            throw new IllegalArgumentException("claim of " + most + " items; use 1 to " + MAX_CLAIM);
        }
        return most;
    }

    /** Verifies the queue's name after an empty result, until the name has been confirmed once. */
    private <E> List<E> checkKnown(List<E> found) {
        if (!known && found.isEmpty()) {
            requireKnown();
        }
        known = true;
        return found;
    }

    @Override
    public Settled acknowledge(List<Item> items) {
        return itemClaimer().settler().acknowledge(ArgumentChecks.requireNonNullElements("items", items));
    }

    @Override
    public Settled release(List<Item> items, Duration delay) {
        if (Objects.requireNonNull(delay, "delay").isNegative() || delay.compareTo(ChildSpec.LONGEST_DELAY) > 0) {
            throw new IllegalArgumentException(
                    "release for " + delay + "; use zero or more, at most " + ChildSpec.LONGEST_DELAY);
        }
        return itemClaimer().settler().release(ArgumentChecks.requireNonNullElements("items", items), delay);
    }

    @Override
    public Settled fail(List<Item> items, String cause) {
        return itemClaimer()
                .settler()
                .fail(ArgumentChecks.requireNonNullElements("items", items), Objects.requireNonNull(cause, "cause"));
    }

    @Override
    public Settled extend(List<Item> items, Duration lease) {
        return itemClaimer()
                .settler()
                .extend(ArgumentChecks.requireNonNullElements("items", items), ConsumerSpec.checkLease(lease));
    }

    @Override
    public Consumer consume(ConsumerSpec spec) {
        Objects.requireNonNull(spec, "spec");
        String current = name;
        try {
            itemClaimer();
            current = currentName();
        } catch (StoreUnavailableException down) {
            // Like the engine, the consumer waits without blocking the application. The name is not verified later.
            LOG.info("queue={} the database can't be reached; the consumer begins when it can", name);
        }
        ConsumerSpec intercepted = DeliveryInterceptorDecorator.inContext(
                engine.engineConfig().deliveryContext(current),
                DeliveryInterceptorDecorator.consumer(engine.engineConfig().fanoutInterceptorChain(), current, spec));
        ConsumerSpec routed = engine.services().declaredInstances().consumer(name, this::currentName, intercepted);
        return engine.services().consumerManager().consume(current, itemUpcaster.consumer(routed));
    }

    @Override
    public long requeueUntil(String tenant, String instance, Instant until) {
        InstanceSpec named = named(tenant, instance);
        return requeueDead(named.tenant(), named.id(), until);
    }

    private long requeueDead(@Nullable String tenant, @Nullable String instance, Instant until) {
        // With a time in the future, items that die again would be requeued without end.
        Instant now = engine.requireOpen().parked().now();
        Instant bound = Objects.requireNonNull(until, "until").isAfter(now) ? now : until;
        long requeued = 0;
        Review page;
        do {
            page = review(new DeadSelection(tenant, instance, null, 0, bound));
            requeued += requeueReviewed(page);
        } while (page.truncated());
        return requeued;
    }

    @Override
    public List<Dead> dead(String tenant, String instance, int limit) {
        InstanceSpec named = named(tenant, instance);
        List<Dead> dead = itemClaimer().deadItems().list(named.tenant(), named.id(), checkLimit(limit));
        checkKnown(dead);
        return dead.stream().map(itemUpcaster::dead).toList();
    }

    @Override
    public long requeue(String tenant, String instance) {
        InstanceSpec named = named(tenant, instance);
        long back = itemClaimer().deadItems().requeue(named.tenant(), named.id());
        checkKnown(back == 0 ? List.of() : List.of(back));
        return back;
    }

    @Override
    public long discard(List<Dead> items) {
        return itemClaimer().deadItems().discard(own(items));
    }

    @Override
    public long requeue(List<Dead> items) {
        return itemClaimer().deadItems().requeue(own(items));
    }

    private List<DeadItem> own(List<Dead> items) {
        return itemClaimer().deadItems().own(ArgumentChecks.requireNonNullElements("items", items));
    }

    @Override
    public Review review(DeadSelection selection) {
        String tenant = selection.tenant();
        if (tenant != null) {
            named(tenant, Objects.requireNonNullElse(selection.instance(), "any"));
        }
        List<DeadItem> items = engine.requireOpen().claims().selectDead(name, selection, MAX_ITEMS + 1);
        checkKnown(items);
        return new Review(items, false).first(MAX_ITEMS);
    }

    @Override
    public List<Dead> load(Review review) {
        return itemClaimer().deadItems().load(review.items()).stream()
                .map(itemUpcaster::dead)
                .toList();
    }

    @Override
    public long requeueReviewed(Review review) {
        return itemClaimer().deadItems().requeue(review.items());
    }

    @Override
    public long discardReviewed(Review review) {
        return itemClaimer().deadItems().discard(review.items());
    }

    @Override
    public Optional<Depth> depth(String tenant, String instance) {
        InstanceSpec named = named(tenant, instance);
        List<Depth> depths = engine.requireOpen().claims().depths(name, named.tenant(), Optional.of(named.id()), 1);
        checkKnown(depths);
        return depths.stream().findFirst();
    }

    @Override
    public List<String> tenants(String after, int limit) {
        String start = Objects.requireNonNull(after, "after").isEmpty() ? after : EntityRef.checkTenant(after);
        return checkKnown(engine.requireOpen().claims().tenants(name, start, checkLimit(limit)));
    }

    @Override
    public List<Depth> depths(String tenant, int limit) {
        return checkKnown(engine.requireOpen()
                .claims()
                .depths(name, EntityRef.checkTenant(tenant), Optional.empty(), checkLimit(limit)));
    }

    @Override
    public boolean pause(String tenant, String instance) {
        return control(tenant, instance, instanceQueue -> controls().pause(instanceQueue.no(), true))
                .orElse(false);
    }

    @Override
    public boolean resume(String tenant, String instance) {
        return control(tenant, instance, instanceQueue -> controls().pause(instanceQueue.no(), false))
                .orElse(false);
    }

    @Override
    public long retryNow(String tenant, String instance) {
        return control(tenant, instance, instanceQueue -> controls().retryNow(instanceQueue.no()))
                .orElse(0L);
    }

    private <R> Optional<R> control(String tenant, String instance, Function<InstanceQueue, R> change) {
        InstanceSpec named = named(tenant, instance);
        Optional<InstanceQueue> instanceQueue =
                engine.requireOpen().claims().instanceQueue(name, named.tenant(), named.id());
        checkKnown(instanceQueue.stream().toList());
        Optional<R> result = instanceQueue.map(change);
        instanceQueue.ifPresent(itemClaimer()::changed);
        return result;
    }

    @Override
    public Optional<InstanceStatus> status(String tenant, String instance) {
        InstanceSpec named = named(tenant, instance);
        Optional<InstanceStatus> status = controls().status(name, named.tenant(), named.id());
        checkKnown(status.stream().toList());
        return status;
    }

    @Override
    public List<InstanceStatus> failing(int limit) {
        return statuses(Selection.FAILING, limit);
    }

    @Override
    public List<InstanceStatus> paused(int limit) {
        return statuses(Selection.PAUSED, limit);
    }

    @Override
    public List<Dead> allDead(int limit) {
        return statuses(Selection.WITH_DEAD_ITEMS, limit).stream()
                .flatMap(one -> dead(one.tenant(), one.instance(), limit).stream())
                .limit(limit)
                .toList();
    }

    @Override
    public long requeueAll() {
        return statuses(Selection.WITH_DEAD_ITEMS, Integer.MAX_VALUE).stream()
                .mapToLong(one -> requeue(one.tenant(), one.instance()))
                .sum();
    }

    @Override
    public long requeueAllUntil(Instant until) {
        return requeueDead(null, null, until);
    }

    private List<InstanceStatus> statuses(Selection selection, int limit) {
        return checkKnown(controls().statuses(name, selection, checkLimit(limit)));
    }

    private InstanceControls controls() {
        return engine.requireOpen().instanceControls();
    }

    /** Validates a tenant and an instance id. */
    private static InstanceSpec named(String tenant, String instance) {
        return InstanceSpec.of(EntityRef.checkTenant(tenant), Objects.requireNonNull(instance, "instance"));
    }

    private static int checkLimit(int limit) {
        if (limit < 1) {
            throw new IllegalArgumentException("limit " + limit + "; use 1 or more");
        }
        return limit;
    }

    private ItemClaimer itemClaimer() {
        engine.requireOpen();
        return engine.services().consumerManager().itemClaimer(name);
    }

    private Queues queues() {
        return engine.requireOpen().queues();
    }

    /** Throws if no such queue exists. An empty result may mean a wrong name. */
    private void requireKnown() {
        String current = currentName();
        if (!current.equals(name)) {
            throw new UnknownChildException(name, names(), "any more: it was renamed to '" + current + "'");
        }
    }

    /** Follows a rename, so that a process of the previous release still starts. Throws if no such queue exists. */
    private String currentName() {
        return engine.requireOpen().attachments().all().stream()
                .map(Attachments.Stored::attachment)
                .filter(Layout.Attachment::isQueue)
                .filter(child ->
                        child.child().equals(name) || child.formerNames().contains(name))
                .findFirst()
                .orElseThrow(this::unknown)
                .child();
    }

    private UnknownChildException unknown() {
        return new UnknownChildException(
                name, names(), "that is an attached queue: check the name, and that it is declared with queue()");
    }

    private List<String> names() {
        return engine.requireOpen().attachments().all().stream()
                .filter(child -> child.attachment().isQueue() && child.state() != Attachments.State.DETACHED)
                .map(child -> child.attachment().child())
                .toList();
    }
}
