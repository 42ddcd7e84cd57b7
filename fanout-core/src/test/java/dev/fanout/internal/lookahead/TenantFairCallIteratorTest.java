// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lookahead;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.delivery.BatchPlan.Due;
import dev.fanout.internal.runtime.TestPlatform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A child that takes a millisecond for each event. */
class TenantFairCallIteratorTest {

    private static final Duration EACH = Duration.ofMillis(1);
    private static final int EACH_TIME = -1;

    private final TestPlatform platform = new TestPlatform();
    private final ProjectionCallSizer projectionCallSizer = new ProjectionCallSizer();
    private String comes = "";

    @Test
    void others_do_not_wait_for_what_one_tenant_has_beyond_them() {
        for (int i = 0; i < 20; i++) {
            projectionCallSizer.recordDuration(
                    projectionCallSizer.size(), Duration.ofMillis(10).toNanos());
        }
        assertThat(taken(callIterator("nnnnnnnnnnaa", Duration.ZERO), 0, "").get(0))
                .isEqualTo("ana");
    }

    @Test
    void who_comes_is_next_and_then_whoever_was() {
        List<String> taken = taken(callIterator("n".repeat(100), Duration.ZERO), 7, "q");

        assertThat(taken.subList(7, 9)).containsExactly("q", "n");
    }

    @Test
    void nobody_is_passed_by_newcomers_for_ever() {
        assertThat(String.join("", taken(callIterator("n".repeat(100), Duration.ZERO), EACH_TIME, "q")))
                .matches("(n+q){10,}n*");
    }

    @Test
    void it_ends_where_nothing_can_be_said_of_those_who_came() {
        TenantFairCallIterator tenantFairCallIterator = new TenantFairCallIterator(
                TenantInterleaver.order(TenantInterleaverTest.slab("nnn"), Set.of()),
                projectionCallSizer,
                0,
                left -> {
                    throw new IllegalStateException("no database");
                },
                platform);
        tenantFairCallIterator.next();

        assertThat(tenantFairCallIterator.hasNext()).isFalse();
    }

    @Test
    void it_ends_after_a_while_but_not_before_it_was_worth_the_step() {
        assertThat(taken(callIterator("n".repeat(500), Duration.ZERO), 0, "")).hasSizeBetween(40, 60);
        assertThat(taken(callIterator("n".repeat(500), Duration.ofMillis(99)), 0, ""))
                .hasSizeBetween(90, 110);
    }

    private TenantFairCallIterator callIterator(String tenants, Duration besides) {
        List<Due> due = TenantInterleaver.order(TenantInterleaverTest.slab(tenants), Set.of());
        return new TenantFairCallIterator(due, projectionCallSizer, besides.toNanos(), this::join, platform);
    }

    private List<Due> join(List<Due> left) {
        if (comes.isEmpty()) {
            return left;
        }
        List<Due> order = new ArrayList<>(TenantInterleaverTest.slab(comes));
        order.addAll(left);
        comes = "";
        return order;
    }

    /** The tenants of what is handed over, call by call; others come during one of them. */
    private List<String> taken(TenantFairCallIterator tenantFairCallIterator, int during, String others) {
        List<String> calls = new ArrayList<>();
        while (tenantFairCallIterator.hasNext()) {
            StringBuilder call = new StringBuilder();
            tenantFairCallIterator.next().forEach(one -> call.append(TenantInterleaver.tenant(one)));
            calls.add(call.toString());
            platform.pass(EACH.multipliedBy(call.length()));
            comes = calls.size() == during || during == EACH_TIME ? others : "";
        }
        return calls;
    }
}
