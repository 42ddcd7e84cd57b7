// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;

/** Engines with real threads on a store in memory. */
abstract class ThreadedScene {

    static final Duration LONG = Duration.ofSeconds(30);

    final MemoryDatabase database = MemoryDatabase.create();
    final List<Fanout<MemoryTransaction>> engines = new ArrayList<>();
    final Deliveries search = new Deliveries();

    @AfterEach
    void close() {
        engines.forEach(Fanout::close);
    }

    Fanout<MemoryTransaction> started(UnaryOperator<FanoutBuilder<MemoryTransaction>> more) {
        Fanout<MemoryTransaction> fanout = built(more);
        fanout.start();
        return fanout;
    }

    Fanout<MemoryTransaction> built(UnaryOperator<FanoutBuilder<MemoryTransaction>> more) {
        return keep(base(database.connect(), search, more).build());
    }

    Fanout<MemoryTransaction> keep(Fanout<MemoryTransaction> fanout) {
        engines.add(fanout);
        return fanout;
    }

    static FanoutBuilder<MemoryTransaction> base(
            MemoryStore store, Projection search, UnaryOperator<FanoutBuilder<MemoryTransaction>> more) {
        return more.apply(
                Fanout.builder(store).stream("assets", s -> s.entities("asset").partitions(4))
                        .child("search", c -> c.of("assets").projection(search))
                        .settings(Settings.defaults()
                                .retryBackoff(Duration.ofMillis(5))
                                .retryBackoffCap(Duration.ofMillis(200))
                                .reconcileInterval(Duration.ofMillis(100))
                                .heartbeatInterval(Duration.ofMillis(500))));
    }

    static Appended append(Fanout<MemoryTransaction> fanout, Append append) throws Exception {
        return fanout.inTransaction(tx -> fanout.append(tx, append));
    }

    static void awaitDrained(Fanout<MemoryTransaction> fanout) {
        await().atMost(LONG)
                .pollInterval(Duration.ofMillis(10))
                .until(() -> fanout.status().isDrained());
    }

    static void assertConserved(Status status, long published) {
        status.children().stream().map(Status.Child::child).distinct().forEach(child -> {
            List<Status.Child> partitions = status.children().stream()
                    .filter(one -> one.child().equals(child))
                    .toList();
            assertThat(partitions.stream().mapToLong(Status.Child::head).sum()).isEqualTo(published);
            assertThat(partitions)
                    .allSatisfy(
                            one -> assertThat(one.applied() + one.gated() + one.skipped() + one.lost() + one.pending())
                                    .isEqualTo(one.head()));
        });
    }

    static long sum(Status status, ToLongFunction<Status.Child> count) {
        return status.children().stream().mapToLong(count).sum();
    }
}
