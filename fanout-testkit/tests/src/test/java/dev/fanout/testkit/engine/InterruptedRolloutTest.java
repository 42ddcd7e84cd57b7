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
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.FilterHistories;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Rollouts that overlap a rebuild, a reattachment or a database failure. */
@Tag("long")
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
        Fanout<MemoryTransaction> old = start(Storage.of(connect()), child -> child.delay(HOUR));
        time.pass(SECOND);
        start(
                Intercepted.store(Storage.of(connect()), Attachments.class, call -> {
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

        assertThat(Storage.of(connect())
                        .leases()
                        .survey()
                        .layout()
                        .attachment("view")
                        .orElseThrow()
                        .delay())
                .isEqualTo(MINUTE);
    }

    @Test
    void a_child_that_an_old_node_reattaches_receives_the_added_type() {
        Fanout<MemoryTransaction> narrow = start(Storage.of(connect()), child -> child.filter(Filter.type("noted")));
        Fanout<MemoryTransaction> wide = startWide();
        narrow.children().detach("view");
        narrow.children().attach("view");
        time.pass(MINUTE);

        String[] ids = "a b c d e f g h".split(" ");
        append(wide, ids);
        time.pass(MINUTE);

        assertThat(shelf.contents()).containsOnlyKeys(ids);
    }

    @Test
    void a_rebuild_by_an_old_node_does_not_lose_the_mark_of_a_stalled_wider_node() {
        Fanout<MemoryTransaction> narrow = rollBackAndMissAnEvent();
        AtomicBoolean stalling = new AtomicBoolean(true);
        VirtualPlatform platform = time.another();
        Fanout<MemoryTransaction> wide = start(
                Intercepted.store(Storage.of(database.connect(platform)), FilterHistories.class, call -> {
                    if (call.is("markIncomplete") && stalling.getAndSet(false)) {
                        narrow.rebuilds().start("view");
                        platform.stop();
                        time.pass(MINUTE);
                        narrow.resolve("filter_rollout", "view");
                        time.pass(MINUTE);
                        platform.resume();
                    }
                    return call.proceed();
                }),
                child -> child.filter(Filter.type("changed", "noted")));
        time.pass(MINUTE.multipliedBy(10));

        assertThat(wide.rebuilds().latest("view")).map(Rebuild::state).contains(Rebuild.State.DONE);
        assertThat(shelf.contents()).containsOnlyKeys("b");
        assertThat(wide.inspect().problems(wide.status()))
                .anyMatch(problem -> problem.kind().equals("needs_rebuild"));
    }

    @Test
    void the_status_shows_a_switch_that_a_shortened_delay_postpones() {
        Fanout<MemoryTransaction> fanout = start(Storage.of(connect()), child -> child.delay(HOUR));
        fanout.rebuilds().start("view", Rebuilds.Option.BESIDE);
        fanout.children().pause("view");
        fanout.children().delay("view", SECOND);
        append(fanout, "a");
        time.pass(MINUTE);
        fanout.children().resume("view");
        time.pass(MINUTE);

        assertThat(shelf.serving).isZero();
        assertThat(fanout.inspect().problems(fanout.status()))
                .anyMatch(problem -> problem.kind().equals("rebuild_stalled"));

        shelf.open(1); // a Shelf can only drop a generation that it has opened
        fanout.rebuilds().cancel("view");
        time.pass(MINUTE);
        fanout.rebuilds().start("view", Rebuilds.Option.BESIDE);
        time.pass(MINUTE);
        assertThat(shelf.serving).isPositive();
        assertThat(fanout.inspect().problems(fanout.status())).isEmpty();
    }

    private Fanout<MemoryTransaction> rollBackAndMissAnEvent() {
        startWide().close();
        Fanout<MemoryTransaction> narrow = start(Storage.of(connect()), child -> child.filter(Filter.type("changed")));
        try (MemoryTransaction tx = database.begin()) {
            narrow.append(tx, Append.to("asset", "a").event("noted", null));
            tx.commit();
        }
        append(narrow, "b");
        time.pass(MINUTE);
        narrow.resolve("filter_rollout", "view");
        time.pass(MINUTE);
        return narrow;
    }

    private Fanout<MemoryTransaction> startWide() {
        return start(Storage.of(connect()), child -> child.filter(Filter.type("changed", "noted")));
    }

    private Fanout<MemoryTransaction> start(
            Storage<MemoryTransaction> store, UnaryOperator<ChildSpec<MemoryTransaction>> release) {
        Fanout<MemoryTransaction> fanout = Fanout.builder(store.asStore()).stream(
                        "assets", stream -> stream.entities("asset").partitions(4))
                .child("view", child -> release.apply(child.of("assets").projection(shelf)))
                .build();
        fanout.start();
        return fanout;
    }
}
