// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Status;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** After a rollback, the fix runs beside a replica of the old release, and requeues the dead refunds. In virtual time. */
class PartialFixRolloutTest extends VirtualScene {

    private static final Filter OLD = Filter.type("placed");
    private static final Filter WIDE = Filter.type("placed", "refunded");
    private static final List<String> TENANTS = List.of(EntityRef.DEFAULT_TENANT, "acme", "globex");
    private static final int REFUNDS = 18;

    private final List<String> refunded = new ArrayList<>();
    private Outcome refund = Outcome.applied();
    private int tenants = 1;
    private int orders;

    private Fanout<MemoryTransaction> start(Filter filter) {
        Fanout<MemoryTransaction> fanout = Fanout.builder(connect()).stream("orders", s -> s.entities("order"))
                .child("invoices", c -> c.of("orders").queue())
                .build();
        fanout.queue("invoices").declareForAllTenants(InstanceSpec.of("writer").filter(filter));
        fanout.start();
        return fanout;
    }

    private void consume(Fanout<MemoryTransaction> fanout) {
        fanout.queue("invoices").consume(ConsumerSpec.of(item -> {
            if (!item.event().type().equals("refunded")) {
                return Outcome.applied();
            }
            refunded.add(item.event().entity().id());
            return refund;
        }));
    }

    private void order(Fanout<MemoryTransaction> fanout, String... types) {
        EntityRef order = new EntityRef(TENANTS.get(orders % tenants), "order", "o" + orders++);
        try (MemoryTransaction tx = database.begin()) {
            for (String type : types) {
                fanout.append(tx, Append.to(order).event(type, null));
            }
            tx.commit();
        }
    }

    /** Returns the replica of the old release, which has made all refunds dead. */
    private Fanout<MemoryTransaction> rollBack() {
        Fanout<MemoryTransaction> old = start(OLD);
        consume(old);
        time.pass(Duration.ofSeconds(5));
        Fanout<MemoryTransaction> rolledBack = start(WIDE);
        time.pass(Duration.ofSeconds(5));
        rolledBack.close();
        for (int i = 0; i < REFUNDS; i++) {
            order(old, "placed", "refunded");
            time.pass(Duration.ofMillis(900));
        }
        time.pass(MINUTE);
        assertThat(problems(old)).containsExactly("filter_rollout");
        return old;
    }

    private static List<String> problems(Fanout<MemoryTransaction> fanout) {
        return fanout.inspect().problems(fanout.status()).stream()
                .map(Status.Problem::kind)
                .toList();
    }

    /** The old replica leaves an item for at most half a lease, and the fix then finds it with its next poll. */
    @ParameterizedTest
    @CsvSource({"1, 3, false", "1, 3, true", "3, 3, false", "3, 3, true", "3, 20, false", "3, 20, true"})
    void the_fix_gets_the_refunds_when_they_are_next_due(int tenants, int stepsBeforeConsumer, boolean busy) {
        this.tenants = tenants;
        Fanout<MemoryTransaction> old = rollBack();
        Fanout<MemoryTransaction> fix = start(WIDE);

        for (int i = -stepsBeforeConsumer; i < 8; i++) {
            if (i == 0) {
                consume(fix);
            }
            if (busy) {
                order(old, "placed");
            }
            time.pass(Duration.ofMillis(900));
        }

        assertThat(refunded).hasSize(REFUNDS).doesNotHaveDuplicates();
    }

    @Test
    void requeued_refunds_are_no_problem_until_they_fail() {
        tenants = 3;
        rollBack();
        Fanout<MemoryTransaction> fix = start(WIDE);

        for (int i = 0; i < 30; i++) {
            time.pass(SECOND);
            assertThat(problems(fix)).isSubsetOf("filter_rollout");
        }
        assertThat(problems(fix)).isEmpty();

        refund = Outcome.failed(new IllegalStateException("refused"));
        consume(fix);
        time.pass(Duration.ofSeconds(8));
        assertThat(problems(fix)).contains("dead_queue_items");
    }
}
