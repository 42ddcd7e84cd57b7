// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.timers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.AppendRefusedException;
import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Subscriber;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.Drained;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the tenant in which {@code cancel(tx, key)} looks for a timer. */
abstract class CancelTenantContract<T> {

    static final String KEY = "expire/1";
    static final String DEFAULT = EntityRef.DEFAULT_TENANT;

    /** For each call of a handler, the event's tenant and the result or "refused". */
    private final List<String> results = new CopyOnWriteArrayList<>();

    Fanout<T> fanout;

    abstract Storage<T> store();

    @AfterEach
    void close() {
        fanout.close();
    }

    @Test
    void a_handler_cancels_in_the_tenant_of_each_event() throws Exception {
        build(child -> child.transactional((event, tx) -> cancelFor(event, tx)));
        schedule("acme", "globex", "initech", DEFAULT);
        pay("acme", "globex");
        fanout.start();

        assertResults("acme true", "globex true");
        assertWaiting("initech", DEFAULT);
    }

    @Test
    void a_handler_is_refused_if_only_the_default_tenant_has_the_key() throws Exception {
        build(child -> child.projection(this::cancelFor));
        schedule(DEFAULT);
        pay("acme");
        fanout.start();

        assertResults("acme refused");
        assertWaiting(DEFAULT);
    }

    @Test
    void a_handler_ignores_the_keys_of_other_tenants() throws Exception {
        build(child -> child.projection(this::cancelFor));
        schedule("globex");
        pay("acme", DEFAULT);
        fanout.start();

        assertResults("acme false", "default false");
        assertWaiting("globex");
    }

    /** The first such list fails, and the engine then separates the tenants. */
    @Test
    void a_list_of_several_tenants_cancels_no_timer_for_the_wrong_one() throws Exception {
        AtomicInteger lists = new AtomicInteger();
        build(child -> child.transactional(new TransactionalProjection<>() {
            @Override
            public Outcome apply(Event event, T tx) {
                return apply(List.of(event), tx).get(0);
            }

            @Override
            public List<Outcome> apply(List<Event> batch, T tx) {
                lists.addAndGet(batch.size() > 1 ? 1 : 0);
                List<Event> paid = batch.stream()
                        .filter(event -> event.entity().tenant().startsWith("paid"))
                        .toList();
                paid.forEach(event -> fanout.cancel(tx, KEY));
                return batch.stream().map(event -> Outcome.applied()).toList();
            }
        }));
        String[] tenants = IntStream.range(0, 40)
                .mapToObj(n -> (n % 2 == 0 ? "paid" : "open") + n)
                .toArray(String[]::new);
        schedule(tenants);
        pay(tenants);
        fanout.start();

        assertThat(Drained.await(fanout, Engines.PATIENCE).isHealthy()).isTrue();
        assertThat(lists).hasValue(1);
        for (String tenant : tenants) {
            assertThat(cancel(tenant)).as(tenant).isEqualTo(tenant.startsWith("open"));
        }
    }

    @Test
    void a_consumer_cancels_in_the_tenant_of_its_item() throws Exception {
        build(ChildSpec::queue);
        fanout.queue("child").register(InstanceSpec.of("acme", "worker"));
        schedule("acme", DEFAULT);
        pay("acme");
        fanout.start();
        fanout.queue("child").consume(ConsumerSpec.of(item -> cancelFor(item.event())));

        assertResults("acme true");
        assertWaiting(DEFAULT);
    }

    @Test
    void a_subscriber_cancels_in_the_tenant_of_its_event() throws Exception {
        build(ChildSpec::queue);
        fanout.start();
        schedule("acme", DEFAULT);
        fanout.subscribe("orders", Filter.type("order.paid"), new Subscriber() {
            @Override
            public void onEvent(Event event, String token) throws Exception {
                cancelFor(event);
            }

            @Override
            public void onGap(Gap gap, String token) {}
        });
        pay("acme");

        assertResults("acme true");
        assertWaiting(DEFAULT);
    }

    @Test
    void outside_a_delivery_it_is_refused_if_only_other_tenants_have_the_key() throws Exception {
        build(ChildSpec::queue);
        assertOutsideADelivery();
    }

    void assertOutsideADelivery() throws Exception {
        assertThat(cancelWithoutTenant()).isFalse();
        schedule("zeta", DEFAULT);
        assertThat(cancelWithoutTenant()).isTrue();

        assertThatThrownBy(this::cancelWithoutTenant)
                .isInstanceOf(AppendRefusedException.class)
                .hasMessageContainingAll(KEY, "another tenant", "pass the tenant");
        assertThat(cancel(DEFAULT)).isFalse();
        assertWaiting("zeta");
        assertThat(cancelWithoutTenant()).isFalse();
    }

    void build(UnaryOperator<ChildSpec<T>> kind) {
        fanout = Fanout.builder(store().asStore()).settings(Engines.BRISK.leaseLength(Duration.ofSeconds(20))).stream(
                        "orders", s -> s.entities("order"))
                .child("child", c -> kind.apply(c.of("orders")))
                .build();
    }

    private Outcome cancelFor(Event event) throws Exception {
        return fanout.inTransaction(tx -> cancelFor(event, tx));
    }

    private Outcome cancelFor(Event event, T tx) {
        try {
            results.add(event.entity().tenant() + " " + fanout.cancel(tx, KEY));
        } catch (AppendRefusedException refusal) {
            results.add(event.entity().tenant() + " refused");
        }
        return Outcome.applied();
    }

    static Append event(String tenant, String type) {
        return Append.to(new EntityRef(tenant, "order", "1")).eventJson(type, "{}");
    }

    private void schedule(String... tenants) throws Exception {
        fanout.inTransaction(tx -> {
            for (String tenant : tenants) {
                fanout.schedule(tx, KEY, Instant.now().plus(Duration.ofDays(1)), event(tenant, "order.expired"));
            }
            return true;
        });
    }

    private void pay(String... tenants) throws Exception {
        fanout.inTransaction(tx -> fanout.append(
                tx,
                Stream.of(tenants).map(tenant -> event(tenant, "order.paid")).toList()));
    }

    private boolean cancel(String tenant) throws Exception {
        return fanout.inTransaction(tx -> fanout.cancel(tx, tenant, KEY));
    }

    private boolean cancelWithoutTenant() throws Exception {
        return fanout.inTransaction(tx -> fanout.cancel(tx, KEY));
    }

    private void assertResults(String... expected) {
        Awaitility.await()
                .pollInterval(Duration.ofMillis(20))
                .atMost(Engines.PATIENCE)
                .until(() -> results.size() >= expected.length);
        assertThat(results).containsExactlyInAnyOrder(expected);
    }

    private void assertWaiting(String... tenants) throws Exception {
        for (String tenant : tenants) {
            assertThat(cancel(tenant)).as("%s has its timer", tenant).isTrue();
        }
    }
}
