// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.Queue.Instance;
import dev.fanout.Queue.State;
import dev.fanout.internal.store.Queues;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Instances that start at the beginning, and are registered at an awkward moment. */
@Timeout(120)
class LateInstancesTest extends ThreadedScene {

    private static final String QUEUE = "reviews";

    private final AtomicReference<Runnable> between = new AtomicReference<>(() -> {});

    @Test
    void one_that_is_registered_while_its_queue_learns_of_another_gets_what_was_there_before() throws Exception {
        Fanout<MemoryTransaction> fanout =
                keep(Fanout.builder(interrupted().asStore()).stream("assets", s -> s.entities("asset"))
                        .child(QUEUE, c -> c.of("assets").queue())
                        .build());
        fanout.start();
        append(fanout, Append.to("asset", "a").event("asset.made", 1));
        awaitDrained(fanout);
        Queue queue = fanout.queue(QUEUE);
        between.set(() -> queue.register(InstanceSpec.of("second").fromBeginning()));
        queue.register(InstanceSpec.of("first").fromBeginning());

        await().atMost(LONG)
                .until(
                        () -> queue.instances(10).stream().map(Instance::state).toList(),
                        List.of(State.FLOWING, State.FLOWING)::equals);
        assertThat(queue.depths(10)).extracting(Queue.Depth::items).containsExactly(1L, 1L);
    }

    /** Something happens once between the look at a queue's instances and that at those that are behind. */
    private Storage<MemoryTransaction> interrupted() {
        return Intercepted.store(Storage.of(database.connect()), Queues.class, call -> {
            if (call.is("behind")) {
                between.getAndSet(() -> {}).run();
            }
            return call.proceed();
        });
    }
}
