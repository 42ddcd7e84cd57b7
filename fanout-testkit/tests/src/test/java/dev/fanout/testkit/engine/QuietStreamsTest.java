// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Settings;
import dev.fanout.Subscriber;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.FaultyStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests which readers a publication wakes, on the memory store and without polls. */
class QuietStreamsTest extends VirtualScene {

    private static final Duration AT_ONCE = Duration.ofMillis(100);

    private final Set<Integer> streamsRead = new HashSet<>();
    private final List<String> subscriberCalls = new ArrayList<>();
    private final Deliveries deliveries = new Deliveries();

    @Test
    void a_publication_makes_no_node_read_another_stream() {
        Fanout<MemoryTransaction> writer = start("a");
        start("b");
        time.pass(MINUTE);
        streamsRead.clear();

        append(writer, "1");
        time.pass(AT_ONCE);

        assertThat(deliveries.count()).isEqualTo(2);
        assertThat(streamsRead)
                .containsExactly(Storage.of(connect()).leases().survey().layout().stream("assets")
                        .orElseThrow()
                        .no());
    }

    @Test
    void a_publication_wakes_the_subscriber_of_a_stream_that_was_deleted_and_has_a_new_number() {
        Fanout<MemoryTransaction> first = withNotes();
        first.close();
        Fanout<MemoryTransaction> node = start("a");
        subscribe(node, "notes");
        node.deleteStream("notes");
        time.pass(HOUR.plus(MINUTE));
        assertThat(subscriberCalls).containsExactly("STREAM_DELETED");

        declareNotesAndAppendTwo();

        assertThat(subscriberCalls).endsWith("2");
    }

    @Test
    void a_publication_wakes_the_subscriber_of_a_stream_that_was_declared_again_between_two_polls() {
        withNotes().close();
        Fanout<MemoryTransaction> node = start("a");
        subscribe(node, "notes");
        time.pass(MINUTE);
        node.deleteStream("notes");

        declareNotesAndAppendTwo();

        assertThat(subscriberCalls).startsWith("STREAM_DELETED").endsWith("2");
    }

    @Test
    void a_restore_wakes_every_subscriber() {
        Fanout<MemoryTransaction> node = start("a");
        subscribe(node, "assets");
        subscribe(node, "quiet");
        time.pass(MINUTE);

        node.restored();
        time.pass(SECOND);

        assertThat(subscriberCalls).containsExactly("RESTORE", "RESTORE");
    }

    private void subscribe(Fanout<MemoryTransaction> node, String stream) {
        node.subscribe(stream, Filter.anyType(), new Subscriber() {
            @Override
            public void onEvent(Event event, String token) {
                subscriberCalls.add(event.entity().id());
            }

            @Override
            public void onGap(Gap gap, String token) {
                subscriberCalls.add(gap.name());
            }
        });
    }

    private void declareNotesAndAppendTwo() {
        Fanout<MemoryTransaction> writer = withNotes();
        time.pass(MINUTE);
        for (String id : List.of("1", "2")) {
            try (MemoryTransaction tx = database.begin()) {
                writer.append(tx, Append.to("note", id).event("saved", null));
                tx.commit();
            }
            time.pass(SECOND);
        }
    }

    private Fanout<MemoryTransaction> withNotes() {
        Fanout<MemoryTransaction> fanout = Fanout.builder(connect()).stream("notes", stream -> stream.entities("note"))
                .build();
        fanout.start();
        return fanout;
    }

    private Fanout<MemoryTransaction> start(String node) {
        Storage<MemoryTransaction> store = Intercepted.store(Storage.of(connect()), Log.class, call -> {
            if (call.is("read")) {
                streamsRead.add(((StreamPartition) call.arguments()[0]).stream());
            }
            return call.proceed();
        });
        Fanout<MemoryTransaction> fanout = Fanout.builder(FaultyStore.around(store.asStore()))
                .settings(Settings.defaults().pollInterval(HOUR))
                .stream("assets", stream -> stream.entities("asset"))
                .stream("quiet", stream -> stream.entities("other"))
                .child("search-" + node, child -> child.of("assets").projection(deliveries))
                .child("idle-" + node, child -> child.of("quiet").projection(deliveries))
                .build();
        fanout.start();
        return fanout;
    }
}
