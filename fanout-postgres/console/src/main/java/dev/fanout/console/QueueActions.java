// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.ParkedEntities;
import dev.fanout.Queue;
import java.time.Instant;
import java.util.function.Supplier;

/** The actions on a queue's instances. */
record QueueActions(Exchange exchange, String child) {

    Action parse() {
        Queue queue = exchange.fanout().queue(child);
        Instant until = exchange.until();
        String tenant = exchange.tenant();
        String id = exchange.required("instance");
        return switch (exchange.actionName()) {
            case "pause-instance" -> action(Result.INSTANCE_PAUSED, () -> queue.pause(tenant, id) ? 1L : 0L);
            case "resume-instance" -> action(Result.INSTANCE_RESUMED, () -> queue.resume(tenant, id) ? 1L : 0L);
            case "retry-instance" -> action(Result.RETRYING, () -> queue.retryNow(tenant, id));
            default ->
                action(Result.REQUEUED, () -> {
                    ParkedEntities parked = queue.parked(tenant, id);
                    return until == null ? parked.requeue() : parked.requeueUntil(until);
                });
        };
    }

    private Action action(Result result, Supplier<Long> change) {
        String tenant = exchange.tenant();
        String instance = exchange.required("instance");
        return new Action(
                "child=" + Action.quoted(child) + " tenant=" + Action.quoted(tenant) + " instance="
                        + Action.quoted(instance),
                null,
                exchange.url("/queue", "name", child, "tenant", tenant, "instance", instance),
                result,
                change);
    }
}
