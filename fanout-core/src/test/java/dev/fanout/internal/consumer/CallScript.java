// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.failure.ItemFailures;
import dev.fanout.internal.store.AttemptLimit;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.InstanceQueue;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;

/**
 * Feeds the {@link LastCalls} of a consumer of several instances with calls such as {@code "slow-refused retry-ok"}.
 *
 * <p>A call ends as {@code ok}, {@code refused}, {@code bug}, {@code outage} or {@code deferred} (by 7 s), and has an item of its own. It
 * is a quick first attempt, unless it is {@code slow}, a {@code retry}, or {@code overlapping}, which began before all other calls.
 */
final class CallScript {

    private static final long START = Duration.ofHours(1).toNanos();

    final LastCalls lastCalls;
    long now = START;
    private long items;

    CallScript(boolean backsOffByInstance) {
        Settings settings = Settings.defaults();
        FailurePolicy policy =
                new FailurePolicy(List.of(), List.of(), List.of(), false, backsOffByInstance, AttemptLimit.NONE);
        lastCalls = new LastCalls(new ItemFailures(() -> policy, settings), settings, 0);
        lastCalls.serveSeveral(List.of(), 0);
    }

    static InstanceQueue line(long instance) {
        return new InstanceQueue(instance, "tenant", "instance" + instance);
    }

    /** Returns an item of a new entity. */
    ClaimedItem item(long instance) {
        items++;
        return new ClaimedItem("queue", line(instance), new Claim(instance, items, 1, items, 1, 0), null);
    }

    /** Returns whether the last call passes a failure. */
    boolean run(long instance, String calls) {
        boolean passes = false;
        for (String call : calls.split(" ", -1)) {
            long begun = now + 1;
            if (call.startsWith("overlapping")) {
                begun = START / 2;
            } else {
                now += Duration.ofMillis(call.contains("slow") ? 2_000 : 10).toNanos();
            }
            passes = lastCalls.ended(item(instance), call.contains("retry"), outcome(call), begun, now);
        }
        return passes;
    }

    private static Outcome outcome(String call) {
        return switch (call.substring(call.lastIndexOf('-') + 1)) {
            case "ok" -> Outcome.applied();
            case "refused" -> Outcome.failed(new ConnectException("refused"));
            case "bug" -> Outcome.failed(new IllegalArgumentException("bug"));
            case "outage" -> Outcome.failed(new OutageException("down", null));
            case "deferred" -> Outcome.retry(Duration.ofSeconds(7));
            default -> throw new IllegalArgumentException(call);
        };
    }
}
