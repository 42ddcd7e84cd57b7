// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.StoreUnavailableException;
import dev.fanout.WakeMode;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.internal.Parts;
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

    private static boolean isChildDown(Storage<?> store) {
        return store.lag().read().places().stream()
                .anyMatch(place -> place.age().toSeconds() >= 2);
    }

    private static void run(BiFunction<Storage<?>, EntityAppend, EntityAppend> before) {
        Simulation.of(CHILD_DOWN)
                .stores(store -> Parts.intercept(store, Appends.class, "append", call -> {
                    List<EntityAppend> batch = call.argument(1);
                    return store.appends()
                            .append(
                                    call.argument(0),
                                    batch.stream()
                                            .map(one -> before.apply(store, one))
                                            .toList());
                }))
                .run();
    }
}
