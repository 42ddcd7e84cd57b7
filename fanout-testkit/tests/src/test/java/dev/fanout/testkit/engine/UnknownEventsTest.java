// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Guards against this failure: a release met what a newer one appends, and failed it, deleted it, or picked it up for ever. */
class UnknownEventsTest {

    private static final Duration LEASE = Settings.defaults().leaseLength();

    private final VirtualPlatform time = VirtualPlatform.seeded(1);
    private final MemoryDatabase database = MemoryDatabase.create();
    private final List<String> told = new ArrayList<>();

    private final class Node {

        final Heard heard = new Heard();
        final Fanout<MemoryTransaction> fanout;

        Node(VirtualPlatform platform, Projection projection) {
            fanout = Fanout.builder(database.connect(platform)).stream("assets", s -> s.entities("asset"))
                    .listener(heard)
                    .child("search", c -> c.of("assets").projection(projection).fromBeginning())
                    .build();
            fanout.start();
        }

        void append(String type) throws Exception {
            fanout.inTransaction(
                    tx -> fanout.append(tx, Append.to("asset", "42").event(type, null)));
        }
    }

    private Outcome old(Event event) {
        return event.type().equals("asset.moved") ? Outcome.unknown(event.type()) : tell("old", event);
    }

    private Outcome tell(String release, Event event) {
        told.add(release + " " + event.type() + " v" + event.version());
        return Outcome.applied();
    }

    @Test
    void an_event_that_a_release_does_not_know_is_left_to_the_next_and_shown_while_there_is_none() throws Exception {
        Node old = new Node(time, this::old);
        time.pass(Duration.ofSeconds(5));
        old.append("asset.renamed");
        old.append("asset.moved");
        old.append("asset.renamed");
        time.pass(LEASE.plusSeconds(5));
        assertThat(told).containsExactly("old asset.renamed v1");
        assertThat(old.heard.news).contains("failed search 1").containsOnlyOnce("unowned search");
        assertThat(old.fanout.status().children())
                .singleElement()
                .satisfies(child ->
                        assertThat(child.failure().orElseThrow().cause()).contains("asset.moved"));
        assertThat(old.fanout.children().parked("search")).isEmpty();

        Node next = new Node(time.another(), event -> tell("next", event));
        time.pass(Duration.ofSeconds(5));
        old.append("asset.renamed");
        time.pass(Duration.ofMinutes(1));
        assertThat(told)
                .containsExactly(
                        "old asset.renamed v1",
                        "next asset.moved v2",
                        "next asset.renamed v3",
                        "next asset.renamed v4");
        assertThat(next.heard.news).doesNotContain("unowned search");
    }
}
