// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.ClosedException;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Settings;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Workers that join late: {@code Fanout.readTenant}. */
class ReadTenantTest {

    private final MemoryDatabase database = MemoryDatabase.create();
    private final VirtualPlatform time = VirtualPlatform.seeded(3);
    private final Deliveries told = new Deliveries();
    private final Fanout<MemoryTransaction> engine = engine(time);

    private Fanout<MemoryTransaction> engine(VirtualPlatform platform) {
        return Fanout.builder(database.connect(platform)).stream("assets", stream -> stream.entities("asset")).stream(
                        "orders",
                        stream -> stream.entities("order").partitions(3).partitioner(Partitioner.TENANT))
                .settings(Settings.defaults().slabRecords(10))
                .child("mail", child -> child.of("orders").projection(told))
                .build();
    }

    @Test
    void a_worker_that_joins_late_reads_page_by_page_what_the_child_was_told_and_then_nothing() {
        engine.start();
        Fanout<MemoryTransaction> late = engine(time.another());
        append(25);
        append(5);

        long seen = 0;
        int pages = 0;
        for (List<Event> page = late.readTenant("orders", "acme", seen);
                !page.isEmpty();
                page = late.readTenant("orders", "acme", seen)) {
            assertThat(page).containsExactlyElementsOf(told.all().subList((int) seen, (int) seen + page.size()));
            seen += page.size();
            pages++;
        }
        assertThat(seen).isEqualTo(30);
        assertThat(pages).isEqualTo(3);
        assertThat(told.all().get(29).tenantSequence()).isEqualTo(30);
    }

    @Test
    void after_a_restore_events_are_read_in_the_new_life() {
        engine.start();
        append(1);
        engine.restored();
        assertThat(engine.readTenant("orders", "acme", 0))
                .extracting(Event::incarnation)
                .containsExactly(1);
    }

    @Test
    void what_has_no_numbers_is_refused_with_what_there_is() {
        assertThatThrownBy(() -> engine.readTenant("order", "acme", 0))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("'order'", "assets", "orders");
        assertThatThrownBy(() -> engine.readTenant("assets", "acme", 0))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("'assets'", "not partitioned by tenant");
        assertThatThrownBy(() -> engine.readTenant("orders", "acme", -1))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("acme", "-1");
        assertThatThrownBy(() -> engine.readTenant("orders", "ac\0me", 0))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("invalid tenant 'ac\\u0000me'");
        engine.close();
        assertThatThrownBy(() -> engine.readTenant("orders", "acme", 0)).isInstanceOf(ClosedException.class);
    }

    private void append(int events) {
        try (MemoryTransaction tx = database.begin()) {
            for (int i = 0; i < events; i++) {
                engine.append(
                        tx,
                        Append.to(new EntityRef("acme", "order", "o" + i % 4)).eventJson("changed", "{}"));
            }
            tx.commit();
        }
        time.pass(Duration.ofSeconds(5));
    }
}
