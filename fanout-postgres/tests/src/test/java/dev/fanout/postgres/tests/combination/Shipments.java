// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.combination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutListener;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * A projection and a consumer without any option for failures. They have a bug for some events: the projection until it has
 * parked the event, and the consumer for two calls. No operator requeues them, so only the default retries can deliver those.
 */
final class Shipments implements FanoutListener {

    static final String CHILD = "shipments";

    private static final String QUEUE = "shipment-jobs";
    private static final String INSTANCE = "courier";
    private static final String DAMAGED = "shipment.damaged";
    private static final int SHIPMENTS = 3;

    private final List<String> appended = new ArrayList<>();
    private final Set<String> parked = ConcurrentHashMap.newKeySet();
    private final Map<String, Integer> consumerCalls = new ConcurrentHashMap<>();
    private final Queue<String> projected = new ConcurrentLinkedQueue<>();
    private final Queue<String> consumed = new ConcurrentLinkedQueue<>();
    private int damaged;

    void declare(FanoutBuilder<Connection> builder) {
        builder.listener(this).stream(CHILD, s -> s.entities("shipment"))
                .child(CHILD, c -> c.of(CHILD).projection(this::project))
                .child(QUEUE, c -> c.of(CHILD).queue());
    }

    /** MUST precede the first write, because an instance receives only later events. */
    void consume(Fanout<Connection> node) {
        node.queue(QUEUE).register(InstanceSpec.of(CHILD, INSTANCE));
        node.queue(QUEUE).consume(ConsumerSpec.of(item -> consume(item.event())));
    }

    private Outcome project(Event event) {
        if (event.type().equals(DAMAGED) && !parked.contains(key(event))) {
            throw new IllegalStateException("the projection has a bug");
        }
        projected.add(key(event));
        return Outcome.applied();
    }

    private Outcome consume(Event event) {
        if (event.type().equals(DAMAGED) && consumerCalls.merge(key(event), 1, Integer::sum) <= 2) {
            throw new IllegalStateException("the consumer has a bug");
        }
        consumed.add(key(event));
        return Outcome.applied();
    }

    @Override
    public void parked(String child, int partition, Event event, String cause) {
        if (child.equals(CHILD)) {
            parked.add(key(event));
        }
    }

    /** Appends an event to every shipment. */
    void write(Fanout<Connection> fanout) throws Exception {
        for (int id = 0; id < SHIPMENTS; id++) {
            append(fanout, id, "shipment.moved");
        }
    }

    /** Appends an event that fails, and later ones that must not pass it. Each shipment fails at most once, to bound the wait. */
    void damage(Fanout<Connection> fanout) throws Exception {
        if (damaged < SHIPMENTS - 1) {
            append(fanout, damaged++, DAMAGED);
            write(fanout);
        }
    }

    private void append(Fanout<Connection> fanout, int id, String type) throws Exception {
        Append append = Append.to(new EntityRef(CHILD, "shipment", "" + id)).eventJson(type, "{}");
        appended.add(
                id + "/" + fanout.inTransaction(tx -> fanout.append(tx, append)).version());
    }

    private static String key(Event event) {
        return event.entity().id() + "/" + event.version();
    }

    /** A takeover may repeat events, so this compares their first deliveries. */
    void assertDeliveredInOrder() {
        assertThat(parked).as("parked shipments").hasSize(damaged).isNotEmpty();
        for (int id = 0; id < SHIPMENTS; id++) {
            assertThat(of(id, projected)).as("projected").isEqualTo(of(id, appended));
            assertThat(of(id, consumed)).as("consumed").isEqualTo(of(id, appended));
        }
    }

    private static List<String> of(int id, Collection<String> keys) {
        return keys.stream().filter(key -> key.startsWith(id + "/")).distinct().toList();
    }
}
