// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.WakeMode;
import dev.fanout.spi.Wakes;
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
final class Switchboard {

    private final Set<MemoryWakes> listening = new LinkedHashSet<>();
    private final Map<Integer, MemoryWakes> lanes = new HashMap<>();
    private final List<Notification> pending = new ArrayList<>();
    private Supplier<List<Duration>> arrivals = () -> List.of(Duration.ZERO);

    /** A notification sent on commit to every node other than {@code except}. */
    private record Notification(@Nullable MemoryWakes except, Consumer<Wakes.Hearer> what) {}

    void arrivals(Supplier<List<Duration>> decided) {
        arrivals = decided;
    }

    boolean hasPending() {
        return !pending.isEmpty();
    }

    void forget() {
        pending.clear();
    }

    void send() {
        pending.forEach(this::send);
        pending.clear();
    }

    private void send(Notification notification) {
        listening.stream()
                .filter(node -> node != notification.except())
                .forEach(node -> arrivals.get().forEach(after -> node.hear(after, notification.what())));
    }

    void crash() {
        lanes.clear();
        listening.forEach(MemoryWakes::disconnected);
    }

    void restart() {
        listening.forEach(MemoryWakes::reconnect);
    }

    void join(MemoryWakes node) {
        listening.add(node);
    }

    void leave(MemoryWakes node) {
        listening.remove(node);
        letGo(node);
    }

    void letGo(MemoryWakes node) {
        lanes.values().removeIf(holder -> holder == node);
    }

    boolean listens(MemoryWakes node) {
        return listening.contains(node);
    }

    boolean held(int lane) {
        return lanes.containsKey(lane);
    }

    boolean hold(MemoryWakes node, int lane) {
        return listens(node) && (lanes.putIfAbsent(lane, node) == null || lanes.get(lane) == node);
    }

    boolean letGo(MemoryWakes node, int lane) {
        return lanes.remove(lane, node);
    }

    void appended(int lane) {
        tell(null, hearer -> hearer.appended(lane));
    }

    boolean asleep(int lane, WakeMode mode) {
        return mode == WakeMode.ALWAYS || (mode == WakeMode.ADAPTIVE && !held(lane));
    }

    void asked() {
        tell(null, Wakes.Hearer::asked);
    }

    void published(MemoryWakes by) {
        tell(by, Wakes.Hearer::published);
    }

    void changed() {
        tell(null, Wakes.Hearer::released);
    }

    void released(MemoryWakes by) {
        tell(by, Wakes.Hearer::released);
    }

    void called(Wakes.Awaited awaited) {
        tell(null, hearer -> hearer.called(awaited));
    }

    void answered(Wakes.Awaited awaited) {
        tell(null, hearer -> hearer.answered(awaited));
    }

    private void tell(@Nullable MemoryWakes except, Consumer<Wakes.Hearer> what) {
        pending.add(new Notification(except, what));
    }
}
