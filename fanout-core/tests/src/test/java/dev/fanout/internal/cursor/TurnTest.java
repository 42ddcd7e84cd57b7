// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.TestPlatform;
import dev.fanout.internal.cursor.SlabPlan.Due;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A child that takes a millisecond for each event. */
class TurnTest {

    private static final Duration EACH = Duration.ofMillis(1);
    private static final int EACH_TIME = -1;

    private final TestPlatform platform = new TestPlatform();
    private final Portion portion = new Portion();
    private String comes = "";

    @Test
    void others_do_not_wait_for_what_one_tenant_has_beyond_them() {
        for (int i = 0; i < 20; i++) {
            portion.took(portion.size(), Duration.ofMillis(10).toNanos());
        }
        assertThat(taken(turn("nnnnnnnnnnaa", Duration.ZERO), 0, "").get(0)).isEqualTo("ana");
    }

    @Test
    void who_comes_is_next_and_then_whoever_was() {
        List<String> taken = taken(turn("n".repeat(100), Duration.ZERO), 7, "q");

        assertThat(taken.subList(7, 9)).containsExactly("q", "n");
    }

    @Test
    void nobody_is_passed_by_newcomers_for_ever() {
        assertThat(String.join("", taken(turn("n".repeat(100), Duration.ZERO), EACH_TIME, "q")))
                .matches("(n+q){10,}n*");
    }

    @Test
    void it_ends_where_nothing_can_be_said_of_those_who_came() {
        Turn turn = new Turn(
                Turns.order(TurnsTest.slab("nnn"), Set.of()),
                portion,
                0,
                left -> {
                    throw new IllegalStateException("no database");
                },
                platform);
        turn.next();

        assertThat(turn.hasNext()).isFalse();
    }

    @Test
    void it_ends_after_a_while_but_not_before_it_was_worth_the_step() {
        assertThat(taken(turn("n".repeat(500), Duration.ZERO), 0, "")).hasSizeBetween(40, 60);
        assertThat(taken(turn("n".repeat(500), Duration.ofMillis(99)), 0, "")).hasSizeBetween(90, 110);
    }

    private Turn turn(String tenants, Duration besides) {
        List<Due> due = Turns.order(TurnsTest.slab(tenants), Set.of());
        return new Turn(due, portion, besides.toNanos(), this::join, platform);
    }

    private List<Due> join(List<Due> left) {
        if (comes.isEmpty()) {
            return left;
        }
        List<Due> order = new ArrayList<>(TurnsTest.slab(comes));
        order.addAll(left);
        comes = "";
        return order;
    }

    /** The tenants of what is handed over, call by call; others come during one of them. */
    private List<String> taken(Turn turn, int during, String others) {
        List<String> calls = new ArrayList<>();
        while (turn.hasNext()) {
            StringBuilder call = new StringBuilder();
            turn.next().forEach(one -> call.append(Turns.tenant(one)));
            calls.add(call.toString());
            platform.pass(EACH.multipliedBy(call.length()));
            comes = calls.size() == during || during == EACH_TIME ? others : "";
        }
        return calls;
    }
}
