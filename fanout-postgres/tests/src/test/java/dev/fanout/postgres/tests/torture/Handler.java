// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.torture;

import dev.fanout.Consumer;
import dev.fanout.ConsumerSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Queue.Item;
import dev.fanout.postgres.tests.torture.Holds.Point;
import java.time.Duration;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** The consumer of a node that leaves claiming and settling to the engine. Now and then an item fails, or asks for another moment. */
final class Handler implements Worker {

    private static final int ITEMS_PER_FAILURE = 100;
    private static final Duration LATER = Duration.ofMillis(200);
    private static final Duration STOPPING = Duration.ofSeconds(30);

    private final Queue queue;
    private final Witness witness;
    private final Holds holds;
    private final SplittableRandom random;
    private @Nullable Consumer consumer;

    Handler(Queue queue, Witness witness, Holds holds, long seed) {
        this.queue = queue;
        this.witness = witness;
        this.holds = holds;
        this.random = new SplittableRandom(seed);
    }

    @Override
    public void start() {
        consumer = queue.consume(ConsumerSpec.of(this::handle).lease(Claimer.LEASE));
    }

    @Override
    public void stop() {
        if (consumer != null && !consumer.stop(STOPPING)) {
            throw new IllegalStateException("the consumer has not stopped within " + STOPPING);
        }
    }

    private Outcome handle(Item item) throws InterruptedException {
        long no = witness.start(item);
        holds.pass(Point.BEFORE_THE_EFFECT, no);
        int luck = random.nextInt(2 * ITEMS_PER_FAILURE);
        if (luck == 0) {
            throw new IllegalStateException("a failure of the test's");
        }
        holds.pass(Point.AFTER_THE_EFFECT, no);
        return luck == 1 ? Outcome.retry(LATER) : Outcome.applied();
    }
}
