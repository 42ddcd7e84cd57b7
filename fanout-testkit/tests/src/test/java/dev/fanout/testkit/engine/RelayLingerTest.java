// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener.WakeSource;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@link Settings#relayLinger()} on virtual time. */
@Tag("long")
class RelayLingerTest {

    private static final Duration LINGER = Duration.ofSeconds(1);
    private static final Duration PROMPT = Duration.ofMillis(40);
    private static final int BATCH = 100;

    private final MemoryDatabase database = MemoryDatabase.create();
    private final VirtualPlatform time = VirtualPlatform.seeded(1);
    private final Deliveries search = new Deliveries();
    private final Heard listener = new Heard();
    private final Fanout<MemoryTransaction> relay = instance(time);
    private final Fanout<MemoryTransaction> client = instance(time.another());

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void steady_traffic_is_published_once_per_linger_without_notifications(boolean local) throws Exception {
        start(relay);
        beginLinger();
        listener.sources.clear();

        for (int i = 0; i < 100; i++) {
            Fanout<MemoryTransaction> writer = local ? relay : client;
            writer.inTransaction(tx -> writer.append(tx, Append.to("asset", "1").event("unforwarded", null)));
            time.pass(Duration.ofMillis(100));
            assertThat(search.count()).isGreaterThanOrEqualTo(i - 10);
        }

        assertThat(listener.sources).hasSizeBetween(9, 11);
        // The first publication may report a notification from before the linger began.
        assertThat(listener.sources.stream().skip(1)).doesNotContain(WakeSource.NOTIFICATION, WakeSource.BACKSTOP);
    }

    @Test
    void an_idle_relay_sleeps_and_publishes_the_next_event_immediately() throws Exception {
        start(relay);
        beginLinger();
        time.pass(LINGER.multipliedBy(5));
        listener.sources.clear();
        int before = search.count();

        append(client, "next");

        assertThat(time.passUntil(() -> search.count() > before, LINGER)).isLessThan(Duration.ofMillis(10));
        assertThat(listener.sources).startsWith(WakeSource.NOTIFICATION);
    }

    @Test
    void a_full_batch_from_another_process_ends_the_wait() throws Exception {
        start(relay);
        beginLinger();
        int before = search.count();
        for (int i = 1; i < BATCH; i++) {
            append(client, "e" + i);
        }
        time.pass(PROMPT.multipliedBy(2));
        assertThat(search.count()).isEqualTo(before);

        append(client, "last");

        assertThat(time.passUntil(() -> search.count() == before + BATCH, LINGER))
                .isLessThan(PROMPT);
    }

    /** Three nodes share the lane and the partitions, so the caller runs both, either or neither. */
    @ParameterizedTest
    @ValueSource(strings = {"search", "archive"})
    void a_caller_on_any_node_ends_the_wait(String child) throws Exception {
        List<Fanout<MemoryTransaction>> callers =
                List.of(relay, instance(time.another()), instance(time.another()), client);
        callers.subList(0, 3).forEach(this::start);

        for (Fanout<MemoryTransaction> caller : callers) {
            for (int i = 0; i < 10; i++) {
                beginLinger();
                int before = search.count();
                Appended appended = append(caller, "e" + i);
                time.pass(PROMPT);
                assertThat(search.count()).isEqualTo(before);

                assertThat(caller.awaitApplied(child, appended, PROMPT)).isEqualTo(Applied.APPLIED);
            }
        }
    }

    @Test
    void a_wait_for_an_applied_event_does_not_end_the_linger() throws Exception {
        start(relay);
        Appended applied = append(relay, "applied");
        beginLinger();
        int before = search.count();
        append(relay, "waiting");

        assertThat(relay.awaitApplied("search", applied, PROMPT)).isEqualTo(Applied.APPLIED);
        time.pass(PROMPT);

        assertThat(search.count()).isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(longs = {-1, 10_001})
    void a_linger_out_of_range_is_refused(long millis) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Settings.defaults().relayLinger(Duration.ofMillis(millis)))
                .withMessageContainingAll("relayLinger", "10 seconds");
    }

    private void start(Fanout<MemoryTransaction> node) {
        node.start();
        time.pass(Duration.ofSeconds(5));
    }

    /** Causes two publications in a row, of an event and of its forwarded copy, and leaves the outbox empty. */
    private void beginLinger() throws Exception {
        time.pass(LINGER.multipliedBy(5));
        append(client, "first");
        time.pass(PROMPT);
    }

    private Fanout<MemoryTransaction> instance(VirtualPlatform platform) {
        return Fanout.builder(database.connect(platform)).stream(
                        "assets", stream -> stream.entities("asset").partitions(4))
                .stream("copies", stream -> stream.partitions(4))
                .child("search", child -> child.of("assets").projection(search))
                .child("forward", child -> child.of("assets").filter(Filter.type("changed")).stream("copies"))
                .child("archive", child -> child.of("copies").projection(event -> Outcome.applied()))
                .settings(Settings.defaults().relayLinger(LINGER).slabRecords(BATCH))
                .listener(listener)
                .build();
    }

    private static Appended append(Fanout<MemoryTransaction> fanout, String id) throws Exception {
        return fanout.inTransaction(
                tx -> fanout.append(tx, Append.to("asset", id).event("changed", null)));
    }
}
