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
import dev.fanout.spi.Appends;
import dev.fanout.spi.Blocks;
import dev.fanout.spi.Cursors;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Queues;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.spi.ForwardingStore;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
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
                keep(Fanout.builder(new Interrupted(database.connect())).stream("assets", s -> s.entities("asset"))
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
    private final class Interrupted extends ForwardingStore<MemoryTransaction> {

        private final MemoryStore store;

        Interrupted(MemoryStore store) {
            super(store);
            this.store = store;
        }

        @Override
        public Appends<MemoryTransaction> appends() {
            return store.appends();
        }

        @Override
        public Cursors<MemoryTransaction> cursors() {
            return store.cursors();
        }

        @Override
        public Queues queues() {
            return new InterruptedQueues(store.queues());
        }
    }

    private final class InterruptedQueues implements Queues {

        private final Queues queues;

        InterruptedQueues(Queues queues) {
            this.queues = queues;
        }

        @Override
        public List<Behind> behind(Attachment attachment, int partition) {
            between.getAndSet(() -> {}).run();
            return queues.behind(attachment, partition);
        }

        @Override
        public OptionalInt register(String queue, List<Registration> instances) {
            return queues.register(queue, instances);
        }

        @Override
        public boolean remove(String queue, String tenant, String id) {
            return queues.remove(queue, tenant, id);
        }

        @Override
        public List<Instance> list(String queue, String tenant, int limit) {
            return queues.list(queue, tenant, limit);
        }

        @Override
        public Map<String, Set<String>> functions() {
            return queues.functions();
        }

        @Override
        public List<Subscription> changes(String queue, long since, int limit) {
            return queues.changes(queue, since, limit);
        }

        @Override
        public Blocks blocks() {
            return queues.blocks();
        }

        @Override
        public long horizon(Attachment attachment, int partition) {
            return queues.horizon(attachment, partition);
        }

        @Override
        public Map<Long, Integer> depths(Collection<Long> instances, int atMost) {
            return queues.depths(instances, atMost);
        }
    }
}
