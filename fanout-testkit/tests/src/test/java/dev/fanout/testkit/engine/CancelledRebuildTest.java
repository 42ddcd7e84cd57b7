// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Rebuild.State;
import dev.fanout.Rebuilds.Option;
import dev.fanout.StartRefusedException;
import dev.fanout.TransactionalProjection;
import dev.fanout.testkit.memory.MemoryTransaction;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Ends a rebuild in place early. The handler appends an invoice for each event, and has parked the only event of asset b. */
class CancelledRebuildTest extends VirtualScene {

    private final Fanout<MemoryTransaction> fanout = Fanout.builder(connect()).stream(
                    "assets", s -> s.entities("asset").partitions(1))
            .stream("copies", s -> s.partitions(1))
            .stream("invoices", s -> s.entities("invoice"))
            .child("to-copies", c -> c.of("assets").stream("copies"))
            .child("billing", c -> c.of("copies").transactional(new Billing()))
            .build();
    private boolean parks;
    private boolean resetFails;

    @BeforeEach
    void park() {
        fanout.start();
        append(fanout, "a");
        time.pass(MINUTE);
        parks = true;
        append(fanout, "b");
        time.pass(MINUTE);
        parks = false;
        assertThat(fanout.children().parked("billing")).hasSize(1);
    }

    /** A refusal would leave an operator who chose the option by mistake no way to stop the repeats. */
    @Test
    void a_rebuild_with_side_effects_is_cancelled_at_once_and_another_makes_the_parked_events_append() {
        startAndHold(Option.SIDE_EFFECTS);

        assertThat(fanout.rebuilds().cancel("billing")).isTrue();

        release();
        assertThat(invoices("a")).isOne();
        assertThat(fanout.inspect().problems(fanout.status()))
                .anyMatch(problem -> problem.kind().equals("needs_rebuild"));

        fanout.rebuilds().start("billing", Option.SIDE_EFFECTS);
        release();
        assertThat(invoices("b")).isOne();
    }

    @Test
    void a_rebuild_with_side_effects_is_cancelled_if_no_event_was_parked() {
        requeue();
        startAndHold(Option.SIDE_EFFECTS);

        assertThat(fanout.rebuilds().cancel("billing")).isTrue();

        release();
        assertThat(invoices("a")).isOne();
        assertThat(invoices("b")).isOne();
    }

    @Test
    void detaching_the_parent_is_refused_and_the_parked_event_appends() {
        startAndHold();

        assertThatThrownBy(() -> fanout.children().detach("to-copies"))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("'to-copies' is not detached", "'billing'", "asset/b version 1");

        release();
        assertThat(invoices("a")).isOne();
        assertThat(invoices("b")).isOne();
        assertThat(fanout.children().detach("to-copies")).isTrue();
    }

    @Test
    void detaching_the_parent_cancels_the_rebuild_if_no_event_was_parked() {
        requeue();
        startAndHold();

        assertThat(fanout.children().detach("to-copies")).isTrue();

        assertThat(state()).isEqualTo(State.CANCELLED);
    }

    @Test
    void detaching_the_handler_gives_up_its_parked_events() {
        startAndHold(Option.SIDE_EFFECTS);

        assertThat(fanout.children().detach("billing")).isTrue();

        release();
        assertThat(invoices("b")).isZero();
    }

    private void requeue() {
        fanout.children().requeue("billing");
        time.pass(MINUTE);
    }

    private void startAndHold(Option... options) {
        resetFails = true;
        fanout.rebuilds().start("billing", options);
        time.pass(MINUTE);
    }

    private void release() {
        resetFails = false;
        time.pass(MINUTE.multipliedBy(5));
    }

    private State state() {
        return fanout.rebuilds().latest("billing").orElseThrow().state();
    }

    private int invoices(String id) {
        return fanout.history(EntityRef.of("invoice", id)).events().size();
    }

    private final class Billing implements TransactionalProjection<MemoryTransaction> {
        @Override
        public Outcome apply(Event event, MemoryTransaction tx) {
            if (parks) {
                return Outcome.park("a planned failure");
            }
            fanout.append(tx, Append.to("invoice", event.entity().id()).event("issued", null));
            return Outcome.applied();
        }

        @Override
        public void reset(MemoryTransaction tx) {
            if (resetFails) {
                throw new IllegalStateException("a planned failure");
            }
        }
    }
}
