// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.store;

import static org.awaitility.Awaitility.await;

import dev.fanout.internal.store.Notifications;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts what a listener was told. */
final class Heard implements Notifications.Listener {

    private static final Duration PATIENCE = Duration.ofSeconds(20);

    private final AtomicInteger appended = new AtomicInteger();
    private final AtomicInteger published = new AtomicInteger();
    private final AtomicInteger released = new AtomicInteger();
    private final AtomicInteger disconnected = new AtomicInteger();
    private final List<Long> connected = new CopyOnWriteArrayList<>();
    private final Queue<Long> transactions = new ConcurrentLinkedQueue<>();
    private volatile long lastTransaction;

    @Override
    public void appended(int lane) {
        appended.incrementAndGet();
    }

    @Override
    public void appended(int lane, long transaction) {
        transactions.add(transaction);
        lastTransaction = transaction;
        appended(lane);
    }

    /** Returns the ids of the notifying transactions, in commit order. */
    List<Long> transactions() {
        return List.copyOf(transactions);
    }

    long lastTransaction() {
        return lastTransaction;
    }

    @Override
    public void published() {
        published.incrementAndGet();
    }

    @Override
    public void released() {
        released.incrementAndGet();
    }

    @Override
    public void connected() {
        connected.add(System.nanoTime());
    }

    @Override
    public void disconnected() {
        disconnected.incrementAndGet();
    }

    int disconnections() {
        return disconnected.get();
    }

    int appended() {
        return appended.get();
    }

    /** When it was connected, each time. */
    List<Long> connections() {
        return connected;
    }

    void awaitAppended(int times) {
        await().atMost(PATIENCE).until(() -> appended.get() >= times);
    }

    void awaitPublished(int times) {
        await().atMost(PATIENCE).until(() -> published.get() >= times);
    }

    void awaitReleased(int times) {
        await().atMost(PATIENCE).until(() -> released.get() >= times);
    }

    void awaitConnected(int times) {
        await().atMost(PATIENCE).until(() -> connected.size() >= times);
    }
}
