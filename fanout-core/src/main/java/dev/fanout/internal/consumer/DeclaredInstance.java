// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Settings;
import dev.fanout.Status.Problem;
import dev.fanout.internal.handler.DeferredItemException;
import dev.fanout.internal.log.WithdrawnEvents;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.Holding;
import dev.fanout.internal.store.FilterHistories;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.store.Queues.Registration;
import dev.fanout.internal.store.Queues.Subscription;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.Announcements;
import dev.fanout.internal.topology.Filters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An instance that this process {@linkplain Queue#declare declares}. Its stored filter is kept at the union of what the live nodes
 * declare: it widens at once, and narrows when it has been too wide for one lease. Each node advertises its own filter as a
 * capability. Thread-safe.
 *
 * <p>The stored filter also keeps covering the {@linkplain FilterHistories awaited} ones, which a rollback leaves behind. Their items
 * are enqueued and made dead, so that they block nothing, and a node with any other filter requeues them.
 *
 * <p>For all tenants, the declared tenant's instance is the template. The others are copied from it before their events are enqueued.
 * The store marks the template and the copies, which tells them from an instance that a tenant has of its own.
 */
final class DeclaredInstance {

    private static final SanitizingLogger LOG = SanitizingLogger.of(DeclaredInstance.class);
    private static final int PAGE = 10_000;
    private static final int MAX_REPORTED_TYPES = 20;
    private static final Duration PROBLEM_VALIDITY = Duration.ofDays(1);

    private static final Duration REPORT_INTERVAL = Duration.ofMinutes(1);

    private static final Duration LONGEST_SWEEP_INTERVAL = Duration.ofMinutes(10);

    /** The outcome of an item that waits for another release. It is not given up. */
    static final Outcome AWAITED = Outcome.park("only a release that is not running accepts this event");

    private final String queue;
    private final String capability;
    private final FilterHistories histories;
    private final Registration registration;
    private final InstanceSpec spec;
    private final boolean allTenants;
    private final boolean takesOver;
    private final Storage<?> store;
    private final Settings settings;
    private final Supplier<List<Node>> nodes;

    /** The stored instances by tenant, as of {@link #knownChange}. */
    private final Map<String, Stored> stored = new ConcurrentHashMap<>();
    /** The stored filters that other processes have written since this one declared the instance. */
    private final Set<Filter> writtenLater = new HashSet<>();
    /** When each kind of problem was last reported. */
    private final Map<ProblemKind, Long> reportedAt = new HashMap<>();
    /** The types of the items that this process has made dead, because no release handles them. */
    private final Set<String> unhandledTypes = new TreeSet<>();

    /** The change number at which each tenant's copy was found to equal the template. */
    private final Map<String, Long> current = new HashMap<>();

    /** The stored options of the declared tenant's instance, which may be those of another release. */
    private InstanceSpec template;

    private long templateChange;
    private long knownChange;
    private boolean declared;
    /** The stored filter that this process found. */
    private Filter found;
    /** Whether this process has widened the filter, and no node has advertised it yet. */
    private boolean awaitsNode;

    private @Nullable Stored tooWide;
    private long tooWideSince;

    /** The live nodes, and since when they are the same. */
    private List<Long> members = List.of();

    private long membersSince;
    private long sweptAt;

    private record Stored(
            long no, long change, Filter filter, @Nullable String config, boolean allTenants) {}

    DeclaredInstance(
            String queue,
            Registration registration,
            DeclaredTenants tenants,
            Storage<?> store,
            Settings settings,
            Supplier<List<Node>> nodes) {
        this.queue = queue;
        this.registration = registration;
        this.spec = registration.spec();
        this.capability = Announcements.instanceFilter(queue, spec);
        this.allTenants = tenants != DeclaredTenants.ONE;
        this.takesOver = tenants == DeclaredTenants.ALL;
        this.store = store;
        this.histories = store.filterHistories();
        this.settings = settings;
        this.nodes = nodes;
        this.found = spec.filter();
        this.template = spec;
    }

    String queue() {
        return queue;
    }

    String capability() {
        return capability;
    }

    boolean serves(Queue.Item item) {
        return spec.id().equals(item.instance())
                && (allTenants ? !isForeign(item.tenant()) : spec.tenant().equals(item.tenant()));
    }

    /** Returns whether a tenant has an instance of its own, which this declaration leaves alone. */
    private boolean isForeign(String tenant) {
        return !takesOver && isUnmarked(tenant);
    }

    private boolean isUnmarked(String tenant) {
        Stored one = stored.get(tenant);
        return one != null && !one.allTenants() && !tenant.equals(spec.tenant());
    }

    /** Stores the declaration. Returns false if the queue is not attached. */
    synchronized boolean declare() {
        Stored before = refresh();
        found = before == null ? spec.filter() : before.filter();
        Filter union = Filters.union(found, spec.filter());
        awaitsNode = !union.equals(found);
        // A restart that changes nothing MUST NOT write: it could undo what another release has just stored.
        declared = (before != null && hasRightMark(before) && isStored(withFilter(union))) || write(union);
        if (declared) {
            histories.declareInstanceFilter(queue, spec, found, awaitsNode);
        }
        List<String> unmarked =
                stored.keySet().stream().filter(this::isUnmarked).sorted().toList();
        if (declared && takesOver && !unmarked.isEmpty()) {
            copyTemplate(unmarked); // they may be copies from before the mark existed, and have waiting items
        }
        return declared;
    }

    /** No consumer reads the mark of the default tenant's instance. */
    private boolean hasRightMark(Stored own) {
        return own.allTenants() == allTenants || spec.tenant().equals(EntityRef.DEFAULT_TENANT);
    }

    private boolean isStored(InstanceSpec wanted) {
        return read(wanted.tenant())
                .filter(one -> one.equals(forTenant(wanted, wanted.tenant(), one.start())))
                .isPresent();
    }

    /** Widens or narrows the stored filter. Leaves an instance that was removed. {@code latestChange} is -1 if unknown. */
    synchronized void reconcile(boolean isNode, long latestChange, Map<String, List<?>> firstRejected) {
        Stored now = !declared ? null : latestChange == knownChange ? stored.get(spec.tenant()) : refresh();
        if (now == null) {
            return;
        }
        if (!Filters.covers(now.filter(), spec.filter())) {
            awaitsNode = write(Filters.union(now.filter(), spec.filter()));
            report(
                    ProblemKind.INSTANCE_FILTER_NARROWED,
                    "another process narrowed the instance's filter, so some events were not enqueued until this one restored it",
                    "Check whether such events were appended. Upgrade fanout in all processes, and do not register a declared"
                            + " instance");
        } else if (awaitsNode && !isNode) {
            // A process that is no node cannot advertise its filter. A new change number keeps others from narrowing
            // it.
            awaitsNode = advertised().stream().noneMatch(other -> Filters.covers(other, spec.filter()))
                    && write(now.filter());
        } else {
            awaitsNode = false;
            narrowIfDue(now);
        }
        if (isNode) {
            requeueIfDue(firstRejected);
            reportForeignItems();
        }
    }

    /** A foreign instance that no node declares may be this application's own, from a release that named its tenants. */
    private void reportForeignItems() {
        Map<Long, String> undeclared = new TreeMap<>();
        stored.forEach((tenant, one) -> {
            if (isForeign(tenant)
                    && Announcements.instanceFilters(nodes.get(), queue, InstanceSpec.of(tenant, spec.id()))
                            .isEmpty()) {
                undeclared.put(one.no(), tenant);
            }
        });
        if (undeclared.isEmpty()) {
            return;
        }
        Map<Long, Integer> depths = store.queues().depths(undeclared.keySet(), 1);
        undeclared.keySet().stream()
                .filter(no -> depths.getOrDefault(no, 0) > 0)
                .findFirst()
                .ifPresent(no -> report(
                        ProblemKind.IGNORED_TENANT,
                        "tenant '" + undeclared.get(no)
                                + "' has an instance of its own with waiting items, which no node declares",
                        "Start the application that consumes them, or set tenant = ALL_TENANTS for one deploy",
                        REPORT_INTERVAL.multipliedBy(2)));
    }

    /** Another process may be about to reject an item, so this repeats, at intervals that double after each change of the nodes. */
    private void requeueIfDue(Map<String, List<?>> firstRejected) {
        long time = store.platform().nanoTime();
        List<Long> alive = nodes.get().stream().map(Node::no).toList();
        if (!alive.equals(members)) {
            members = alive;
            membersSince = time;
            sweptAt = time;
        }
        if (time - sweptAt < Math.min(sweptAt - membersSince, LONGEST_SWEEP_INTERVAL.toNanos())) {
            return;
        }
        // The instances of a queue share this query for one step, and usually need no other.
        List<?> first = firstRejected.computeIfAbsent(queue, _ -> histories.rejectedItems(queue, null, null, "", 1));
        List<Claim> items = !first.isEmpty()
                ? histories.rejectedItems(queue, allTenants ? null : spec.tenant(), spec.id(), fingerprint(), PAGE)
                : List.of();
        items.stream()
                .collect(Collectors.groupingBy(
                        Claim::instanceNo, TreeMap::new, Collectors.mapping(Claim::no, Collectors.toList())))
                .forEach((instanceNo, numbers) -> store.claims().requeue(instanceNo, Optional.of(numbers)));
        sweptAt = items.size() < PAGE ? time : sweptAt;
    }

    private String fingerprint() {
        return Filters.fingerprint(spec.filter().json());
    }

    private void narrowIfDue(Stored now) {
        Filter wanted = Filters.covers(spec.filter(), now.filter()) ? spec.filter() : wanted(advertised());
        long time = store.platform().nanoTime();
        if (Filters.covers(wanted, now.filter())) {
            tooWide = null;
        } else if (!now.equals(tooWide)) {
            tooWide = now;
            tooWideSince = time;
        } else if (hasWaited(now)) {
            Filter kept = histories.awaitedFilters(queue, spec).stream().reduce(wanted, Filters::union);
            if (!Filters.covers(kept, now.filter()) && write(kept)) {
                LOG.info(
                        "queue={} instance={} has a narrower filter: no node declares the wider one", queue, spec.id());
            }
        }
    }

    /** Returns whether the stored filter has been too wide for one lease, which covers a process that is starting. */
    private boolean hasWaited(Stored now) {
        return now.equals(tooWide)
                && store.platform().nanoTime() - tooWideSince
                        >= settings.leaseLength().toNanos();
    }

    private Filter wanted(List<Filter> advertised) {
        return advertised.stream().reduce(spec.filter(), Filters::union);
    }

    private List<Filter> advertised() {
        return Announcements.instanceFilters(nodes.get(), queue, spec);
    }

    /** Copies the template for the tenants whose instance is missing or outdated. MUST follow reading their events. */
    void prepare(String queueName, Supplier<List<String>> tenants) {
        if (allTenants && queue.equals(queueName)) {
            copyTemplate(tenants.get());
        }
    }

    private synchronized void copyTemplate(List<String> tenants) {
        Stored now = refresh();
        if (now == null || now.change() != templateChange) {
            template = read(spec.tenant()).orElseGet(() -> withFilter(spec.filter()));
            templateChange = now == null ? 0 : now.change();
            current.clear();
        }
        List<Registration> copies = new ArrayList<>();
        for (String tenant : tenants) {
            Stored copy = stored.get(tenant);
            if (copy != null
                    && (tenant.equals(spec.tenant())
                            || isForeign(tenant)
                            || copy.change() == current.getOrDefault(tenant, 0L))) {
                continue;
            }
            // A change number proves nothing: the application's old release may have written its own options later.
            InstanceSpec wanted = forTenant(template, tenant, startOf(tenant));
            boolean isEqual = copy != null && isStored(wanted);
            if (copy != null && isEqual && copy.allTenants()) {
                current.put(tenant, copy.change());
            } else {
                if (copy != null && !isEqual && copy.change() > templateChange) {
                    LOG.warn(
                            "queue={} instance={}/{} had other options than its declaration for all tenants, which replaces them",
                            queue,
                            tenant,
                            spec.id());
                }
                copies.add(new Registration(wanted, now == null ? registration.config() : now.config(), true));
            }
        }
        if (!copies.isEmpty()) {
            store.queues().register(queue, copies);
        }
    }

    private Optional<InstanceSpec> read(String tenant) {
        return store.queues().list(queue, tenant, PAGE).stream()
                .map(Queue.Instance::spec)
                .filter(one -> one.id().equals(spec.id()))
                .findFirst();
    }

    /**
     * Calls the handler, unless the item is meant for another release.
     *
     * @param currentName supplies the queue's stored name
     */
    Outcome handle(Queue.Item item, ConsumerSpec consumer, Supplier<String> currentName) throws Exception {
        ConsumerSpec.Handler handler = consumer.handler();
        Event event = item.event();
        if (event.erased()
                && !spec.filter().passesType(event.type())
                && currentName.get().equals(queue)) {
            return handleTombstone(item, consumer);
        }
        boolean deletesDocument = event.deleted() && new WithdrawnEvents(store).isDocument(event);
        if (event.erased() || deletesDocument || Filters.passes(spec.filter(), event)) {
            return handler.handle(item);
        }
        Outcome diverted = currentName.get().equals(queue) ? divert(item, consumer.lease()) : leave(item);
        if (diverted != null) {
            return diverted;
        }
        Outcome outcome = handler.handle(item);
        // The handler was removed while the item waited. A rejected item blocks nothing, and a requeue recovers them.
        return outcome instanceof Outcome.Skip ? unhandled(event) : outcome;
    }

    /**
     * Leaves a tombstone to a release whose filter names its type. After that release's rollback, the handler gets it
     * first: tombstones bypass the filter, so it may well delete the data.
     */
    private Outcome handleTombstone(Queue.Item item, ConsumerSpec consumer) throws Exception {
        Predicate<Filter> accepts = filter -> filter.passesType(item.event().type());
        if (isForAnotherRelease(accepts)) {
            return leave(item);
        }
        Outcome outcome = consumer.handler().handle(item);
        return outcome instanceof Outcome.Skip
                        && histories.awaitedFilters(queue, spec).stream().anyMatch(accepts)
                ? await(item, consumer.lease())
                : outcome;
    }

    /** Returns whether a live node, or a process that is starting, has an accepting filter. */
    private synchronized boolean isForAnotherRelease(Predicate<Filter> accepts) {
        return isForAnotherRelease(accepts, refresh(), advertised());
    }

    private boolean isForAnotherRelease(Predicate<Filter> accepts, @Nullable Stored now, List<Filter> advertised) {
        return advertised.stream().anyMatch(accepts)
                || (now != null
                        && accepts.test(now.filter())
                        && !Filters.covers(wanted(advertised), now.filter())
                        && !hasWaited(now));
    }

    private Outcome await(Queue.Item item, Duration lease) {
        // Only an item whose lease was extended has a row to mark.
        Claim claim = ClaimedItem.of(queue, item).claim();
        store.claims().hold(List.of(claim), new Holding(true, lease, false, 0, null));
        histories.rejectItem(claim, fingerprint());
        return AWAITED;
    }

    private synchronized Outcome unhandled(Event event) {
        // Each new declaration awaits a filter, so only an operator can have removed them all.
        if (histories.awaitedFilters(queue, spec).isEmpty()) {
            return Outcome.skip("filter_rollout was resolved");
        }
        if (unhandledTypes.size() < MAX_REPORTED_TYPES && unhandledTypes.add(event.type())) {
            reportedAt.remove(ProblemKind.ITEMS_UNHANDLED);
        }
        report(
                ProblemKind.ITEMS_UNHANDLED,
                "no running release handles items of the types " + unhandledTypes + ", so they are dead",
                "Deploy a release that handles them, then requeue the dead items");
        return Outcome.park("no running release handles items of type '" + event.type() + "'");
    }

    /** Decides on an event that this process's filter rejects. Returns null for one that an earlier filter enqueued. */
    private synchronized @Nullable Outcome divert(Queue.Item item, Duration lease) {
        Event event = item.event();
        Stored now = refresh();
        List<Filter> advertised = advertised();
        boolean enqueued = now != null && Filters.passes(now.filter(), event);
        Filter live = wanted(advertised);
        if (isForAnotherRelease(other -> Filters.passes(other, event), now, advertised)) {
            return leave(item);
        }
        List<Filter> awaited = histories.awaitedFilters(queue, spec);
        if (awaited.stream().anyMatch(other -> Filters.passes(other, event))) {
            return await(item, lease);
        }
        if (now != null && enqueued && !Filters.covers(awaited.stream().reduce(live, Filters::union), now.filter())) {
            return leave(item);
        }
        if (!enqueued && Filters.passes(found, event)) {
            return null;
        }
        if (!enqueued && writtenLater.stream().anyMatch(other -> Filters.passes(other, event))) {
            return unhandled(event);
        }
        // The union of two filters can accept an event that neither does.
        if (enqueued || Filters.passes(Filters.union(found, spec.filter()), event)) {
            return Outcome.skip("no declared filter accepts the event");
        }
        return Filters.covers(spec.filter(), found) || Filters.covers(found, spec.filter()) ? null : unhandled(event);
    }

    /** Retries are claimed first, so the delay grows: items that no consumer takes must leave time for the others. */
    private Outcome leave(Queue.Item item) {
        Duration delay = settings.pollInterval().multipliedBy(item.attempt());
        Duration longest = settings.leaseLength().dividedBy(2);
        return Outcome.failed(new DeferredItemException(delay.compareTo(longest) < 0 ? delay : longest));
    }

    /** Discards what was read, because a restore may have undone it. */
    synchronized void invalidate() {
        stored.clear();
        knownChange = 0;
        templateChange = 0;
    }

    /** Reads the changes, with one index probe if there are none. Returns the declared tenant's instance. */
    private @Nullable Stored refresh() {
        List<Subscription> page;
        do {
            page = store.queues().changes(queue, knownChange, PAGE);
            for (Subscription one : page) {
                if (one.id().equals(spec.id()) && (allTenants || one.tenant().equals(spec.tenant()))) {
                    load(one);
                }
                knownChange = one.change();
            }
        } while (page.size() == PAGE);
        return stored.get(spec.tenant());
    }

    private void load(Subscription one) {
        if (one.removed()) {
            stored.remove(one.tenant());
            return;
        }
        Filter filter = Filter.parse(one.filter());
        stored.put(one.tenant(), new Stored(one.no(), one.change(), filter, one.config(), one.allTenants()));
        if (declared && !Filters.covers(Filters.union(found, spec.filter()), filter)) {
            writtenLater.add(filter);
        }
    }

    private boolean write(Filter filter) {
        return store.queues()
                .register(queue, List.of(new Registration(withFilter(filter), registration.config(), allTenants)))
                .isPresent();
    }

    private InstanceSpec withFilter(Filter filter) {
        return forTenant(spec.filter(filter), spec.tenant(), startOf(spec.tenant()));
    }

    /** A start time would be refused once retention has passed it, and a later tenant has no earlier events. */
    private InstanceSpec.Start startOf(String tenant) {
        boolean atTail =
                spec.start() instanceof InstanceSpec.Start.Since && (declared || !tenant.equals(spec.tenant()));
        return atTail ? new InstanceSpec.Start.Tail() : spec.start();
    }

    private static InstanceSpec forTenant(InstanceSpec spec, String tenant, InstanceSpec.Start start) {
        return new InstanceSpec(
                tenant,
                spec.id(),
                spec.policy(),
                spec.inFlight(),
                spec.depthLimit(),
                spec.filter(),
                spec.function(),
                spec.config(),
                start);
    }

    private void report(ProblemKind kind, String cause, String remedy) {
        report(kind, cause, remedy, PROBLEM_VALIDITY);
    }

    /** Reports each kind of problem at most once a minute. */
    private synchronized void report(ProblemKind kind, String cause, String remedy, Duration validity) {
        long now = store.platform().nanoTime();
        Long last = reportedAt.get(kind);
        if (last == null || now - last >= REPORT_INTERVAL.toNanos()) {
            Problem problem = kind.problem(
                    queue,
                    "instance '" + spec.id() + "': " + cause,
                    remedy + ". Then run `fanout resolve " + kind.id() + " " + queue + "`.");
            store.lag().report(problem, validity);
            reportedAt.put(kind, now);
        }
    }
}
