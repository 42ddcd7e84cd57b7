// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A resting instance with a backlog costs no single claim, and a manual retry from another process still reaches it. */
@Tag("long")
class RestingInstancesCostTest extends VirtualScene {

    /** More than one scan or one claim covers. */
    private static final int RESTING = 1_200;

    private final Fanout<MemoryTransaction> operator = build(Storage.of(connect()));
    private final List<String> called = new ArrayList<>();
    private final List<Object> claimedSingly = new ArrayList<>();
    private Fanout<MemoryTransaction> consumer;
    private int entities;

    @BeforeEach
    void restAllButOneInstance() {
        consumer = build(Intercepted.store(Storage.of(connect()), Claims.class, call -> {
            if (call.is("claim")) {
                claimedSingly.addAll((List<?>) call.arguments()[0]);
            }
            return call.proceed();
        }));
        consumer.start();
        time.pass(SECOND.multipliedBy(2));
        Queue queue = consumer.queue("hooks");
        queue.register(IntStream.range(0, RESTING)
                .mapToObj(i -> InstanceSpec.of("resting" + i)
                        .filter(Filter.type("throttled"))
                        .inFlight(1))
                .toList());
        queue.register(InstanceSpec.of("healthy").filter(Filter.type("accepted")));
        queue.consume(ConsumerSpec.of(item -> {
            called.add(item.instance());
            return item.instance().equals("healthy") ? Outcome.applied() : Outcome.retry(HOUR);
        }));
        send("throttled");
        send("throttled");
        time.pass(SECOND.multipliedBy(10));
        assertThat(called).hasSize(RESTING).doesNotHaveDuplicates();
        called.clear();
        claimedSingly.clear();
    }

    @Test
    void resting_instances_get_no_single_claims_beside_a_healthy_one() {
        int events = 100;
        for (int i = 0; i < events; i++) {
            send("accepted");
            time.pass(Duration.ofMillis(100));
        }
        time.pass(SECOND);

        assertThat(called).hasSize(events).containsOnly("healthy");
        assertThat(claimedSingly.size()).isLessThanOrEqualTo(events);
    }

    /** A poll may scan only one page, and these instances fill two. */
    @Test
    void retry_now_in_another_process_reaches_a_resting_instance_within_one_poll_interval_per_page() {
        for (int i : List.of(0, 500, 999, 1_000, RESTING - 1)) {
            String instance = "resting" + i;
            time.pass(Duration.ofMillis(370));
            operator.queue("hooks").retryNow(EntityRef.DEFAULT_TENANT, instance);

            assertThat(time.passUntil(() -> called.contains(instance), MINUTE))
                    .isLessThanOrEqualTo(SECOND.multipliedBy(2));
        }
        assertThat(called).hasSize(5);
    }

    private void send(String type) {
        try (MemoryTransaction tx = database.begin()) {
            consumer.append(tx, Append.to("asset", "a" + entities++).event(type, null));
            tx.commit();
        }
    }

    private static Fanout<MemoryTransaction> build(Storage<MemoryTransaction> store) {
        return Fanout.builder(store.asStore()).stream("assets", s -> s.entities("asset"))
                .child("hooks", c -> c.of("assets").queue().backOffByInstance())
                .build();
    }
}
