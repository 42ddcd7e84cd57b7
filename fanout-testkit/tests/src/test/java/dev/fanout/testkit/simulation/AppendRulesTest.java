// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Entity;
import dev.fanout.EntityRef;
import dev.fanout.StoreUnavailableException;
import dev.fanout.WakeMode;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Store;
import dev.fanout.testkit.internal.ForwardingStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Test;

/** The rules of appends, in a cluster whose only child is down most of the time. */
class AppendRulesTest {

    private static final Options CHILD_DOWN = new Options(
            1,
            1,
            1,
            1,
            2,
            false,
            List.of("search"),
            Set.of(Fault.FOREIGN_OUTAGES),
            Duration.ofSeconds(10),
            Duration.ofMillis(200),
            Duration.ofSeconds(4),
            8,
            WakeMode.ALWAYS,
            false,
            Set.of());

    @Test
    void appends_succeed_at_once_with_every_child_down() {
        run((store, append) -> append);
    }

    @Test
    void an_append_that_is_refused_while_a_child_is_down_is_caught() {
        assertThatThrownBy(() -> run((store, append) -> {
                    if (isChildDown(store)) {
                        throw new StoreUnavailableException("a child is down", null);
                    }
                    return append;
                }))
                .hasMessageContainingAll("breaks APPEND", "was refused");
    }

    @Test
    void an_append_that_waits_a_nanosecond_for_a_child_is_caught() {
        assertThatThrownBy(() -> run((store, append) -> {
                    if (isChildDown(store)) {
                        store.platform().await(new CompletableFuture<>(), 1);
                    }
                    return append;
                }))
                .hasMessageContainingAll("breaks APPEND", "waited");
    }

    @Test
    void an_event_without_its_state_is_caught() {
        assertThatThrownBy(() -> run((store, one) -> new EntityAppend(
                        one.entity(), one.expecting(), one.sourceVersion(), Optional.empty(), one.events(), one.key())))
                .hasMessageContaining("breaks NO_ORPHAN");
    }

    private static boolean isChildDown(Store<?> store) {
        return store.lag().read().places().stream()
                .anyMatch(place -> place.age().toSeconds() >= 2);
    }

    private static void run(BiFunction<Store<?>, EntityAppend, EntityAppend> before) {
        Simulation.of(CHILD_DOWN)
                .stores(store -> new ForwardingStore<>(store) {
                    @Override
                    public Appends<MemoryTransaction> appends() {
                        return new Changed<>(store, before);
                    }

                    @Override
                    public Cursors<MemoryTransaction> cursors() {
                        return store.cursors();
                    }
                })
                .run();
    }

    private record Changed<T>(Store<T> store, BiFunction<Store<?>, EntityAppend, EntityAppend> before)
            implements Appends<T> {

        @Override
        public List<Result> append(T tx, List<EntityAppend> batch) {
            return store.appends()
                    .append(
                            tx,
                            batch.stream().map(one -> before.apply(store, one)).toList());
        }

        @Override
        public void countIgnored(T tx, Layout.Attachment attachment, int appends) {
            store.appends().countIgnored(tx, attachment, appends);
        }

        @Override
        public Optional<Entity> find(T tx, EntityRef entity) {
            return store.appends().find(tx, entity);
        }

        @Override
        public Optional<Layout> layout(T tx) {
            return store.appends().layout(tx);
        }

        @Override
        public <R> R inTransaction(Work<T, R> work) throws Exception {
            return store.appends().inTransaction(work);
        }
    }
}
