// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.ChildSpec;
import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.Inspector;
import dev.fanout.Queue;
import dev.fanout.Status;
import dev.fanout.internal.bridge.DeliveryTrace;
import dev.fanout.internal.bridge.Diagnostics;
import dev.fanout.internal.cluster.Resource.PartitionResource;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.DocumentFailure;
import dev.fanout.internal.store.DocumentOperations;
import dev.fanout.internal.store.DocumentWatch;
import dev.fanout.internal.store.EventOutcomes;
import dev.fanout.internal.store.FailureFacts;
import dev.fanout.internal.store.History;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Leases.Survey;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.TableSize;
import dev.fanout.internal.store.Timers;
import dev.fanout.internal.topology.Announcements;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Implements {@link Inspector} on an engine's store. */
public record DefaultInspector(Engine<?> engine) implements Inspector, Diagnostics, DeliveryTrace.Source {

    private static final int QUEUE_INSTANCE_LIMIT = 1_000;
    private static final int QUEUE_ITEM_LIMIT = 100_000;
    private static final int TENANT_LIMIT = 10_000;

    @Override
    public Topology topology() {
        List<Children.Child> listed = new DefaultChildren<>(engine, child -> child).list();
        Map<String, Attachment> attachments = engine.store().attachments().all().stream()
                .map(Attachments.Stored::attachment)
                .collect(Collectors.toMap(Attachment::child, attachment -> attachment));
        Survey survey = engine.store().leases().survey();
        Layout layout = survey.layout();
        Map<String, String> leaseOwners = leaseOwners(survey);
        List<Child> children = new ArrayList<>();
        for (Children.Child stored : listed) {
            // Absent if the child was renamed or deleted between the reads.
            Attachment attachment = attachments.get(stored.name());
            if (attachment != null) {
                children.add(new Child(
                        stored,
                        kind(attachment),
                        layout.target(attachment).map(Layout.Stream::name),
                        owners(stored.name(), layout, leaseOwners)));
            }
        }
        return new Topology(
                layout.streams().stream()
                        .map(DefaultInspector::stream)
                        .sorted(Comparator.comparing(Stream::name))
                        .toList(),
                children,
                survey.nodes().stream()
                        .map(DefaultInspector::node)
                        .sorted(Comparator.comparing(Node::name))
                        .toList());
    }

    @Override
    public List<NodeStatus> nodes() {
        Leases leases = engine.requireOpen().leases();
        Survey survey = leases.survey();
        Map<Long, Integer> versions = leases.schemaVersions();
        return survey.nodes().stream()
                .map(stored -> nodeStatus(stored, survey, versions.get(stored.no())))
                .sorted(Comparator.comparing(NodeStatus::name).thenComparingLong(NodeStatus::number))
                .toList();
    }

    @Override
    public boolean hasSwitched(String child) {
        var layout = engine.requireOpen().leases().survey().layout();
        return layout.rebuilds().stream()
                .filter(rebuild -> rebuild.child().equals(child))
                .anyMatch(rebuild -> layout.attachments().stream()
                        .anyMatch(serving ->
                                serving.child().equals(child) && serving.generation() > rebuild.generation()));
    }

    @Override
    public List<String> tables(String child) {
        return engine.requireOpen().leases().survey().nodes().stream()
                .flatMap(node -> Announcements.tables(node, child).stream())
                .distinct()
                .sorted()
                .toList();
    }

    @Override
    public List<Timers.Waiting> timers(Timers.Selection selection, int limit) {
        return engine.requireOpen().timers().list(selection, limit);
    }

    @Override
    public Map<String, String> settings(String child) {
        return engine.requireOpen().attachments().settings(child);
    }

    @Override
    public boolean hasGenerations(String child) {
        return engine.requireOpen().leases().survey().nodes().stream()
                .anyMatch(node -> Announcements.canRun(node, Announcements.generation(child, 1)));
    }

    @Override
    public History.Tenants tenantsOf(EntityRef entity) {
        return engine.requireOpen().history().tenantsOf(entity.type(), entity.id(), TENANT_LIMIT);
    }

    private static NodeStatus nodeStatus(Leases.Node stored, Survey survey, @Nullable Integer version) {
        return new NodeStatus(
                stored.no(),
                stored.name(),
                version == null ? OptionalInt.empty() : OptionalInt.of(version),
                stored.heartbeat(),
                stored.leaseLength(),
                node(stored).children(),
                survey.leases().stream()
                        .filter(lease -> lease.node().equals(OptionalLong.of(stored.no())))
                        .map(Leases.Held::resource)
                        .filter(resource -> !survey.ended().contains(resource))
                        .collect(Collectors.toSet()));
    }

    @Override
    public Optional<Instant> databaseTime() {
        return Optional.of(engine.requireOpen().parked().now());
    }

    @Override
    public List<TableSize> tableSizes() {
        return engine.requireOpen().lag().tableSizes();
    }

    @Override
    public List<Queue.Statistics> queues() {
        return engine.requireOpen().claims().statistics(QUEUE_INSTANCE_LIMIT, QUEUE_ITEM_LIMIT);
    }

    @Override
    public List<DocumentStatus> documents() {
        return engine.requireOpen()
                .documents()
                .map(DocumentOperations::statuses)
                .orElse(List.of());
    }

    @Override
    public List<DocumentWatch> documentWatches(String definition) {
        Objects.requireNonNull(definition, "definition");
        return engine.requireOpen()
                .documents()
                .map(stored -> stored.watches(definition))
                .orElse(List.of());
    }

    @Override
    public List<DocumentRefresh> documentRefreshes(String definition, int limit) {
        return documentOperations(definition, limit)
                .map(stored -> stored.refreshes(definition, limit))
                .orElse(List.of());
    }

    @Override
    public List<DocumentFailure> documentFailures(String definition, int limit) {
        return documentOperations(definition, limit)
                .map(stored -> stored.failures(definition, limit))
                .orElse(List.of());
    }

    private Optional<DocumentOperations> documentOperations(String definition, int limit) {
        Objects.requireNonNull(definition, "definition");
        if (limit < 1) {
            throw new IllegalArgumentException("limit " + limit + "; use at least 1");
        }
        return engine.requireOpen().documents();
    }

    private static Stream stream(Layout.Stream stored) {
        return new Stream(
                stored.name(), stored.entityTypes(), stored.currentSet().size(), stored.lane(), stored.retention());
    }

    private static Node node(Leases.Node stored) {
        return new Node(stored.name(), Announcements.children(stored));
    }

    private static Kind kind(Attachment attachment) {
        return switch (ChildSpec.Kind.valueOf(attachment.kind())) {
            case PLAIN, SELF_GATED -> Kind.PROJECTION;
            case TRANSACTIONAL -> Kind.TRANSACTIONAL;
            case QUEUE -> Kind.QUEUE;
            case STREAM -> Kind.STREAM;
        };
    }

    /** Returns the owner's name by resource, without revoked leases. */
    static Map<String, String> leaseOwners(Survey survey) {
        Map<Long, String> names = survey.nodes().stream().collect(Collectors.toMap(Leases.Node::no, Leases.Node::name));
        Map<String, String> owners = new HashMap<>();
        for (Leases.Held lease : survey.leases()) {
            String owner = lease.node().isPresent() ? names.get(lease.node().getAsLong()) : null;
            if (owner != null && !survey.ended().contains(lease.resource())) {
                owners.put(lease.resource(), owner);
            }
        }
        return owners;
    }

    static Map<Integer, String> owners(String child, Layout layout, Map<String, String> leaseOwners) {
        Map<Integer, String> owners = new HashMap<>();
        layout.attachment(child).map(layout::reading).ifPresent(set -> {
            for (int partition = set.first(); partition < set.end(); partition++) {
                String owner = leaseOwners.get(PartitionResource.name(child, partition));
                if (owner != null) {
                    owners.put(partition, owner);
                }
            }
        });
        return owners;
    }

    @Override
    public List<Delivery> deliveries(EntityRef entity) {
        return DeliveryTracer.trace(engine.requireOpen(), Objects.requireNonNull(entity, "entity"), false).stream()
                .map(DeliveryTrace::delivery)
                .toList();
    }

    @Override
    public List<DeliveryTrace> traces(EntityRef entity) {
        return DeliveryTracer.trace(engine.requireOpen(), Objects.requireNonNull(entity, "entity"), true);
    }

    @Override
    public List<FailureFacts.Failure> failures(String child) {
        Optional<Attachment> attachment =
                engine.requireOpen().leases().survey().layout().attachment(child);
        return attachment.map(engine.requireOpen().failureFacts()::read).orElse(List.of());
    }

    @Override
    public DeliveryTrace.Fallbacks fallbacks(String child, Parked.Position before, int limit, int countLimit) {
        EventOutcomes outcomes = engine.requireOpen().eventOutcomes();
        Optional<Attachment> attachment =
                engine.requireOpen().leases().survey().layout().attachment(child);
        long count =
                attachment.map(one -> outcomes.countFallbacks(one, countLimit)).orElse(0L);
        return new DeliveryTrace.Fallbacks(
                count, count == 0 ? List.of() : outcomes.fallbacks(attachment.orElseThrow(), before, limit));
    }

    @Override
    public Tail tail(String stream, String from, int limit) {
        return TailReader.read(
                engine, Objects.requireNonNull(stream, "stream"), Objects.requireNonNull(from, "from"), limit);
    }

    @Override
    public Status observeStatus() {
        engine.engineConfig().beforeWait().run();
        return withHealth(StatusObserver.observe(engine));
    }

    /** Completes {@link Status#isHealthy()} for a reading of the lag, which shows only stuck lags and reported errors. */
    public Status withHealth(Status lag) {
        if (!lag.isHealthy()) {
            return lag;
        }
        boolean queues = lag.allChildren().stream().anyMatch(child -> mayBe(child, Attachment::isQueue))
                && engine.requireOpen().claims().mayHaveErrors();
        if ((!queues && lag.allChildren().stream().noneMatch(this::mayHaveError))
                || new ProblemFinder(engine, lag)
                        .find(queues ? this::queues : List::of).stream()
                                .noneMatch(problem -> problem.severity() == Status.Severity.ERROR)) {
            return lag;
        }
        return new Status(
                lag.lanes(), lag.children(), lag.historyFrom(), lag.deaf(), lag.otherChildren(), lag.problems(), false);
    }

    /** MUST hold wherever {@link ProblemFinder} can find an error, except in a queue's instances. */
    private boolean mayHaveError(Status.Child child) {
        return child.parked() > 0
                || child.needsRebuild()
                || child.lag().state() != Status.State.OK
                || child.failure().filter(Status.Failure::current).isPresent()
                || mayBe(child, known -> known.isCopy() || (known.paused() && child.pending() > 0));
    }

    /** Also holds for a child that the cached layout lacks. */
    private boolean mayBe(Status.Child child, Predicate<Attachment> condition) {
        return engine.layout()
                .flatMap(layout -> layout.attachment(child.child()))
                .map(condition::test)
                .orElse(true);
    }

    @Override
    public List<Status.Problem> problems(Status status) {
        return new ProblemFinder(engine, Objects.requireNonNull(status, "status")).find(this::queues);
    }
}
