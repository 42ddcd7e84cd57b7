// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.WakeMode;
import dev.fanout.internal.store.Notifications;
import dev.fanout.internal.store.PendingChanges;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Tracks listening nodes and lane holders, and routes notifications. */
final class NotificationBus {

    private final Set<MemoryNotifications> listening = new LinkedHashSet<>();
    private final Map<Integer, MemoryNotifications> lanes = new HashMap<>();
    private final List<Notification> pending = new ArrayList<>();
    private Supplier<List<Duration>> deliveryDelays = () -> List.of(Duration.ZERO);

    /** A notification sent on commit to every node other than {@code except}. */
    private record Notification(@Nullable MemoryNotifications except, Consumer<Notifications.Listener> callback) {}

    void deliveryDelays(Supplier<List<Duration>> delays) {
        deliveryDelays = delays;
    }

    boolean hasPending() {
        return !pending.isEmpty();
    }

    void discardPending() {
        pending.clear();
    }

    void send() {
        pending.forEach(this::send);
        pending.clear();
    }

    private void send(Notification notification) {
        listening.stream()
                .filter(node -> node != notification.except())
                .forEach(node -> deliveryDelays.get().forEach(after -> node.receive(after, notification.callback())));
    }

    void crash() {
        lanes.clear();
        listening.forEach(MemoryNotifications::disconnected);
    }

    void restart() {
        listening.forEach(MemoryNotifications::reconnect);
    }

    void join(MemoryNotifications node) {
        listening.add(node);
    }

    void leave(MemoryNotifications node) {
        listening.remove(node);
        releaseLanes(node);
    }

    void releaseLanes(MemoryNotifications node) {
        lanes.values().removeIf(holder -> holder == node);
    }

    boolean isListening(MemoryNotifications node) {
        return listening.contains(node);
    }

    boolean isLocked(int lane) {
        return lanes.containsKey(lane);
    }

    boolean lock(MemoryNotifications node, int lane) {
        return isListening(node) && (lanes.putIfAbsent(lane, node) == null || lanes.get(lane) == node);
    }

    boolean releaseLanes(MemoryNotifications node, int lane) {
        return lanes.remove(lane, node);
    }

    void appended(int lane) {
        enqueue(null, listener -> listener.appended(lane));
    }

    void appended(int lane, long transaction) {
        enqueue(null, listener -> listener.appended(lane, transaction));
    }

    boolean needsWake(int lane, WakeMode mode) {
        return mode == WakeMode.ALWAYS || (mode == WakeMode.ADAPTIVE && !isLocked(lane));
    }

    void changesCommitted(String definition) {
        enqueue(null, listener -> {
            if (listener instanceof PendingChanges.Listener documents) {
                documents.changesCommitted(definition);
            }
        });
    }

    void requested() {
        enqueue(null, Notifications.Listener::asked);
    }

    void published(MemoryNotifications sender, Set<Integer> streams) {
        enqueue(sender, listener -> listener.published(streams));
    }

    void changed() {
        enqueue(null, Notifications.Listener::released);
    }

    void released(MemoryNotifications sender) {
        enqueue(sender, Notifications.Listener::released);
    }

    void called(Notifications.Awaited awaited) {
        enqueue(null, listener -> listener.called(awaited));
    }

    void answered(Notifications.Awaited awaited) {
        enqueue(null, listener -> listener.answered(awaited));
    }

    private void enqueue(@Nullable MemoryNotifications except, Consumer<Notifications.Listener> callback) {
        pending.add(new Notification(except, callback));
    }
}
