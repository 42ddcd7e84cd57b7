// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Starts and stops a peer's independent consumers together. To exclude start-up time, the group is ready only when all
 * of them are, or when one receives an event.
 */
final class ConsumerGroup implements Way.Delivery {

    /** One consumer. */
    interface Member {

        /** Starts the consumer without waiting for it. */
        void start();

        boolean ready();

        long acknowledged();

        void close();
    }

    private final AtomicLong readyAt = new AtomicLong();
    private final List<Member> members;

    private ConsumerGroup(int consumers, Way.Handler handler, BiFunction<Integer, Way.Handler, Member> factory) {
        Way.Handler marking = (entity, version) -> {
            markReady();
            handler.handle(entity, version);
        };
        this.members = IntStream.range(0, consumers)
                .mapToObj(consumer -> factory.apply(consumer, marking))
                .toList();
    }

    static ConsumerGroup start(int consumers, Way.Handler handler, BiFunction<Integer, Way.Handler, Member> factory) {
        ConsumerGroup group = new ConsumerGroup(consumers, handler, factory);
        try {
            group.inParallel(Member::start);
            group.members.forEach(member -> Bench.await("a consumer that is ready", member::ready));
        } catch (RuntimeException e) {
            try (group) {
                throw e;
            }
        }
        group.markReady();
        return group;
    }

    private void markReady() {
        if (readyAt.get() == 0) {
            readyAt.compareAndSet(0, System.nanoTime());
        }
    }

    @Override
    public long acknowledged() {
        return members.stream().mapToLong(Member::acknowledged).min().orElseThrow();
    }

    @Override
    public long readyAt() {
        return readyAt.get();
    }

    @Override
    public void close() {
        inParallel(Member::close);
    }

    private void inParallel(Consumer<Member> action) {
        CompletableFuture.allOf(members.stream()
                        .map(member -> CompletableFuture.runAsync(
                                () -> action.accept(member), task -> new Thread(task).start()))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
    }
}
