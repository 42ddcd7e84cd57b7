// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.Inspector;
import dev.fanout.ParkedEntity;
import dev.fanout.Queue;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.ParkedOutlook;
import dev.fanout.internal.text.Units;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The depths of queues, and the dead items and parked entities of one instance. */
final class QueuePages {

    /** Counting items scans them, so these pages refresh less often than the others. */
    private static final int REFRESH_SECONDS = 10;

    private static final int INSTANCES_READ = 10_000;
    private static final int ROWS = 100;

    /** The status is null unless the instance is paused or has items that are being retried. */
    record Row(Queue.Depth depth, Queue.State state, Queue.@Nullable InstanceStatus status) {}

    private static final Comparator<Row> WORST_FIRST = Comparator.comparingLong(
                    (Row row) -> row.depth().dead())
            .thenComparing(row -> row.status() != null || row.state().compareTo(Queue.State.FAILING) >= 0)
            .thenComparing(Row::state)
            .thenComparingLong(row -> row.depth().items())
            .reversed();

    private QueuePages() {}

    static Page list(Exchange exchange, Snapshot snapshot) {
        List<ChildSummary> queues = exchange.optional("name").isEmpty()
                ? snapshot.children().stream().filter(QueuePages::isQueue).toList()
                : List.of(queue(exchange, snapshot));
        String search = exchange.optional("tenant").strip();
        Model model = new Model()
                .with("onlyQueue", exchange.optional("name"))
                .with("search", search)
                .with("allTenantsUrl", exchange.url("/queues", "name", exchange.optional("name")))
                .withRows("queues", queues, queue -> depths(exchange, queue.name(), search));
        return new Page("queues", "Queues", REFRESH_SECONDS, model);
    }

    private static boolean isQueue(ChildSummary child) {
        return child.child().kind() == Inspector.Kind.QUEUE && !child.is(Children.State.DETACHED);
    }

    private static ChildSummary queue(Exchange exchange, Snapshot snapshot) {
        ChildSummary child = snapshot.child(exchange.required("name"));
        if (!isQueue(child)) {
            throw Refusal.notFound(child.name() + " is not an attached queue.");
        }
        return child;
    }

    private static Model depths(Exchange exchange, String name, String search) {
        Queue queue = exchange.fanout().queue(name);
        String after = exchange.optional("after");
        TenantSearch page = TenantSearch.of(queue, search, after.isEmpty() ? "" : EntityRef.checkTenant(after));
        Map<List<String>, Queue.InstanceStatus> statuses = new LinkedHashMap<>();
        Stream.concat(queue.failing(INSTANCES_READ).stream(), queue.paused(INSTANCES_READ).stream())
                .filter(status -> TenantSearch.matches(status.tenant(), search))
                .forEach(status -> statuses.put(List.of(status.tenant(), status.instance()), status));
        List<Row> rows = new ArrayList<>();
        boolean incomplete = false;
        for (String tenant : page.tenants()) {
            Map<String, Queue.State> states = new HashMap<>();
            queue.instances(tenant, INSTANCES_READ)
                    .forEach(instance -> states.put(instance.spec().id(), instance.state()));
            incomplete |= states.size() == INSTANCES_READ;
            for (Queue.Depth depth : queue.depths(tenant, INSTANCES_READ)) {
                rows.add(new Row(
                        depth,
                        states.getOrDefault(depth.instance(), Queue.State.FLOWING),
                        statuses.get(List.of(tenant, depth.instance()))));
            }
        }
        // "Requeue all" covers every tenant, so it must not appear above the results of a search.
        Model dead = after.isEmpty() && search.isEmpty() ? new DeadItemTables(exchange, name, "", "").model() : null;
        long items = rows.stream().mapToLong(row -> row.depth().items()).sum();
        long deadItems = rows.stream().mapToLong(row -> row.depth().dead()).sum();
        String totals = Formats.count(rows.size(), "instance", "instances") + " · "
                + Formats.count(items, "item", "items") + " · " + Formats.number(deadItems) + " dead";
        rows.sort(WORST_FIRST);
        return new Model()
                .with("name", name)
                .with("childUrl", exchange.childUrl(name))
                .with("totals", totals)
                .withRows("rows", rows, ROWS, row -> row(exchange, name, row))
                .withRows(
                        "statuses",
                        statuses.values(),
                        after.isEmpty() ? ROWS : 0,
                        status -> status(exchange, name, status))
                .with("statusesCutAt", statuses.size() > ROWS ? ROWS : 0)
                .with("deadItems", dead)
                .with("cutAt", rows.size() > ROWS ? ROWS : 0)
                .with("readLimit", incomplete ? (long) INSTANCES_READ : 0)
                .with("paged", !page.next().isEmpty() || !after.isEmpty())
                .with("firstUrl", after.isEmpty() ? "" : exchange.url("/queues", "name", name, "tenant", search))
                .with(
                        "nextUrl",
                        page.next().isEmpty()
                                ? ""
                                : exchange.url("/queues", "name", name, "tenant", search, "after", page.next()));
    }

    private static Model status(Exchange exchange, String queue, Queue.InstanceStatus status) {
        String[] target = {"child", queue, "tenant", status.tenant(), "instance", status.instance()};
        return named(exchange, queue, status.tenant(), status.instance())
                .with("paused", status.paused())
                .with("retrying", status.retrying())
                .with(
                        "failure",
                        Optional.ofNullable(status.lastFailure())
                                .flatMap(text -> text.lines().findFirst()))
                .with("failedAt", Optional.ofNullable(status.failedAt()).map(Formats::time))
                .with(
                        "nextRetryAt",
                        Optional.ofNullable(status.paused() ? null : status.nextRetryAt())
                                .map(Formats::due))
                .with(
                        "retry",
                        status.retrying() == 0 || status.paused()
                                ? null
                                : exchange.button("Retry now", "retry-instance", target))
                .with(
                        "toggle",
                        status.paused()
                                ? exchange.button("Resume", "resume-instance", target)
                                : exchange.button("Pause", "pause-instance", target));
    }

    /** Returns the values of the template {@code queue-depth}. */
    static Optional<Model> depth(Exchange exchange, String queue) {
        String url = exchange.url("/queues", "name", queue);
        return exchange.fanout().inspect().queues().stream()
                .filter(statistics -> statistics.queue().equals(queue))
                .findFirst()
                .map(statistics -> new Model()
                        .with("items", statistics.items())
                        .with("age", statistics.age())
                        .with("dead", statistics.dead())
                        .with("unclaimed", statistics.unclaimed().isZero() ? "–" : statistics.unclaimed())
                        .with("truncated", statistics.truncated())
                        .with("instancesUrl", url)
                        .with("deadUrl", url + "#dead-" + queue));
    }

    private static Model named(Exchange exchange, String queue, String tenant, String instance) {
        return new Model()
                .with("instance", instance)
                .with("tenant", tenant)
                .with("url", exchange.url("/queue", "name", queue, "tenant", tenant, "instance", instance));
    }

    private static Model row(Exchange exchange, String queue, Row row) {
        Queue.Depth depth = row.depth();
        Queue.InstanceStatus status = row.status();
        String label = Formats.label(row.state());
        Badge badge = switch (row.state()) {
            case FLOWING ->
                depth.dead() > 0
                        ? Badge.bad("Dead items")
                        : status != null ? Badge.warn("Retrying") : Badge.ok(depth.items() > 0 ? "Waiting" : "Empty");
            case CATCHING_UP -> Badge.info(label);
            case SATURATED -> Badge.warn(label);
            case FAILING, PARKED -> Badge.bad(label);
        };
        return named(exchange, queue, depth.tenant(), depth.instance())
                .with("badge", (status != null && status.paused() ? Badge.idle("Paused") : badge).model())
                .with("items", depth.items())
                .with("age", depth.items() == 0 ? "–" : depth.age())
                .with("dead", depth.dead())
                .with(
                        "requeue",
                        depth.dead() == 0
                                ? null
                                : exchange.button(
                                        "Requeue dead…",
                                        "requeue-dead",
                                        "scope",
                                        "all",
                                        "child",
                                        queue,
                                        "tenant",
                                        depth.tenant(),
                                        "instance",
                                        depth.instance()));
    }

    static Page instance(Exchange exchange, Snapshot snapshot) {
        String name = queue(exchange, snapshot).name();
        String tenant = exchange.tenant();
        String id = exchange.required("instance");
        Queue queue = exchange.fanout().queue(name);
        List<Queue.Instance> instances = queue.instances(tenant, INSTANCES_READ);
        Optional<Queue.Instance> instance =
                instances.stream().filter(found -> found.spec().id().equals(id)).findFirst();
        if (instance.isEmpty() && instances.size() < INSTANCES_READ) {
            throw Refusal.notFound(
                    "The queue " + name + " has no instance \"" + id + "\" in the tenant \"" + tenant + "\".");
        }
        String until = exchange.readUntil();
        List<ParkedEntity> parked = queue.parked(tenant, id).list(ROWS + 1);
        Function<ParkedEntity, ParkedOutlook> outlooks =
                EngineAccess.of(exchange.fanout().children()).outlooksOf(name, id, parked);
        String[] target = {"child", name, "tenant", tenant, "instance", id};
        Model model = new Model()
                .with("name", name)
                .with("until", until)
                .with("queueUrl", exchange.url("/queues", "name", name))
                .with("tenant", tenant)
                .with("instance", id)
                .with("filterFailure", instance.map(Queue.Instance::cause))
                .withList(
                        "statuses",
                        queue.status(tenant, id).stream()
                                .map(status -> status(exchange, name, status))
                                .toList())
                .with("depth", EngineAccess.of(queue).depth(tenant, id).map(QueuePages::describe))
                .with("deadItems", new DeadItemTables(exchange, name, tenant, id).model())
                .withRows(
                        "parked",
                        parked,
                        ROWS,
                        entity -> parked(exchange, entity)
                                .with("next", outlooks.apply(entity).describe()))
                .with("parkedCutAt", parked.size() > ROWS ? ROWS : 0)
                .with("requeueParked", exchange.bulkButton("Requeue all", "requeue-parked", target));
        return new Page("queue", name + " " + id, REFRESH_SECONDS, model);
    }

    private static String describe(Queue.Depth depth) {
        return "Depth " + Formats.number(depth.items())
                + (depth.items() == 0 ? "" : ", the oldest " + Units.duration(depth.age())) + " · "
                + Formats.number(depth.dead()) + " dead";
    }

    private static Model parked(Exchange exchange, ParkedEntity parked) {
        return new Model()
                .with("key", parked.entity().toString())
                .with("entity", exchange.entityLink(parked.entity()))
                .with("cause", parked.cause().lines().findFirst().orElse(""))
                .with("chain", parked.cause().contains("\n") ? parked.cause() : "")
                .with("at", Formats.time(parked.parkedAt()));
    }
}
