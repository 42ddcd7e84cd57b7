// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import static dev.fanout.internal.dispatch.DispatchFixture.entity;
import static dev.fanout.internal.dispatch.DispatchFixture.events;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Outcome;
import dev.fanout.internal.store.Cursors.Blocked;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.LogRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Specifies which events get a call, and what a checkpoint stores. "b2" is version 2 of entity b. */
class WindowTest {

    private final DispatchFixture partition = DispatchFixture.external(2);
    private final Window window = partition.window;

    @Test
    void an_event_stays_until_a_checkpoint_has_saved_it() {
        partition.admit("a1");
        assertThat(window.needsCheckpoint()).isFalse();

        partition.succeed(partition.take());
        assertThat(window.needsCheckpoint()).isTrue();
        assertThat(window.contains(entity("a"))).isTrue();

        assertThat(partition.checkpoint().position).isEqualTo(1);
        assertThat(window.contains(entity("a"))).isFalse();
    }

    @Test
    void the_cursor_stops_at_a_running_event_and_gates_cover_the_later_ones() {
        partition.admit("a1", "b1");
        Call slow = partition.take();
        partition.succeed(partition.take());

        CheckpointContent ahead = partition.checkpoint();
        assertThat(ahead.position).isZero();
        assertThat(ahead.gates()).isEqualTo(Map.of(entity("b"), 1L));

        partition.succeed(slow);
        assertThat(partition.checkpoint().position).isEqualTo(2);
    }

    @Test
    void a_version_up_to_the_gate_gets_no_call() {
        partition.gates.put(entity("a"), new Gate(2, false));
        partition.admit("a1", "a2", "a3");

        assertThat(events(partition.take())).containsExactly("a3");
        assertThat(partition.checkpoint().position).isEqualTo(2);
    }

    @Test
    void the_cursor_passes_a_filtered_event_without_raising_its_gate() {
        partition.admitFiltered("a1");

        assertThat(partition.take()).isNull();
        CheckpointContent content = partition.checkpoint();
        assertThat(content.position).isEqualTo(1);
        assertThat(content.gates()).isEmpty();
    }

    @Test
    void parking_an_entity_parks_its_waiting_events_and_needs_a_checkpoint_at_once() {
        partition.admit("a1", "a2");

        window.park(new Blocked(entity("a"), 1, "invalid", 1, 0, false, false, null));

        assertThat(window.isUrgent()).isTrue();
        CheckpointContent content = partition.checkpoint();
        assertThat(content.parking().parked()).extracting(ParkedRecord::version).containsExactly(1L, 2L);
        assertThat(content.position).isEqualTo(2);
        assertThat(window.isUrgent()).isFalse();
    }

    @Test
    void a_later_event_of_a_parked_entity_is_parked_too() {
        partition.gates.put(entity("a"), new Gate(0, true));
        partition.admit("a2");

        assertThat(partition.take()).isNull();
        assertThat(partition.checkpoint().parking().parked())
                .extracting(ParkedRecord::version)
                .containsExactly(2L);
    }

    @Test
    void an_evicted_event_holds_the_cursor_and_is_the_only_one_to_read_again() {
        List<LogRecord> page = partition.admit("a1", "b1", "c1");

        assertThat(window.evict(entity("a"))).containsExactly(page.get(0));
        partition.succeed(partition.take());

        assertThat(partition.checkpoint().position).isZero();
        assertThat(window.unknown(page)).containsExactly(page.get(0));
    }

    @Test
    void with_latestOnly_a_superseded_event_is_settled_only_with_the_newest() {
        DispatchFixture latest = DispatchFixture.latestOnly();
        latest.admit("a1", "a2", "a3");

        Call call = latest.take();
        assertThat(events(call)).containsExactly("a3");
        assertThat(latest.checkpoint().position).isZero();

        latest.succeed(call);
        assertThat(latest.checkpoint().position).isEqualTo(3);
    }

    @Test
    void building_the_checkpoint_of_an_uncommitted_transaction_settles_nothing() {
        partition.admit("a1");

        CheckpointContent planned = window.checkpointContent(0, partition.take().slots(), List.of(Outcome.applied()));

        assertThat(planned.position).isEqualTo(1);
        assertThat(partition.checkpoint().position).isZero();
    }

    @Test
    void a_checkpoint_verifies_the_last_record_of_each_read() {
        partition.admitFiltered("a1", "b1");
        partition.admitFiltered("c1");

        assertThat(partition.checkpoint().pageEnds())
                .extracting(LogRecord::position)
                .containsExactly(1L, 2L);
    }

    @Test
    void retries_leave_the_memory_for_new_events_free() {
        partition.admitRetries("a1", "b1");

        assertThat(window.retryLoad()).isPositive();
        assertThat(window.load()).isZero();
    }

    @Test
    void gate_commits_verify_their_own_record_and_query_the_log_once_per_page() {
        List<List<LogRecord>> queries = new ArrayList<>();
        List<LogRecord> log = new ArrayList<>(partition.admit("a1", "b1"));
        log.addAll(partition.admit("c1", "d1"));

        for (int position = 0; position < 6; position++) {
            Call call = partition.take();
            assertThat(window.toVerify(call, ends -> {
                        queries.add(ends);
                        return Optional.empty();
                    }))
                    .contains(log.get(position));
            partition.succeed(call);
            if (position == 1) {
                partition.checkpoint();
                log.addAll(partition.admit("e1", "f1"));
            }
        }

        assertThat(queries).containsExactly(List.of(log.get(1), log.get(3)), List.of(log.get(3), log.get(5)));
    }

    @Test
    void an_undone_page_fails_every_later_gate_commit_even_while_its_own_call_runs() {
        LogRecord undone = partition.admit("a1").get(0);
        assertThat(window.toVerify(partition.take(), ends -> Optional.empty())).contains(undone);
        partition.admit("b1");
        Call later = partition.take();

        for (int attempt = 0; attempt < 2; attempt++) {
            assertThat(window.toVerify(
                            later, ends -> ends.stream().filter(undone::equals).findAny()))
                    .contains(undone);
        }
    }
}
