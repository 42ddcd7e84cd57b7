// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Status;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two services append their own events of the same entity types, each to its own stream. */
@Tag("long")
class ResolvedRoutesTest extends VirtualScene {

    private Fanout<MemoryTransaction> crm = start("crm");
    private final Fanout<MemoryTransaction> billing = start("billing");

    @Test
    void a_resolved_entity_type_stays_resolved_after_restarts() {
        resolve("customer");

        for (int restarts = 0; restarts < 2; restarts++) {
            restart();
            assertThat(save("customer")).isEmpty();
        }
    }

    @Test
    void another_entity_type_is_reported() {
        resolve("customer");
        restart();

        resolve("order");

        restart();
        assertThat(save("customer")).isEmpty();
        assertThat(save("order")).isEmpty();
    }

    @Test
    void a_new_child_is_reported_without_a_restart() {
        resolve("customer");
        restart();
        assertThat(save("customer")).isEmpty();

        billing.children()
                .attach(ChildSpec.<MemoryTransaction>named("new").of("billing").projection(event -> Outcome.applied()));
        time.pass(MINUTE);

        resolve("customer");
    }

    @Test
    void resolving_before_a_report_accepts_nothing() {
        billing.resolve("events_not_routed", "billing");

        assertThat(save("customer")).hasSize(1);
    }

    private void resolve(String type) {
        assertThat(save(type)).singleElement().asString().contains("'" + type + "'");
        billing.resolve("events_not_routed", "billing");
    }

    private void restart() {
        crm.close();
        crm = start("crm");
    }

    private Fanout<MemoryTransaction> start(String service) {
        Fanout<MemoryTransaction> fanout = Fanout.builder(connect()).stream(
                        service, stream -> stream.entities("customer", "order"))
                .child(service + "-view", child -> child.of(service).projection(event -> Outcome.applied()))
                .build();
        fanout.start();
        time.pass(MINUTE);
        return fanout;
    }

    /** Appends in the older service, and returns the causes that the status then has for the newer one. */
    private List<String> save(String type) {
        try (MemoryTransaction tx = database.begin()) {
            crm.append(tx, Append.to(type, "1").event(type + ".saved", null));
            tx.commit();
        }
        time.pass(MINUTE);
        return billing.status().problems().stream()
                .filter(problem -> problem.kind().equals("events_not_routed"))
                .map(Status.Problem::cause)
                .toList();
    }
}
