// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutInterceptor;
import dev.fanout.Outcome;
import dev.fanout.Status;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.internal.FanoutLifecycle;
import dev.fanout.spring.boot.internal.FanoutProperties;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.springframework.context.ApplicationContext;

/** Finds the deliveries that a test leaves behind, which would block or time out the next test. */
final class UnfinishedDeliveries implements FanoutCustomizer, FanoutInterceptor {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** Observed directly, because the status shows a failure only later, and a consumer's not at all. */
    private final Set<Call> failing = ConcurrentHashMap.newKeySet();

    /** The failing events that are known to be the cause, and have not merely shared a call with it. */
    private final Set<Call> culprits = ConcurrentHashMap.newKeySet();

    private record Call(String child, UUID event) {}

    @Override
    public void customize(FanoutBuilder<Connection> builder) {
        builder.interceptor(this);
    }

    @Override
    public Scope beforeDelivery(Delivery delivery) {
        List<Call> calls = delivery.events().stream()
                .map(event -> new Call(delivery.child(), event.id()))
                .toList();
        return new Scope() {
            @Override
            public void delivered(List<Outcome> outcomes) {
                boolean oneFailed = outcomes.stream()
                                .filter(outcome -> !outcome.acknowledged())
                                .count()
                        == 1;
                for (int i = 0; i < Math.min(outcomes.size(), calls.size()); i++) {
                    if (outcomes.get(i).acknowledged()) {
                        failing.remove(calls.get(i));
                        culprits.remove(calls.get(i));
                    } else {
                        failing.add(calls.get(i));
                        if (oneFailed) {
                            culprits.add(calls.get(i));
                        }
                    }
                }
            }

            @Override
            public void failed(Throwable failure) {
                failing.addAll(calls);
                if (calls.size() == 1) {
                    culprits.addAll(calls);
                }
            }

            @Override
            public void close() {}
        };
    }

    /** Returns whether a child's latest attempt of an event has failed because of that event. */
    boolean hasFailed(String child, UUID event) {
        return culprits.contains(new Call(child, event));
    }

    /** Waits until the deliveries have ended or one fails, and describes what remains. */
    List<String> await(ApplicationContext context) {
        FanoutLifecycle lifecycle =
                context.getBeanProvider(FanoutLifecycle.class).getIfUnique();
        if (lifecycle == null
                || !lifecycle.isRunning()
                || context.getBean(FanoutProperties.class).appendOnly()) {
            return List.of();
        }
        Fanout<?> fanout = context.getBean(Fanout.class);
        ConsumedQueues queues = new ConsumedQueues(context);
        try {
            Awaitility.await()
                    .pollInSameThread()
                    .dontCatchUncaughtExceptions()
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(20))
                    .atMost(TIMEOUT)
                    .until(() -> !failing.isEmpty() || pending(fanout, queues).isEmpty());
        } catch (ConditionTimeoutException late) {
            // The result below describes what is late.
        }
        failing.clear();
        culprits.clear();
        List<String> remaining = pending(fanout, queues);
        for (Status.Child child : EngineAccess.lag(fanout).children()) {
            if (child.parked() > 0) {
                remaining.add("child '" + child.child() + "' has parked events");
            }
        }
        for (String queue : queues.names()) {
            if (queues.depths(fanout.queue(queue)).stream().anyMatch(depth -> depth.dead() > 0)) {
                remaining.add("queue '" + queue + "' has dead items");
            }
        }
        return remaining;
    }

    private static List<String> pending(Fanout<?> fanout, ConsumedQueues queues) {
        List<String> pending = new ArrayList<>(FanoutTester.backlog(EngineAccess.lag(fanout)));
        for (String queue : queues.names()) {
            if (queues.depths(fanout.queue(queue)).stream().anyMatch(depth -> depth.items() > 0)) {
                pending.add("queue '" + queue + "' has items");
            }
        }
        return pending;
    }
}
