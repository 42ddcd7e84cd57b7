// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Rate;
import dev.fanout.RateLimits;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Each tenant's copy of a declared instance ends with the options of the latest release. */
class TenantCopiesTest extends VirtualScene {

    @Test
    void an_old_process_copies_the_options_that_a_new_release_has_stored() {
        Fanout<MemoryTransaction> old = release(1, 100);
        old.start();
        order(old, "known", 150);
        Fanout<MemoryTransaction> next = release(8, 10);

        order(old, "known", 50);
        order(old, "new", 50);

        assertOptions(next, "known", 2);
        assertOptions(next, "new", 1);
    }

    @Test
    void a_copy_that_is_stale_is_repaired_before_its_next_event() {
        Fanout<MemoryTransaction> fanout = release(8, 10);
        fanout.queue("jobs")
                .register(InstanceSpec.of("acme", "a").filter("at-least").config(100));
        fanout.start();

        order(fanout, "acme", 50);

        assertOptions(fanout, "acme", 1);
    }

    @Test
    void a_consumer_of_the_copies_leaves_other_instances_alone() {
        Fanout<MemoryTransaction> fanout = release(8, 10);
        Queue queue = fanout.queue("jobs");
        queue.register(InstanceSpec.of("acme", "b"));
        fanout.start();
        order(fanout, "acme", 50);
        List<String> handled = new CopyOnWriteArrayList<>();

        queue.consume(ConsumerSpec.of(item -> {
                    handled.add(item.tenant() + "/" + item.instance());
                    return Outcome.applied();
                })
                .instanceOfAllTenants("a"));
        order(fanout, "default", 50);
        order(fanout, "acme", 50);

        assertThat(handled).containsExactlyInAnyOrder("acme/a", "acme/a", "default/a");
        assertThat(queue.claim(10, SECOND))
                .isNotEmpty()
                .allMatch(item -> item.instance().equals("b"));
    }

    @Test
    void a_consumer_in_another_process_finds_a_later_tenant() {
        Fanout<MemoryTransaction> enqueuer = release(8, 10);
        enqueuer.start();
        List<String> tenants = consumeTenants(release(8, 10));

        order(enqueuer, "default", 50);
        order(enqueuer, "acme", 50);
        order(enqueuer, "default", 50);

        assertThat(tenants).containsExactly("default", "acme", "default");
    }

    @Test
    void a_consumer_of_all_tenants_needs_no_instance_of_the_default_tenant() {
        Fanout<MemoryTransaction> enqueuer = Fanout.builder(connect()).stream("assets", s -> s.entities("asset"))
                .child("jobs", c -> c.of("assets").queue())
                .build();
        enqueuer.queue("jobs").declareForAllTenants(InstanceSpec.of("acme", "a"));
        enqueuer.start();
        List<String> tenants = consumeTenants(Fanout.builder(connect()).build());

        order(enqueuer, "acme", 50);

        assertThat(tenants).containsExactly("acme");
    }

    @Test
    void a_consumer_of_the_copies_leaves_one_that_another_process_has_declared_as_its_own() {
        Fanout<MemoryTransaction> enqueuer = Fanout.builder(connect()).stream("assets", s -> s.entities("asset"))
                .child("jobs", c -> c.of("assets").queue())
                .build();
        EngineAccess.of(enqueuer).declareForRemainingTenants("jobs", InstanceSpec.of("a"));
        enqueuer.start();
        List<String> tenants = consumeTenants(enqueuer);
        order(enqueuer, "acme", 50);

        Fanout.builder(connect()).build().queue("jobs").declare(InstanceSpec.of("acme", "a"));
        order(enqueuer, "acme", 50);
        order(enqueuer, "beta", 50);

        assertThat(tenants).containsExactly("acme", "beta");
        assertThat(enqueuer.queue("jobs").depths("acme", 1).get(0).items()).isEqualTo(1);
    }

    @Test
    void each_copy_has_the_declared_rate_of_the_template_but_not_its_override() {
        Fanout<MemoryTransaction> fanout = Fanout.builder(connect()).stream("assets", s -> s.entities("asset"))
                .child("jobs", c -> c.of("assets").queue().instanceRate("default", "a", Rate.perMinute(1)))
                .build();
        fanout.queue("jobs").declareForAllTenants(InstanceSpec.of("a"));
        fanout.start();
        List<String> tenants = consumeTenants(fanout);
        fanout.rateLimits().set(RateLimits.Target.ofInstance("jobs", "default", "a"), Rate.perSecond(100));

        for (String tenant : List.of("acme", "beta", "default", "acme", "beta", "default")) {
            order(fanout, tenant, 50);
        }

        assertThat(tenants).containsExactly("acme", "beta", "default", "default");
    }

    private static List<String> consumeTenants(Fanout<MemoryTransaction> fanout) {
        List<String> tenants = new CopyOnWriteArrayList<>();
        fanout.queue("jobs")
                .consume(ConsumerSpec.of(item -> {
                            tenants.add(item.tenant());
                            return Outcome.applied();
                        })
                        .instanceOfAllTenants("a"));
        return tenants;
    }

    private Fanout<MemoryTransaction> release(int inFlight, int minimum) {
        Fanout<MemoryTransaction> fanout = Fanout.builder(connect()).stream("assets", s -> s.entities("asset"))
                .child("jobs", c -> c.of("assets").queue())
                .instanceFilter("at-least", config -> {
                    int least = Integer.parseInt(Objects.requireNonNull(config).json());
                    return event -> Integer.parseInt(event.payload().json()) >= least;
                })
                .build();
        fanout.queue("jobs")
                .declareForAllTenants(InstanceSpec.of("a")
                        .inFlight(inFlight)
                        .filter("at-least")
                        .config(minimum));
        return fanout;
    }

    private void order(Fanout<MemoryTransaction> fanout, String tenant, int amount) {
        try (MemoryTransaction tx = database.begin()) {
            fanout.append(tx, Append.to(new EntityRef(tenant, "asset", "1")).eventJson("ordered", "" + amount));
            tx.commit();
        }
        time.pass(SECOND.multipliedBy(3));
    }

    private static void assertOptions(Fanout<MemoryTransaction> fanout, String tenant, long items) {
        Queue queue = fanout.queue("jobs");
        assertThat(queue.instances(tenant, 1).get(0).spec().inFlight()).isEqualTo(8);
        assertThat(queue.depths(tenant, 1).get(0).items()).isEqualTo(items);
    }
}
