// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Status.Problem;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The status tells a handler of which some events fail from one whose target is down. */
@Tag("long")
class PartialFailureStatusTest extends VirtualScene {

    private Fanout<MemoryTransaction> fanout;
    private Duration timePerCall = Duration.ZERO;
    private final List<String> kindsInCalls = new ArrayList<>();
    private boolean down;
    private int entities;

    @AfterEach
    void close() {
        fanout.close();
    }

    @Test
    void a_failing_tenant_is_no_outage_until_the_others_fail_too() {
        start(child -> child);
        appendFor("broken", 100);
        // Only the first successes show that the target is up.
        kindsDuring(4);

        assertThat(kindsDuring(44)).contains("parked_events").doesNotContain("store_down");
        down = true;
        kindsDuring(32);
        assertThat(kindsDuring(4)).filteredOn("store_down"::equals).hasSize(4);
    }

    @Test
    void nor_is_an_event_that_uses_an_attempt() {
        timePerCall = Duration.ofMillis(100);
        start(child -> child.maxAttempts(3));
        appendFor("healthy", 1);
        time.pass(Duration.ofMillis(500));
        for (int i = 0; i < 3; i++) {
            appendFor("healthy", 14);
            appendFor("broken", 1);
        }
        time.pass(SECOND.multipliedBy(15));

        assertThat(kindsInCalls).contains("parked_events").doesNotContain("store_down");
    }

    @Test
    void a_sudden_outage_of_a_busy_handler_shows_within_seconds() {
        start(child -> child);
        assertThat(kindsDuring(4)).isEmpty();
        appendFor("healthy", 1);
        time.pass(Duration.ofMillis(100));
        down = true;
        appendFor("healthy", 10);
        time.pass(SECOND.multipliedBy(3));

        assertThat(kindsDuring(4)).containsExactly("store_down", "store_down", "store_down", "store_down");
    }

    @Test
    void parked_events_say_how_many_entities_need_an_operator_and_why() {
        start(child -> child.maxAttempts(3));
        appendFor("broken", 3);
        time.pass(SECOND);
        appendFor("rejected", 2);
        time.pass(SECOND);

        assertThat(fanout.inspect().problems(fanout.status())).singleElement().satisfies(problem -> {
            assertThat(problem.summary()).isEqualTo("mail has 5 parked events, and 2 of 5 entities need an operator");
            assertThat(problem.cause()).contains("no such address");
        });
    }

    private void start(UnaryOperator<ChildSpec<MemoryTransaction>> options) {
        fanout = Fanout.builder(connect()).stream("assets", stream -> stream.entities("asset"))
                .child(
                        "mail",
                        child -> options.apply(child.of("assets").transactional((event, tx) -> apply(event.entity()))))
                .build();
        fanout.start();
        time.pass(Duration.ofSeconds(5));
    }

    private Outcome apply(EntityRef entity) {
        if (!timePerCall.isZero()) {
            time.await(new CompletableFuture<>(), timePerCall.toNanos());
            kindsInCalls.addAll(kinds());
        }
        if (entity.tenant().equals("rejected")) {
            return Outcome.park("no such address");
        }
        if (down || entity.tenant().equals("broken")) {
            throw new IllegalStateException("refused");
        }
        return Outcome.applied();
    }

    /** Appends a healthy event every four seconds, and returns the kinds of problem of each second. */
    private List<String> kindsDuring(int seconds) {
        List<String> kinds = new ArrayList<>();
        for (int second = 0; second < seconds; second++) {
            if (second % 4 == 3) {
                appendFor("healthy", 1);
            }
            time.pass(SECOND);
            kinds.addAll(kinds());
        }
        return kinds;
    }

    private List<String> kinds() {
        return fanout.inspect().problems(fanout.status()).stream()
                .map(Problem::kind)
                .toList();
    }

    private void appendFor(String tenant, int events) {
        try (MemoryTransaction tx = database.begin()) {
            for (int i = 0; i < events; i++) {
                fanout.append(
                        tx,
                        Append.to(new EntityRef(tenant, "asset", "a" + entities++))
                                .eventJson("changed", "{}"));
            }
            tx.commit();
        }
    }
}
