// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.StoreUnavailableException;
import dev.fanout.spi.Store;
import dev.fanout.spi.internal.DeclaredDelays;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Rollouts that overlap a blue/green rebuild or a database failure. */
class InterruptedRolloutTest extends VirtualScene {

    private final Shelf shelf = new Shelf();

    @Test
    void a_generation_that_a_narrower_release_has_filled_does_not_switch() {
        Fanout<MemoryTransaction> narrow = rollBackAndMissAnEvent();
        narrow.rebuilds().start("view", Rebuilds.Option.BESIDE);
        narrow.children().pause("view"); // holds the switch, but not the backfill
        time.pass(MINUTE);
        narrow.close();

        Fanout<MemoryTransaction> wide = startWide();
        time.pass(SECOND);
        wide.children().resume("view");
        time.pass(MINUTE);

        assertThat(shelf.copy(1).contents()).containsOnlyKeys("b");
        assertThat(shelf.serving).isZero();
        assertThat(wide.status().problems()).anyMatch(problem -> problem.kind().equals("switch_blocked"));
    }

    @Test
    void a_generation_that_only_the_wider_release_has_filled_switches() {
        rollBackAndMissAnEvent().close();

        Fanout<MemoryTransaction> wide = startWide();
        wide.rebuilds().start("view", Rebuilds.Option.BESIDE);
        time.pass(MINUTE);

        assertThat(wide.rebuilds().latest("view")).map(Rebuild::state).contains(Rebuild.State.DONE);
        assertThat(shelf.copy(1).contents()).containsOnlyKeys("a", "b");
    }

    @Test
    void a_node_still_shortens_the_delay_after_it_failed_to_store_its_own() {
        AtomicBoolean failing = new AtomicBoolean(true);
        Fanout<MemoryTransaction> old = start(connect(), child -> child.delay(HOUR));
        time.pass(SECOND);
        start(
                Intercepted.store(connect(), DeclaredDelays.class, call -> {
                    if (call.is("adoptDelay") && failing.getAndSet(false)) {
                        old.children().delay("view", HOUR);
                        throw new StoreUnavailableException("the connection was lost", null);
                    }
                    return call.proceed();
                }),
                child -> child.delay(MINUTE));
        old.children().delay("view", SECOND);
        time.pass(MINUTE);
        assertThat(failing).isFalse();

        old.close();
        time.pass(MINUTE);

        assertThat(connect()
                        .leases()
                        .survey()
                        .layout()
                        .attachment("view")
                        .orElseThrow()
                        .delay())
                .isEqualTo(MINUTE);
    }

    private Fanout<MemoryTransaction> rollBackAndMissAnEvent() {
        startWide().close();
        Fanout<MemoryTransaction> narrow = start(connect(), child -> child.filter(Filter.type("changed")));
        try (MemoryTransaction tx = database.begin()) {
            narrow.append(tx, Append.to("asset", "a").event("noted", null));
            tx.commit();
        }
        append(narrow, "b");
        time.pass(MINUTE);
        return narrow;
    }

    private Fanout<MemoryTransaction> startWide() {
        return start(connect(), child -> child.filter(Filter.type("changed", "noted")));
    }

    private Fanout<MemoryTransaction> start(
            Store<MemoryTransaction> store, UnaryOperator<ChildSpec<MemoryTransaction>> release) {
        Fanout<MemoryTransaction> fanout = Fanout.builder(store).stream(
                        "assets", stream -> stream.entities("asset").partitions(4))
                .child("view", child -> release.apply(child.of("assets").projection(shelf)))
                .build();
        fanout.start();
        return fanout;
    }
}
