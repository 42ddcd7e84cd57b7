// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.Children;
import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.Status;
import dev.fanout.internal.bridge.EngineAccess;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/** Explains why an engine is not drained. */
final class BacklogCauses {

    private BacklogCauses() {}

    /** Returns a line for each child with a backlog, known causes first, and then the causes that affect all children. */
    static String describe(Fanout<?> fanout, Status status) {
        List<Status.Child> behind = status.children().stream()
                .filter(child -> child.pending() > 0 || child.lag().events() > 0)
                .toList();
        Map<String, String> causes = new LinkedHashMap<>();
        for (Status.Child child : behind) {
            child.failure()
                    .filter(Status.Failure::current)
                    .ifPresent(failure -> causes.putIfAbsent(child.child(), "failed: " + summary(failure)));
        }
        for (Children.Child child : storedChildren(fanout)) {
            List<Status.Child> partitions = behind.stream()
                    .filter(each -> each.child().equals(child.name()))
                    .toList();
            if (child.state() == Children.State.PAUSED && !partitions.isEmpty()) {
                causes.put(child.name(), "is paused. Resume it");
            } else if (!child.delay().isZero()
                    && partitions.stream()
                            .anyMatch(each -> each.pending() > each.lag().events())) {
                causes.putIfAbsent(
                        child.name(),
                        "has a delay of " + child.delay()
                                + ", and events that are not due yet. Shorten the delay in this test");
            }
        }
        for (Status.Child child : behind) {
            child.failure()
                    .ifPresent(failure -> causes.putIfAbsent(
                            child.child(), "failed: " + summary(failure) + " (a retry may have succeeded)"));
        }
        behind.forEach(child -> causes.putIfAbsent(
                child.child(), "has a backlog: it is slow, blocked or being rebuilt, or no node runs it"));

        StringJoiner lines = new StringJoiner("\n").setEmptyValue("the status query took too long");
        causes.forEach((child, cause) -> lines.add("child '" + child + "' " + cause));
        if (EngineAccess.find(fanout).filter(engine -> !engine.isRunning()).isPresent()) {
            lines.add("this engine is not started. Call start(), unless another node runs its children");
        }
        if (status.waiting() > 0) {
            lines.add("unpublished events in the outbox: " + status.waiting());
        }
        return lines.toString();
    }

    private static String summary(Status.Failure failure) {
        return failure.cause().lines().findFirst().orElse("");
    }

    private static List<Children.Child> storedChildren(Fanout<?> fanout) {
        try {
            return fanout.children().list();
        } catch (FanoutException unavailable) {
            // The caller must still get its AssertionError.
            return List.of();
        }
    }
}
