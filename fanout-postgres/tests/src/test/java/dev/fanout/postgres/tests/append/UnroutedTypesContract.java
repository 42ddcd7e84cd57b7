// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.append;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Status.Problem;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.tests.kit.Engines;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** An older service appends several entity types past the stream {@code billing}, which has only one report for all of them. */
abstract class UnroutedTypesContract<T> {

    private final List<Fanout<T>> engines = new ArrayList<>();
    private Fanout<T> billing;
    private Storage<T> billingStore;

    abstract Storage<T> store();

    abstract void until(BooleanSupplier condition);

    @AfterEach
    void closeEngines() {
        engines.forEach(Fanout::close);
    }

    @Test
    void resolving_accepts_every_reported_type_also_after_a_restart() throws Exception {
        Fanout<T> shop = startBoth();
        save(shop, "customer");
        awaitReport("customer");
        save(shop, "order");
        awaitReport("order");

        billing.resolve("events_not_routed", "billing");
        assertThat(report()).isEmpty();
        assertThat(List.of("customer", "order", "invoice"))
                .filteredOn(this::isAccepted)
                .containsExactly("customer", "order");
        shop.close();
        Fanout<T> restarted = started(shop());
        save(restarted, "customer", "order");
        save(restarted, "invoice");

        assertThat(awaitReport("invoice").cause()).doesNotContain("'customer'", "'order'");
    }

    @Test
    void a_report_keeps_the_type_and_the_stream_that_another_process_reported() throws Exception {
        save(startBoth(), "order");
        assertThat(awaitReport("order").cause()).isEqualTo("stream 'billing' lacks events of the entity type 'order'");

        save(started(shop()), "customer");

        Problem both = awaitReport("customer");
        assertThat(both.cause())
                .isEqualTo("stream 'billing' lacks events of the entity type 'customer' and the entity type 'order'");
        assertThat(both.remedy()).contains("including(\"customers\", \"orders\")");
    }

    @Test
    void concurrent_reports_name_every_type() throws Exception {
        save(startBoth(), "customer", "order", "invoice");

        awaitReport("customer");
        awaitReport("order");
        assertThat(awaitReport("invoice").cause()).contains("'customer'", "'order'");
    }

    /** Returns the shop. The billing service restarts, because the node that has added a route also reports it. */
    private Fanout<T> startBoth() {
        started(shop()).close();
        started(billing()).close();
        billing = started(billing());
        return started(shop());
    }

    private FanoutBuilder<T> shop() {
        return Fanout.builder(store().asStore()).stream("customers", stream -> stream.entities("customer")).stream(
                "orders", stream -> stream.entities("order", "invoice"));
    }

    private FanoutBuilder<T> billing() {
        billingStore = store();
        return Fanout.builder(billingStore.asStore()).stream(
                        "billing", stream -> stream.entities("customer", "order", "invoice"))
                .child("view", child -> child.of("billing").projection(event -> Outcome.applied()));
    }

    private Fanout<T> started(FanoutBuilder<T> builder) {
        Fanout<T> fanout = builder.settings(Engines.BRISK).build();
        engines.add(fanout);
        fanout.start();
        return fanout;
    }

    private void save(Fanout<T> fanout, String... types) throws Exception {
        fanout.inTransaction(tx -> {
            for (String type : types) {
                fanout.append(tx, Append.to(type, "1").eventJson(type + ".saved", "{}"));
            }
            return true;
        });
    }

    private boolean isAccepted(String type) {
        int stream = billingStore.leases().survey().layout().stream("billing")
                .orElseThrow()
                .no();
        return billingStore.lag().acceptsUnrouted(stream, type);
    }

    private Problem awaitReport(String type) {
        until(() -> report().filter(problem -> problem.cause().contains("entity type '" + type + "'"))
                .isPresent());
        return report().orElseThrow();
    }

    private Optional<Problem> report() {
        return billing.status().problems().stream()
                .filter(problem -> problem.kind().equals("events_not_routed"))
                .findAny();
    }
}
