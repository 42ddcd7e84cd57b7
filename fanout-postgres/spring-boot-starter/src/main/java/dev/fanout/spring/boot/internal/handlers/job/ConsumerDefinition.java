// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.job;

import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.internal.handler.DeferredItemException;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.internal.append.JobTransaction;
import dev.fanout.spring.boot.internal.handlers.bean.BeanErasures;
import dev.fanout.spring.boot.internal.handlers.bean.ChildAttributes;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredReader;
import dev.fanout.spring.boot.internal.handlers.bean.EventClasses;
import dev.fanout.spring.boot.internal.handlers.bean.EventRoutes;
import dev.fanout.spring.boot.internal.handlers.bean.FanoutHandlerMethod;
import dev.fanout.spring.boot.internal.handlers.bean.InvocableMethod.Role;
import dev.fanout.spring.boot.internal.handlers.bean.MethodTransaction;
import dev.fanout.spring.boot.internal.handlers.bean.ProxyEntry;
import dev.fanout.spring.boot.internal.handlers.handler.HandlerDefinition;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.ResourceLoader;

/**
 * Translates a {@link FanoutConsumer} annotation into a queue, an instance and a consumer.
 *
 * @param jobs the annotated methods, or none if the annotation applies to the bean
 * @param queue the queue; it has no stream if that is inferred, or if the queue is declared elsewhere
 * @param instance the instance to register, or null to consume all instances
 * @param tenants the tenants that get the instance
 */
public record ConsumerDefinition(
        DeclaredBean bean,
        FanoutConsumer annotation,
        List<FanoutHandlerMethod> jobs,
        EventRoutes methods,
        ChildSpec<Connection> queue,
        @Nullable InstanceSpec instance,
        Tenants tenants,
        int concurrency,
        Duration lease) {

    private static final int JOB_CONCURRENCY = 8;

    /** The highest limit that an instance can have, so that only each replica's concurrency limits the jobs. */
    private static final int JOB_IN_FLIGHT = 10_000;

    /** An item of another release's method waits for a replica of that release, for about as long as a rolling deploy takes. */
    private static final int MAX_DEFERRALS = 100;

    /** The tenants that a consumer serves. */
    public enum Tenants {
        /** The default tenant. The annotation names none, and the bean shares its queue or does not declare it. */
        UNSPECIFIED,
        /** The tenant that the annotation names. */
        ONE,
        /** Every tenant, because the annotation names none. Other instances of the queue keep their consumers. */
        IMPLIED,
        /** Every tenant and every instance, as the annotation demands. */
        ALL
    }

    public static ConsumerDefinition of(DeclaredBean bean, FanoutConsumer annotation, List<FanoutHandlerMethod> jobs) {
        boolean hasValue = !annotation.value().isEmpty();
        if (hasValue != annotation.queue().isEmpty()) {
            throw bean.refused(
                    "@FanoutConsumer needs either value or queue",
                    "name the queue as in @FanoutConsumer(\"exports\"), without the attribute queue");
        }
        EventRoutes methods = jobs.isEmpty() ? methods(bean, bean.type()) : HandlerDefinition.routesOf(jobs);
        int concurrency = bean.attribute(
                "concurrency",
                annotation.concurrency(),
                text -> ConsumerSpec.of(item -> Outcome.applied())
                        .concurrency(text.isEmpty() ? (hasValue ? JOB_CONCURRENCY : 1) : DeclaredBean.number(text))
                        .concurrency());
        Duration lease = bean.attribute(
                "lease",
                annotation.lease(),
                text -> ConsumerSpec.checkLease(DeclaredBean.duration(bean.toString(), "lease", text)));
        Tenants tenants = switch (bean.text("tenant", annotation.tenant())) {
            case "" -> Tenants.UNSPECIFIED;
            case FanoutConsumer.ALL_TENANTS -> Tenants.ALL;
            default -> Tenants.ONE;
        };
        ChildSpec<Connection> queue = queue(bean, annotation);
        InstanceSpec instance = instance(bean, annotation, methods, hasValue ? JOB_IN_FLIGHT : concurrency);
        if (hasValue && instance == null && !methods.filter("").isAnyType()) {
            // The application's filters may pass events that no method takes.
            queue = queue.filter(methods.filter(""));
        }
        return new ConsumerDefinition(bean, annotation, jobs, methods, queue, instance, tenants, concurrency, lease);
    }

    public boolean declaresQueue() {
        return queue.stream() != null || !annotation.value().isEmpty();
    }

    /** Describes a queue that names no stream. That stream also gets the event classes of the queue's other consumers. */
    public DeclaredReader reader(List<ConsumerDefinition> all, ResourceLoader resources) {
        List<DeclaredBean> beans = new ArrayList<>();
        SortedSet<String> entities = new TreeSet<>();
        SortedSet<String> required = new TreeSet<>();
        for (ConsumerDefinition one : all) {
            Filter filter = one.instance == null ? one.queue.filter() : one.instance.filter();
            boolean takesWhatComes = !one.declaresQueue() && (filter == null || filter.isAnyType());
            if (one.queue.name().equals(queue.name()) && !takesWhatComes) {
                one.jobs.forEach(job -> beans.add(job.bean()));
                one.jobs.forEach(job -> entities.addAll(job.entities()));
                one.jobs.forEach(job -> required.addAll(job.requiredEntities()));
                if (one.jobs.isEmpty()) {
                    beans.add(one.bean);
                    required.addAll(EventClasses.entitiesOf(one.bean, filter, one.methods.payloadClasses(), resources));
                }
            }
        }
        entities.addAll(required);
        return DeclaredReader.of(beans, queue, "", entities, required, false);
    }

    public Stream<MethodTransaction> transactions() {
        return jobs.isEmpty()
                ? methods.handlers().stream().flatMap(one -> MethodTransaction.of(bean, one.method()).stream())
                : jobs.stream().flatMap(FanoutHandlerMethod::transactions);
    }

    /** Completes the definition once all consumers of the application are known. */
    public ConsumerDefinition among(List<ConsumerDefinition> all) {
        long beans = all.stream()
                .filter(one -> one.queue.name().equals(queue.name()))
                .count();
        boolean implied = tenants == Tenants.UNSPECIFIED && instance != null && declaresQueue() && beans == 1;
        // Only the queue's cursor finds the tenants of earlier events.
        boolean readsLog = (implied || tenants == Tenants.ALL) && startsAtBeginning();
        return new ConsumerDefinition(
                bean,
                annotation,
                jobs,
                methods,
                readsLog ? queue.fromBeginning() : queue,
                instance,
                implied ? Tenants.IMPLIED : tenants,
                concurrency,
                lease);
    }

    public boolean servesAllTenants() {
        return tenants == Tenants.IMPLIED || tenants == Tenants.ALL;
    }

    public boolean startsAtBeginning() {
        return instance != null && instance.start() instanceof InstanceSpec.Start.Beginning;
    }

    private static EventRoutes methods(DeclaredBean bean, Class<?> type) {
        Class<?> implemented = ConsumerSpec.Handler.class.isAssignableFrom(type) ? ConsumerSpec.Handler.class : null;
        return EventRoutes.of(bean, type, Role.CONSUMER, implemented);
    }

    private static ChildSpec<Connection> queue(DeclaredBean bean, FanoutConsumer annotation) {
        String set = annotation.value().isEmpty() ? "queue" : "value";
        var named = ChildAttributes.named(bean, bean.toString(), set, annotation.value() + annotation.queue());
        ChildSpec<Connection> queue = named.renamedFrom(annotation.renamedFrom())
                .optional("stream", annotation.stream(), ChildSpec::of)
                .delay(annotation.delay())
                .maxAttempts(annotation.maxAttempts())
                .flag(annotation.dropBehind(), ChildSpec::dropBehind)
                .retrySchedule(annotation.retrySchedule())
                .retryOn(annotation.retryOn())
                .noRetryOn(annotation.noRetryOn())
                .flag(annotation.backOffByInstance(), ChildSpec::backOffByInstance)
                .child();
        if (queue.stream() != null || !annotation.value().isEmpty()) {
            return queue.queue();
        }
        String attribute = differentQueueAttribute(queue, named.child());
        if (attribute != null) {
            throw bean.refused(
                    attribute + " belongs to the queue's declaration",
                    "set stream to declare the queue, or move " + attribute + " there");
        }
        if (!queue.delay().isZero()) {
            throw bean.refused(
                    "delay belongs to the queue's declaration", "set stream to declare the queue, or remove delay");
        }
        return queue.queue();
    }

    private static @Nullable InstanceSpec instance(
            DeclaredBean bean, FanoutConsumer annotation, EventRoutes methods, int inFlight) {
        if (bean.text("instance", annotation.instance()).equals(FanoutConsumer.ALL_INSTANCES)) {
            if (annotation.fromBeginning()
                    || !(annotation.tenant() + annotation.filter() + annotation.inFlight()).isEmpty()) {
                throw bean.refused(
                        "with ALL_INSTANCES the application registers the instances",
                        "move tenant, filter, inFlight and fromBeginning to their InstanceSpec");
            }
            return null;
        }
        String tenant = bean.attribute(
                "tenant",
                annotation.tenant(),
                text -> text.isEmpty() || text.equals(FanoutConsumer.ALL_TENANTS)
                        ? EntityRef.DEFAULT_TENANT
                        : EntityRef.checkTenant(text));
        Filter filter = bean.attribute("filter", annotation.filter(), methods::filter);
        InstanceSpec named = bean.attribute("instance", annotation.instance(), id -> InstanceSpec.of(tenant, id));
        InstanceSpec instance = bean.attribute(
                        "inFlight",
                        annotation.inFlight(),
                        text -> named.inFlight(text.isEmpty() ? inFlight : DeclaredBean.number(text)))
                .filter(filter);
        return annotation.fromBeginning() ? instance.fromBeginning() : instance;
    }

    /** Refuses a second consumer of the same queue that would take this one's items, or that declares the queue differently. */
    public void checkCompatible(ConsumerDefinition other) {
        if (!queue.name().equals(other.queue.name())) {
            return;
        }
        if (tenants == Tenants.ALL || other.tenants == Tenants.ALL) {
            throw bean.refused(
                    other.bean + " also consumes queue '" + queue.name()
                            + "', but a consumer of ALL_TENANTS takes all its items",
                    "give each bean its own queue");
        }
        if (instance == null
                || other.instance == null
                || (instance.tenant().equals(other.instance.tenant())
                        && instance.id().equals(other.instance.id()))) {
            throw bean.refused(
                    other.bean + " consumes the same items of queue '" + queue.name()
                            + "', and each item goes to only one of them",
                    "give each bean its own instance or queue");
        }
        if (!declaresQueue() || !other.declaresQueue()) {
            return;
        }
        if (!Objects.equals(queue.stream(), other.queue.stream())
                || !queue.delay().equals(other.queue.delay())) {
            throw bean.refused(
                    other.bean + " declares queue '" + queue.name() + "' with another stream or delay",
                    "use the same values, or another queue");
        }
        String attribute = differentQueueAttribute(queue, other.queue);
        if (attribute != null) {
            throw bean.refused(
                    other.bean + " declares queue '" + queue.name() + "' with another " + attribute,
                    "set the same value on both");
        }
    }

    private static @Nullable String differentQueueAttribute(ChildSpec<?> one, ChildSpec<?> other) {
        if (!one.retryIntervals().equals(other.retryIntervals())
                || one.inheritsRetrySchedule() != other.inheritsRetrySchedule()) {
            return "retrySchedule";
        }
        if (!Objects.equals(one.renamedFrom(), other.renamedFrom())) {
            return "renamedFrom";
        }
        if (one.dropsBehind() != other.dropsBehind()) {
            return "dropBehind";
        }
        if (one.maxAttempts() != other.maxAttempts()) {
            return "maxAttempts";
        }
        if (one.backsOffByInstance() != other.backsOffByInstance()) {
            return "backOffByInstance";
        }
        if (!Set.copyOf(one.retryOnTypes()).equals(Set.copyOf(other.retryOnTypes()))) {
            return "retryOn";
        }
        return Set.copyOf(one.noRetryOnTypes()).equals(Set.copyOf(other.noRetryOnTypes())) ? null : "noRetryOn";
    }

    /** Creates the reporter for {@link #consumer}. Beans that share a queue differ in their instance or tenant. */
    public BeanErasures erasures() {
        boolean isDefault = instance != null
                && instance.id().equals("default")
                && instance.tenant().equals(EntityRef.DEFAULT_TENANT);
        String suffix = instance == null || isDefault ? "" : "/" + instance.tenant() + "/" + instance.id();
        return new BeanErasures(bean, methods, queue.name() + suffix, false, false);
    }

    /** Obtains and checks the beans. */
    private ConsumerSpec.Handler handler(Fanout<?> fanout, BeanErasures erasures) {
        if (!jobs.isEmpty()) {
            jobs.forEach(job -> job.checkDecodable(fanout.codec()));
            return reporting(JobMethods.handler(jobs), fanout, erasures);
        }
        Object target = bean.instance();
        EventRoutes invocable = methods(bean, DeclaredBean.targetClass(target)).invocableOn(bean, target, methods);
        return target instanceof ConsumerSpec.Handler own
                ? item -> ProxyEntry.call(own, () -> own.handle(item))
                : reporting(item -> invocable.handle(target, item.event(), item), fanout, erasures);
    }

    /** Reports the items that no method takes. */
    private ConsumerSpec.Handler reporting(ConsumerSpec.Handler handler, Fanout<?> fanout, BeanErasures erasures) {
        SkippedItems skipped = new SkippedItems(fanout, bean, queue.name());
        return item -> {
            Event event = item.event();
            erasures.check(event);
            if (instance == null && !event.erased() && !methods.handles(event.type())) {
                if (queue.filter() != null) { // only another release can have enqueued it
                    return item.attempt() < MAX_DEFERRALS
                            ? Outcome.failed(new DeferredItemException(Duration.ofSeconds(3)))
                            : Outcome.park("no running release has a method for the type " + event.type());
                }
                skipped.report(event);
            }
            return handler.handle(item);
        };
    }

    public ConsumerSpec withOptions(ConsumerSpec.Handler handler) {
        ConsumerSpec spec = ConsumerSpec.of(handler).concurrency(concurrency).lease(lease);
        return bean.attribute(
                "timeout",
                annotation.timeout(),
                text -> text.isEmpty() ? spec : spec.timeout(DeclaredBean.duration(bean.toString(), "timeout", text)));
    }

    public ConsumerSpec consumer(Fanout<?> fanout, BeanErasures erasures) {
        ConsumerSpec.Handler handler = handler(fanout, erasures);
        JobTransaction transaction = new JobTransaction(bean.factory());
        ConsumerSpec consumer = withOptions(item -> transaction.run(() -> handler.handle(item)));
        if (instance == null || tenants == Tenants.ALL) {
            return consumer;
        }
        return tenants == Tenants.IMPLIED
                ? consumer.instanceOfAllTenants(instance.id())
                : consumer.instance(instance.tenant(), instance.id());
    }
}
