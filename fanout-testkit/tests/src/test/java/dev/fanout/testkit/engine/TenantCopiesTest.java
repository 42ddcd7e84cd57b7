// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.Objects;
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
