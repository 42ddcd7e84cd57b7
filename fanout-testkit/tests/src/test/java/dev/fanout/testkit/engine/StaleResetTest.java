// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.RebuildRecords;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.engine.Intercepted.Call;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** No lease keeps anybody from emptying a foreign store. */
@Timeout(120)
@Tag("long")
class StaleResetTest extends ShelfScene {

    private final AtomicBoolean slept = new AtomicBoolean();
    private final CountDownLatch awake = new CountDownLatch(1);

    @Test
    void what_a_node_that_was_taken_for_dead_empties_is_filled_again() throws Exception {
        Fanout<MemoryTransaction> fanout = started(new Node());
        started(new Node());
        changeMany(fanout, 10, 3);
        awaitDrained(fanout);

        fanout.rebuilds().start("shelf");
        awaitFilled();
        assertThat(slept).isTrue();
        assertThat(shelf.contents()).isEqualTo(everything());

        awake.countDown();
        await().atMost(LONG).until(() -> shelf.resets == 3);
        assertThat(ended(fanout).state()).isEqualTo(Rebuild.State.DONE);
        assertThat(shelf.contents()).isEqualTo(everything());
    }

    /** The process lives, and has to remember what it did until somebody answers. */
    @Test
    void what_it_empties_while_the_database_is_away_is_filled_again_when_that_is_back() throws Exception {
        Node sleeper = emptiedWhileCutOff();
        sleeper.cutOff = false;
        await().atMost(LONG).until(() -> shelf.resets == 3);
        assertThat(ended(sleeper.fanout).state()).isEqualTo(Rebuild.State.DONE);
        assertThat(shelf.contents()).isEqualTo(everything());
    }

    /** The node would try it again and again, and do nothing else. */
    @Test
    void what_it_empties_of_a_child_that_is_detached_by_then_is_let_go() throws Exception {
        Node sleeper = emptiedWhileCutOff();
        Storage.of(database.connect()).attachments().detach("shelf");
        sleeper.cutOff = false;
        await().atMost(LONG).until(() -> sleeper.over.contains("rebuild/shelf"));
        assertThat(shelf.resets).isEqualTo(2);
    }

    /** Nobody would fill it, and when it goes on, nothing else tells that it is empty. */
    @Test
    void a_child_that_is_paused_by_then_is_marked() throws Exception {
        Node sleeper = asleep();
        sleeper.fanout.children().pause("shelf");
        awake.countDown();
        await().atMost(LONG).until(() -> sleeper.over.contains("rebuild/shelf"));
        assertThat(listed(sleeper.fanout, "shelf").needsRebuild()).isTrue();
    }

    /** Its reconciler has other workers to begin and to end. */
    @Test
    void a_rebuild_that_can_not_begin_anew_yet_keeps_its_node_from_nothing_else() throws Exception {
        Node sleeper = asleep();
        sleeper.beginsNothing = true;
        awake.countDown();
        await().atMost(LONG).until(() -> sleeper.refused.get() > 2);
        changeMany(sleeper.fanout, 10, 3);
        awaitDrained(sleeper.fanout);

        sleeper.beginsNothing = false;
        await().atMost(LONG).until(() -> shelf.resets == 3);
        assertThat(ended(sleeper.fanout).state()).isEqualTo(Rebuild.State.DONE);
        assertThat(shelf.contents()).isEqualTo(everything());
    }

    /** The step from emptying to filling was its own. */
    @Test
    void a_step_whose_answer_is_lost_empties_nothing_again() throws Exception {
        slept.set(true);
        Node node = new Node();
        Fanout<MemoryTransaction> fanout = started(node);
        changeMany(fanout, 10, 3);
        awaitDrained(fanout);
        node.losesAnswer = true;
        fanout.rebuilds().start("shelf");
        assertThat(ended(fanout).state()).isEqualTo(Rebuild.State.DONE);
        await().atMost(LONG).until(() -> node.over.contains("rebuild/shelf"));
        assertThat(node.losesAnswer).isFalse();
        assertThat(shelf.resets).isEqualTo(1);
    }

    private Node emptiedWhileCutOff() throws Exception {
        Node sleeper = asleep();
        sleeper.cutOff = true;
        awake.countDown();
        await().atMost(LONG).until(() -> shelf.resets == 2 && sleeper.refused.get() > 2);
        assertThat(shelf.contents()).isEmpty();
        return sleeper;
    }

    /** Returns the node that is still to empty the store, which another one has filled. */
    private Node asleep() throws Exception {
        List<Node> nodes = List.of(new Node(), new Node());
        nodes.forEach(this::started);
        changeMany(nodes.get(0).fanout, 10, 3);
        awaitDrained(nodes.get(0).fanout);
        nodes.get(0).fanout.rebuilds().start("shelf");
        awaitFilled();
        return nodes.stream().filter(one -> one.sleeps).findFirst().orElseThrow();
    }

    /** Asks the database: either node may be the one that stands still, and would not answer. */
    private void awaitFilled() {
        RebuildRecords rebuilds = Storage.of(database.connect()).rebuilds();
        await().atMost(LONG)
                .until(() -> rebuilds.latest("shelf").map(Rebuild::state).equals(Optional.of(Rebuild.State.DONE)));
    }

    private Fanout<MemoryTransaction> started(Node node) {
        Fanout<MemoryTransaction> fanout = keep(Fanout.builder(node.store().asStore()).stream(
                        "assets", s -> s.entities("asset").partitions(4))
                .child("shelf", c -> c.of("assets").selfGated(node.new OnShelf()))
                .settings(BRISK)
                .listener(node)
                .build());
        node.fanout = fanout;
        fanout.start();
        return fanout;
    }

    /** A process that stands still, if it is the first one to empty the store, before it does. */
    private final class Node implements FanoutListener {

        private final AtomicInteger refused = new AtomicInteger();
        private final Thread testThread = Thread.currentThread();
        private volatile boolean sleeps;
        private volatile boolean cutOff;
        private volatile boolean beginsNothing;
        private volatile boolean losesAnswer;
        private volatile Fanout<MemoryTransaction> fanout;
        private final Set<String> over = ConcurrentHashMap.newKeySet();

        Storage<MemoryTransaction> store() {
            return Intercepted.store(
                    Intercepted.store(Storage.of(database.connect()), Leases.class, this::whenAwake),
                    RebuildRecords.class,
                    this::unlessCutOff);
        }

        @Override
        public void leaseLost(String resource) {
            over.add(resource);
        }

        @Override
        public void leaseReleased(String resource) {
            over.add(resource);
        }

        /** Exempts the test's thread, which may still be inside {@code start} and must release the latch later. */
        private void holdIfPaused() {
            if (sleeps && !Thread.currentThread().equals(testThread)) {
                hold(awake);
            }
        }

        private Object whenAwake(Call call) throws Throwable {
            holdIfPaused();
            return call.proceed();
        }

        private Object unlessCutOff(Call call) throws Throwable {
            holdIfPaused();
            if (cutOff || (beginsNothing && call.is("begin"))) {
                refused.incrementAndGet();
                throw new StoreUnavailableException("cut off", null);
            }
            Object answer = call.proceed();
            if (losesAnswer && call.is("proceed")) {
                losesAnswer = false;
                throw new StoreUnavailableException("cut off too late", null);
            }
            return answer;
        }

        private final class OnShelf implements Projection {

            @Override
            public Outcome apply(Event event) {
                return shelf.apply(event);
            }

            @Override
            public void reset() {
                if (slept.compareAndSet(false, true)) {
                    sleeps = true;
                    hold(awake);
                }
                shelf.reset();
            }
        }
    }
}
