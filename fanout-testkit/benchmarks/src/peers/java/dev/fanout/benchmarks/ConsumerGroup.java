// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Starts and stops a peer's independent consumers together. Starting 32 takes seconds, which a drain must not include,
 * so each waits at its first event until all are ready.
 */
final class ConsumerGroup implements Way.Delivery {

    /** One consumer. */
    interface Member {

        /** Starts the consumer without waiting for it. */
        void start();

        boolean ready();

        /** Signals that all consumers are ready. May be called repeatedly. */
        default void release() {}

        long acknowledged();

        void close();
    }

    private final AtomicLong readyAt = new AtomicLong();
    private final Set<Integer> readyConsumers = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Void> allReady = new CompletableFuture<>();
    private final List<Member> members = new ArrayList<>();

    private ConsumerGroup() {}

    static ConsumerGroup start(int consumers, Way.Handler handler, BiFunction<Integer, Way.Handler, Member> factory) {
        ConsumerGroup group = new ConsumerGroup();
        for (int consumer = 0; consumer < consumers; consumer++) {
            group.members.add(factory.apply(consumer, group.gated(consumer, handler)));
        }
        try {
            group.startMembers();
        } catch (RuntimeException e) {
            try (group) {
                throw e;
            }
        }
        return group;
    }

    private Way.Handler gated(int consumer, Way.Handler handler) {
        return (entity, version) -> {
            if (!allReady.isDone()) {
                markReady(consumer);
                allReady.join();
            }
            handler.handle(entity, version);
        };
    }

    private void startMembers() {
        try {
            inParallel(Member::start);
            IntStream.range(0, members.size()).forEach(consumer -> {
                Bench.await(
                        "a consumer that is ready",
                        () -> readyConsumers.contains(consumer)
                                || members.get(consumer).ready());
                markReady(consumer);
            });
        } finally {
            release();
        }
    }

    private void markReady(int consumer) {
        readyConsumers.add(consumer);
        if (readyConsumers.size() == members.size()) {
            release();
        }
    }

    private void release() {
        readyAt.compareAndSet(0, System.nanoTime());
        allReady.complete(null);
        members.forEach(Member::release);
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
