// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.Status;
import dev.fanout.Status.State;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.lag.HandlerOutageStatusStore;
import dev.fanout.internal.lag.LagMonitor;
import dev.fanout.internal.store.Leases.Survey;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.EngineConfig;
import java.time.Duration;
import java.util.Comparator;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Classifies lag without earlier readings, by observing it for at most one lease length. One reading cannot distinguish
 * a large backlog that drains from one that does not, nor a crashed node from a live one.
 *
 * <p>A private {@link LagMonitor} applies the usual rules, with the observation as its stuck limit. The observation ends
 * as soon as more readings could not turn a state into STUCK.
 */
final class StatusObserver {

    private static final long INTERVAL = Duration.ofMillis(250).toNanos();

    private StatusObserver() {}

    static Status observe(Engine<?> engine) {
        Storage<?> store = engine.requireOpen();
        EngineConfig<?> config = engine.engineConfig();
        long start = store.platform().nanoTime();
        Survey survey = store.leases().survey();
        engine.services()
                .nodeLiveness()
                .observe(survey.nodes(), start, store.platform().nanoTime());
        Duration window = survey.nodes().stream()
                .map(node -> node.leaseLength())
                .max(Comparator.naturalOrder())
                .orElse(config.settings().leaseLength());
        LagMonitor monitor = new LagMonitor(
                store,
                engine::layout,
                engine.services().childRegistry()::declares,
                () -> false,
                config.lagLimits().stuck(window),
                config,
                new HandlerOutageStatusStore(store));
        monitor.expectNoRestart();

        Platform platform = store.platform();
        Status status = monitor.classify(store.lag().read(), survey.layout());
        long end = platform.nanoTime() + window.toNanos();
        boolean undecided = !survey.nodes().isEmpty();
        while (undecided && !Thread.currentThread().isInterrupted()) {
            platform.await(new CompletableFuture<>(), INTERVAL);
            boolean isLast = platform.nanoTime() - end >= 0;
            status = monitor.classify(engine.requireOpen().lag().read(), survey.layout());
            undecided = !isLast && (monitor.awaitsHeartbeat() || awaitsLag(status));
        }
        return status;
    }

    /** A lane without a relay may be between two owners, and a silent one may have a new owner that has not reported yet. */
    private static boolean awaitsLag(Status status) {
        return status.lanes().stream()
                        .anyMatch(lane -> lane.silence().isEmpty() || lane.lag().state() == State.STUCK)
                || Stream.concat(
                                status.lanes().stream().map(Status.Lane::lag),
                                status.allChildren().stream().map(Status.Child::lag))
                        .anyMatch(lag -> lag.state() == State.BURST);
    }
}
