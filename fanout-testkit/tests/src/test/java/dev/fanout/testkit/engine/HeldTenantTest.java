// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.StreamSpec;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An inferred join in which a customer of the tenant acme fails. Each tenant counts the sales that have found their customer. */
@Tag("long")
class HeldTenantTest extends VirtualScene {

    private Fanout<MemoryTransaction> fanout;
    private boolean fails = true;
    private int sent;
    private int failures;

    @Test
    void the_status_names_the_event_while_other_tenants_are_delivered() {
        start(Settings.defaults(), stream -> stream);
        send(List.of("acme"));
        time.pass(MINUTE);

        for (int n = 1; n <= 90; n++) {
            send(List.of("bolt"));
            time.pass(SECOND);
            assertThat(fanout.inspect().problems(fanout.status()))
                    .singleElement()
                    .satisfies(problem -> {
                        assertThat(problem.summary()).contains("acme/customer/c version 1");
                        assertThat(problem.severity()).isEqualTo(Status.Severity.ERROR);
                        assertThat(problem.remedy())
                                .containsSubsequence(
                                        "that tenant's later events wait",
                                        "`fanout retry model customer c --tenant=acme`",
                                        "`fanout parked discard model customer c --event-version 1 --tenant=acme`");
                    });
        }
        assertThat(sales("bolt")).isEqualTo(90);

        heal();
        assertThat(sales("acme")).isEqualTo(1);
    }

    @Test
    void a_retry_releases_the_tenant_before_the_backoff_ends() {
        start(Settings.defaults(), stream -> stream);
        send(List.of("acme", "bolt"));
        time.pass(MINUTE.multipliedBy(10));
        // The next backoff lasts up to a minute.
        int before = failures;
        for (int second = 0; second < 120 && failures == before; second++) {
            time.pass(SECOND);
        }

        fails = false;
        fanout.children().retryNow("model", new EntityRef("acme", "customer", "c"));
        time.pass(SECOND.multipliedBy(10));

        assertThat(sales("acme")).isEqualTo(1);
    }

    @Test
    void an_erasure_of_the_failing_entity_releases_its_tenant() {
        start(Settings.defaults(), stream -> stream);
        send(List.of("acme", "acme"));
        time.pass(MINUTE);
        fanout.erase(new EntityRef("acme", "customer", "c"));
        time.pass(MINUTE);

        assertThat(fanout.status().isDrained()).isTrue();
    }

    @Test
    void a_stream_that_is_partitioned_by_tenant_holds_the_tenant_too() {
        start(Settings.defaults(), stream -> stream.partitions(2).partitioner(StreamSpec.Partitioner.TENANT));
        send(List.of("acme", "bolt", EntityRef.DEFAULT_TENANT));
        time.pass(MINUTE);
        assertThat(List.of(sales("acme"), sales("bolt"))).containsExactly(0, 1);

        heal();
        assertThat(sales(EntityRef.DEFAULT_TENANT)).isEqualTo(1);
    }

    /** The reader tracks 8,192 runs of settled events. An erasure makes it start again at the cursor. */
    @Test
    void the_partition_holds_at_the_limit_of_the_reader_and_recovers() {
        start(Settings.defaults().slabRecords(512), stream -> stream);
        for (int i = 0; i < 20; i++) {
            send(IntStream.range(0, 1_000)
                    .mapToObj(n -> n % 2 == 0 ? "acme" : "bolt")
                    .toList());
        }
        time.pass(MINUTE);
        assertThat(sales("bolt")).isBetween(8_000, 9_999);
        fanout.erase(new EntityRef("bolt", "sale", "s1"));
        time.pass(MINUTE);

        heal();
        assertThat(List.of(sales("acme"), sales("bolt"))).containsExactly(10_000, 10_000);
    }

    private void start(Settings settings, UnaryOperator<StreamSpec> options) {
        fanout = Fanout.builder(connect()).settings(settings).stream(
                        "shop", stream -> options.apply(stream.entities("customer", "sale")))
                .child(
                        "model",
                        child -> child.of("shop").transactional((event, tx) -> {
                            String tenant = event.entity().tenant();
                            if (event.erased()) {
                                return Outcome.applied();
                            }
                            if (event.entity().type().equals("sale")) {
                                tx.get(tenant)
                                        .ifPresent(
                                                sales -> tx.put(tenant, String.valueOf(Integer.parseInt(sales) + 1)));
                            } else if (fails && tenant.equals("acme")) {
                                failures++;
                                throw new IllegalStateException("a bug");
                            } else {
                                tx.put(tenant, "0");
                            }
                            return Outcome.applied();
                        }))
                .build();
        fanout.start();
        try (MemoryTransaction tx = database.begin()) {
            fanout.append(
                    tx,
                    Append.to(new EntityRef(EntityRef.DEFAULT_TENANT, "customer", "c"))
                            .event("saved", null));
            tx.commit();
        }
        time.pass(SECOND.multipliedBy(5));
        try (MemoryTransaction tx = database.begin()) {
            for (String tenant : List.of("bolt", "acme")) {
                fanout.append(
                        tx, Append.to(new EntityRef(tenant, "customer", "c")).event("saved", null));
            }
            tx.commit();
        }
    }

    /** Appends a sale for each element. */
    private void send(List<String> tenants) {
        try (MemoryTransaction tx = database.begin()) {
            for (String tenant : tenants) {
                fanout.append(
                        tx,
                        Append.to(new EntityRef(tenant, "sale", "s" + sent++)).event("saved", null));
            }
            tx.commit();
        }
    }

    private void heal() {
        fails = false;
        time.pass(MINUTE.multipliedBy(2));
        assertThat(fanout.status().problems()).isEmpty();
    }

    private int sales(String tenant) {
        try (MemoryTransaction tx = database.begin()) {
            return Integer.parseInt(tx.get(tenant).orElse("0"));
        }
    }
}
