// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Status.Problem;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.net.ConnectException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Gives most queues and about half of the other children a retry schedule. The rest follow the default one. Some
 * entities meet network errors. An operator meanwhile requeues up to a time, and
 * discards reviewed events. Whatever has failed when the faults stop must be retried, and must be listed until it succeeds.
 */
final class RetryScheduleWorkload implements FeatureWorkload {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
    private static final Duration OPERATOR_PAUSE = Duration.ofSeconds(3);

    private static final Duration UNREACHABLE_FOR = Duration.ofSeconds(12);

    private final SimulationContext context;
    private final RetryModel model;
    private @Nullable Cluster cluster;
    private Optional<String> unretried = Optional.empty();

    RetryScheduleWorkload(SimulationContext context) {
        this.context = context;
        this.model = new RetryModel(context);
    }

    private boolean hasSchedule(Child child) {
        long seed = context.options().seed();
        return child.isQueue()
                ? seed % 3 != 0
                : !child.isStrict() && (child.name().hashCode() + seed) % 2 == 0;
    }

    /** Returns whether the endpoint of an event's entity is down. That holds for a changing fifth of the entities. */
    static boolean isUnreachable(SimulationContext context, Event event) {
        return context.options().has(Use.RETRY_SCHEDULES)
                && (event.entity().id().hashCode() + context.now() / UNREACHABLE_FOR.toNanos()) % 5 == 0
                && context.injects(Fault.FAILING_CHILDREN, 1);
    }

    static Outcome networkError() {
        return Outcome.failed(new IllegalStateException("call failed", new ConnectException("refused")));
    }

    private Node api() {
        return Objects.requireNonNull(cluster).appendOnlyNode();
    }

    @Override
    public ChildSpec<MemoryTransaction> child(Node node, Child child, ChildSpec<MemoryTransaction> spec) {
        return hasSchedule(child) ? spec.retrySchedule(RetryModel.SCHEDULE.toArray(Duration[]::new)) : spec;
    }

    @Override
    public Storage<MemoryTransaction> observe(Storage<MemoryTransaction> store) {
        return model.observe(store);
    }

    @Override
    public void start(Cluster started) {
        cluster = started;
        if (context.options().has(Fault.REQUEUES)) {
            later(this::operate);
        }
    }

    private void later(Runnable request) {
        context.schedule(context.randomDuration(OPERATOR_PAUSE), () -> {
            if (context.isInjectingFaults()) {
                context.tryRequest(request);
            }
        });
    }

    private void operate() {
        later(this::operate);
        if (api().process().isStopped()) {
            return;
        }
        List<String> children = context.options().children();
        String child = children.get(context.random().nextInt(children.size()));
        Instant until = context.clock().instant().minus(context.randomDuration(OPERATOR_PAUSE));
        if (child.equals(Child.QUEUE.name())) {
            Queue queue = api().fanout().queue(child);
            for (InstanceSpec instance : context.queueChecker().instances().values()) {
                queue.requeueUntil(instance.tenant(), instance.id(), until);
                queue.parked(instance.tenant(), instance.id()).requeueUntil(until);
            }
        } else if (context.random().nextBoolean()) {
            EngineAccess.of(api().fanout().children()).requeueUntil(child, null, until);
        } else {
            review(child);
        }
    }

    /** The model allows the discard as of the review, so a discard of an event that is parked later is a violation. */
    private void review(String child) {
        AttachmentModel attached = context.model().current(child);
        long begun = context.now();
        String token = EngineAccess.of(api().fanout().children())
                .reviewParked(child, null, null)
                .token();
        // after a stall, the model no longer shows what was reviewed
        if (attached != null && context.now() == begun) {
            attached.allowDiscard(Optional.empty());
            later(() -> EngineAccess.of(api().fanout().children()).discardReviewed(child, null, null, token));
        }
    }

    @Override
    public void stop() {
        awaitRetries(context.clock().instant());
    }

    private void awaitRetries(Instant stoppedAt) {
        Storage<?> store = api().store();
        List<RetryModel.Failure> failures = new ArrayList<>(model.dead(store));
        // Without a schedule, an item is dead only after its last retry.
        failures.removeIf(dead -> !hasSchedule(Child.QUEUE));
        failures.addAll(model.parkedForInstances(store));
        for (AttachmentModel attached : context.model().current()) {
            failures.addAll(model.parked(store, attached.attachment));
        }
        unretried = failures.stream()
                .filter(failure -> failure.isRetryable() && failure.at().isBefore(stoppedAt))
                .findFirst()
                .map(failure -> failure + " is not retried");
        if (unretried.isPresent()) {
            context.schedule(POLL_INTERVAL, () -> awaitRetries(stoppedAt));
        }
    }

    @Override
    public Optional<String> unfinished() {
        return unretried;
    }

    @Override
    public void check() {
        List<Problem> problems =
                api().fanout().inspect().problems(api().fanout().status());
        if (model.hasUnresolvedItems()) {
            requireListed("dead_queue_items", Child.QUEUE.name(), problems);
        }
        for (AttachmentModel attached : context.model().current()) {
            if (attached.isCaughtUp()
                    && attached.entities().values().stream().anyMatch(entity -> !entity.parked.isEmpty())) {
                requireListed("parked_events", attached.attachment.child(), problems);
            }
        }
    }

    private void requireListed(String kind, String child, List<Problem> problems) {
        if (problems.stream()
                .noneMatch(problem -> problem.subject().equals(child)
                        && (problem.kind().equals(kind)
                                || List.of("store_down", "handler_failing").contains(problem.kind())))) {
            context.violated(Invariant.VISIBILITY, child + " has " + kind + ", but the problems are " + problems);
        }
    }
}
