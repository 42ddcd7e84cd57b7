// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.AppendRefusedException;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A stream that is taken away while processes that declare it still run. */
class DeletedStreamTest {

    private static final Duration SECONDS = Duration.ofSeconds(5);

    private final MemoryDatabase database = MemoryDatabase.create();
    private final VirtualPlatform time = VirtualPlatform.seeded(42);
    private final Deliveries search = new Deliveries();
    private final Deliveries billing = new Deliveries();

    @Test
    void a_process_that_still_declares_it_keeps_appending_and_its_events_are_history() {
        Fanout<MemoryTransaction> host = host(time);
        host.start();
        append(host, Append.to("asset", "1").event("made", 1));
        time.pass(SECONDS);
        delete();

        Appended asset = append(host, Append.to("asset", "1").event("changed", 2));
        Appended named = append(host, Append.to("asset", "2").event("made", 1).publish("assets"));
        Appended both = append(
                host, Append.to("order", "1").event("made", 1).publish("assets").publish("orders"));
        time.pass(SECONDS);

        assertThat(asset.version()).isEqualTo(2);
        assertThat(asset.streams()).isEmpty();
        assertThat(named.streams()).isEmpty();
        assertThat(both.streams()).containsExactly("orders");
        assertThat(host.awaitApplied("search", asset, Duration.ZERO)).isEqualTo(Applied.FILTERED);
        assertThat(search.types()).containsExactly("made");
    }

    @Test
    void other_streams_are_untouched_and_a_type_that_nobody_declared_is_refused_as_before() {
        Fanout<MemoryTransaction> host = host(time);
        host.start();
        time.pass(SECONDS);
        delete();

        Appended order = append(host, Append.to("order", "1").event("made", 1));
        time.pass(SECONDS);

        assertThat(host.awaitApplied("billing", order, Duration.ZERO)).isEqualTo(Applied.APPLIED);
        assertThat(host.status().waiting()).isZero();
        assertThatThrownBy(() -> append(host, Append.to("pump", "1").event("made", 1)))
                .isInstanceOf(AppendRefusedException.class)
                .hasMessageContaining("carried by no stream");
    }

    @Test
    void a_process_that_only_appends_goes_on_too() {
        Fanout<MemoryTransaction> host = host(time);
        delete();

        for (int i = 0; i < 5; i++) {
            append(host, Append.to("asset", "1").event("changed", i));
            append(host, Append.to("asset", "2").event("changed", i).publish("assets"));
            append(host, Append.to("order", "1").event("changed", i));
            time.pass(SECONDS);
        }

        assertThat(List.of(EntityRef.of("asset", "1"), EntityRef.of("asset", "2"), EntityRef.of("order", "1")))
                .allSatisfy(entity -> assertThat(host.history(entity).events())
                        .map(event -> event.version() + " " + event.type() + " "
                                + event.payload().json())
                        .containsExactly("1 changed 0", "2 changed 1", "3 changed 2", "4 changed 3", "5 changed 4"));
    }

    @Test
    void one_that_was_made_anew_gets_events_again() {
        Fanout<MemoryTransaction> host = host(time);
        host.start();
        time.pass(SECONDS);
        delete();
        append(host, Append.to("asset", "1").event("lost", 1));
        time.pass(SECONDS);

        Fanout<MemoryTransaction> next = host(time.another());
        next.start();
        time.pass(SECONDS);
        Appended appended = append(host, Append.to("asset", "1").event("found", 2));
        time.pass(SECONDS);

        assertThat(host.awaitApplied("search", appended, Duration.ZERO)).isEqualTo(Applied.APPLIED);
        assertThat(search.types()).containsExactly("found");
    }

    private void delete() {
        Fanout<MemoryTransaction> next = Fanout.builder(database.connect(time.another())).stream(
                        "orders", s -> s.entities("order"))
                .build();
        next.deleteStream("assets");
        time.pass(SECONDS);
        next.close();
    }

    private Fanout<MemoryTransaction> host(VirtualPlatform platform) {
        return Fanout.builder(database.connect(platform)).stream(
                        "assets", s -> s.entities("asset").partitions(2))
                .stream("orders", s -> s.entities("order"))
                .child("search", c -> c.of("assets").projection(search))
                .child("billing", c -> c.of("orders").projection(billing))
                .build();
    }

    private Appended append(Fanout<MemoryTransaction> fanout, Append append) {
        try (MemoryTransaction tx = database.begin()) {
            Appended appended = fanout.append(tx, append);
            tx.commit();
            return appended;
        }
    }
}
