// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Children.Child;
import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.Settings;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.LongStream;

/** A derived store that keeps all it was told, and what it should hold. */
abstract class ShelfScene extends ThreadedScene {

    /** A copy that serves no longer is dropped the length of a lease later. */
    static final Settings BRISK = Settings.defaults()
            .retryBackoff(Duration.ofMillis(5))
            .reconcileInterval(Duration.ofMillis(100))
            .heartbeatInterval(Duration.ofMillis(200))
            .leaseLength(Duration.ofSeconds(1));

    final Shelf shelf = new Shelf();
    final Map<String, Long> versions = new TreeMap<>();

    Fanout<MemoryTransaction> withShelf() {
        return started(b -> b.settings(BRISK).child("shelf", c -> c.of("assets").selfGated(shelf)));
    }

    Appended change(Fanout<MemoryTransaction> fanout, String id) throws Exception {
        Appended appended = append(fanout, Append.to("asset", id).event("asset.changed", Map.of()));
        versions.merge(id, appended.version(), Math::max);
        return appended;
    }

    void changeMany(Fanout<MemoryTransaction> fanout, int assets, int times) throws Exception {
        for (int i = 0; i < assets * times; i++) {
            change(fanout, "a" + i % assets);
        }
    }

    /** Of each asset all versions once, in order. */
    Map<String, List<Long>> everything() {
        Map<String, List<Long>> all = new TreeMap<>();
        versions.forEach((id, last) ->
                all.put(id, LongStream.rangeClosed(1, last).boxed().toList()));
        return all;
    }

    Rebuild ended(Fanout<MemoryTransaction> fanout) {
        Rebuild end = fanout.rebuilds().await("shelf", LONG, progress -> {}).orElseThrow();
        assertThat(end.state().isOver()).as(end.toString()).isTrue();
        return end;
    }

    static Child listed(Fanout<MemoryTransaction> fanout, String child) {
        return fanout.children().list().stream()
                .filter(one -> one.name().equals(child))
                .findFirst()
                .orElseThrow();
    }

    static void hold(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        }
    }
}
