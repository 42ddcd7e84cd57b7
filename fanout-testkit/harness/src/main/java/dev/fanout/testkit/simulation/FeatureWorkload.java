// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Appended;
import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.FanoutBuilder;
import dev.fanout.Queue;
import dev.fanout.Settings;
import dev.fanout.StreamSpec;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Exercises and checks one optional feature. A run has an instance for each {@link Use} that its seed selects. */
interface FeatureWorkload {

    /** Creates the workloads that the run's seed selects. */
    static List<FeatureWorkload> selected(SimulationContext context) {
        List<FeatureWorkload> workloads = new ArrayList<>();
        for (Use use : context.options().uses()) {
            switch (use) {
                case TIMERS -> workloads.add(new TimerWorkload(context));
                case RETRY_SCHEDULES -> workloads.add(new RetryScheduleWorkload(context));
                case RATE_LIMITS -> workloads.add(new RateLimitWorkload(context));
                case HISTORY_POLICIES -> workloads.add(new HistoryPolicyWorkload(context));
                case SUBSCRIPTIONS -> workloads.add(new SubscriptionWorkload(context));
                case ERASURES -> workloads.add(new ErasureWorkload(context));
                case FILTER_ROLLOUTS -> workloads.add(new FilterRolloutWorkload(context));
                case DELAY_ROLLOUTS -> workloads.add(new DelayRolloutWorkload(context));
                case DOCUMENT_CHANGES -> workloads.add(new DocumentChangeWorkload(context));
                case APPEND_ORDER -> workloads.add(new OrderWorkload(context.options()));
                default -> {}
            }
        }
        return workloads;
    }

    /** Adds to a new node's declaration. The node has no engine yet. */
    default void declare(Node node, FanoutBuilder<MemoryTransaction> builder) {}

    /** Changes a new node's declaration of a stream. */
    default StreamSpec stream(Node node, StreamSpec spec) {
        return spec;
    }

    /** Changes a new node's declaration of a child. */
    default ChildSpec<MemoryTransaction> child(Node node, Child child, ChildSpec<MemoryTransaction> spec) {
        return spec;
    }

    /** Replaces a new node's projection for a child. */
    default SimulatedChild projection(Node node, Child child, SimulatedChild projection) {
        return projection;
    }

    /** Observes the appends of a transaction that the {@link Application} has committed. */
    default void applicationCommitted(Appended appended) {}

    /** Observes the start of a projection's call for one event. The entry is null if a crash has undone its publication. */
    default void projectionCalled(Child child, Event event, PartitionLog.@Nullable Entry entry) {}

    /** Observes a queue item that a consumer has received. */
    default void itemReceived(Node node, Queue.Item item) {}

    /** Decorates a new node's store, below the fault injection. */
    default Storage<MemoryTransaction> observe(Storage<MemoryTransaction> store) {
        return store;
    }

    /** Changes a new node's settings. */
    default Settings settings(Settings settings) {
        return settings;
    }

    /** Schedules the workload, after the first nodes have started. */
    default void start(Cluster cluster) {}

    /** Observes a store call that has returned, before a fault can lose or delay its response. */
    default void afterCall(String method) {}

    /** Ends the workload, after the faults have stopped and the missing nodes have been replaced. */
    default void stop() {}

    /** Describes the work that must still end before the run converges. Called after every task, so keep it cheap. */
    default Optional<String> unfinished() {
        return Optional.empty();
    }

    /** Checks the final state, before the nodes close. */
    default void check() {}
}
