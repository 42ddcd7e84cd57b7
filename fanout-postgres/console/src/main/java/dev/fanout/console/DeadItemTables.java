// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Queue;
import dev.fanout.internal.bridge.DeadItemOperations;
import dev.fanout.internal.bridge.DeadItemOperations.Review;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.Claims.DeadSelection;
import dev.fanout.internal.store.ParkedCause;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The causes and the oldest dead items of one instance, or of a whole queue if the tenant and the instance are empty. */
record DeadItemTables(Exchange exchange, String queue, String tenant, String instance) {

    private static final int MAX_CAUSES = 20;
    private static final int ROWS = 100;

    /** Returns the values of the template {@code dead-items}, or null if no item is dead. */
    @Nullable
    Model model() {
        Queue api = exchange.fanout().queue(queue);
        DeadItemOperations operations = EngineAccess.of(api);
        boolean whole = instance.isEmpty();
        Review all = operations.review(whole ? DeadSelection.of(null, null) : DeadSelection.of(tenant, instance));
        if (all.items().isEmpty()) {
            return null;
        }
        String cause = exchange.optional("cause");
        Review chosen = all.withCause(cause.isEmpty() ? null : cause);
        List<ParkedCause> causes = all.causes();
        // A review lacks the cause chains.
        List<Queue.Dead> items =
                whole || !cause.isEmpty() ? operations.load(chosen.first(ROWS)) : api.dead(tenant, instance, ROWS);
        return new Model()
                .with("queue", queue)
                .with("whole", whole)
                .with("requeueAll", button("Requeue all…", "requeue-dead", "scope", "all"))
                .withRows("causes", causes, MAX_CAUSES, this::cause)
                .with("moreCauses", causes.size() > MAX_CAUSES ? MAX_CAUSES : 0)
                .with("readLimit", all.truncated() ? (long) DeadItemOperations.MAX_ITEMS : 0)
                .with("allUrl", cause.isEmpty() ? "" : url(""))
                .withRows("items", items, this::item)
                .with("cutAt", chosen.items().size() > ROWS ? ROWS : 0);
    }

    private String url(String cause) {
        return exchange.url(
                        instance.isEmpty() ? "/queues" : "/queue",
                        "name",
                        queue,
                        "tenant",
                        tenant,
                        "instance",
                        instance,
                        "cause",
                        cause)
                + "#dead-" + queue;
    }

    private @Nullable Model button(String label, String action, String... scope) {
        Stream<String> owner = Stream.of("child", queue, "tenant", tenant, "instance", instance);
        return exchange.button(
                label, action, Stream.concat(owner, Stream.of(scope)).toArray(String[]::new));
    }

    private Model cause(ParkedCause cause) {
        return new Model()
                .with("key", cause.key())
                .with("cause", cause.example())
                .with("count", cause.entities())
                .with("at", Formats.time(cause.oldest()))
                .with("chosen", cause.key().equals(exchange.optional("cause")))
                .with("url", url(cause.key()))
                .with("requeue", button("Requeue…", "requeue-dead", "scope", "cause", "cause", cause.key()))
                .with("discard", button("Discard…", "discard-dead", "scope", "cause", "cause", cause.key()));
    }

    private Model item(Queue.Dead dead) {
        Queue.Item item = dead.item();
        Event event = item.event();
        EntityRef entity = event.entity();
        DeadItemTables own = new DeadItemTables(exchange, queue, item.tenant(), item.instance());
        String[] scope = {"scope", "item", "type", entity.type(), "id", entity.id(), "version", "" + event.version()};
        return new Model()
                .with("key", event.id() + " " + item.instance())
                .with("id", entity.id())
                .with("entity", exchange.entityLink(entity).with("tenant", ""))
                .with("instance", item.instance())
                .with("tenant", item.tenant())
                .with("instanceUrl", own.url(""))
                .with("eventType", event.type())
                .with("version", event.version())
                .with("cause", dead.cause().lines().findFirst().orElse(""))
                .with("chain", dead.cause().contains("\n") ? dead.cause() : "")
                .with("at", Formats.time(dead.diedAt()))
                .with("payload", instance.isEmpty() ? null : exchange.payload(event))
                .with("requeue", own.button("Requeue…", "requeue-dead", scope))
                .with("discard", own.button("Discard…", "discard-dead", scope));
    }
}
