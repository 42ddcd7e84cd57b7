// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import static dev.fanout.internal.dispatch.DispatchFixture.FAILED;
import static dev.fanout.internal.dispatch.DispatchFixture.events;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Outcome;
import dev.fanout.internal.delivery.DeliveryResult;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Specifies which events a call gets, and what its failure does. "b2" is version 2 of entity b. */
class DispatcherTest {

    private final DispatchFixture single = DispatchFixture.external(1);
    private final DispatchFixture parallel = DispatchFixture.external(4);
    private final DispatchFixture transactional = DispatchFixture.sharedTransaction();

    @Test
    void with_one_thread_a_call_spans_entities_in_log_order() {
        single.admit("a1", "b1", "a2");

        assertThat(events(single.take())).containsExactly("a1", "b1", "a2");
    }

    @Test
    void with_several_threads_an_entity_has_one_call_at_a_time_and_delays_no_other() {
        parallel.admit("a1", "a2", "b1");

        Call slow = parallel.take();
        assertThat(events(slow)).containsExactly("a1");
        assertThat(events(parallel.take())).containsExactly("b1");
        assertThat(parallel.take()).isNull();

        parallel.succeed(slow);
        assertThat(events(parallel.take())).containsExactly("a2");
    }

    @Test
    void a_call_that_runs_out_of_time_leaves_its_other_events_to_the_next() {
        single.admit("a1", "b1", "a2");

        single.complete(single.take(), Outcome.applied());

        assertThat(events(single.take())).containsExactly("b1", "a2");
    }

    @Test
    void a_failed_call_blocks_its_entity_until_the_worker_releases_it() {
        parallel.admit("a1", "a2");

        parallel.complete(parallel.take(), FAILED);

        assertThat(parallel.take()).isNull();
        assertThat(parallel.releaseFailed()).contains("a1");
        assertThat(events(parallel.take())).containsExactly("a1");
    }

    @Test
    void an_external_call_keeps_what_it_applied_before_its_failure() {
        single.admit("a1", "b1");

        single.complete(single.take(), Outcome.applied(), FAILED);

        assertThat(single.releaseFailed()).contains("b1");
        assertThat(single.checkpoint().position).isEqualTo(1);
    }

    @Test
    void a_transactional_call_repeats_what_it_applied_before_its_failure() {
        transactional.admit("a1", "b1");

        transactional.complete(transactional.take(), Outcome.applied(), FAILED);

        assertThat(transactional.releaseFailed()).contains("b1");
        assertThat(transactional.checkpoint().position).isZero();
        assertThat(events(transactional.take())).containsExactly("a1");
    }

    @Test
    void an_event_is_not_blamed_while_an_earlier_one_of_its_entity_is_rolled_back() {
        transactional.admit("a1", "a2");

        transactional.complete(transactional.take(), Outcome.applied(), FAILED);

        assertThat(transactional.releaseFailed()).isEmpty();
    }

    @Test
    void a_batch_that_fails_as_a_whole_blames_no_event_and_is_repeated_singly() {
        single.admit("a1", "b1");

        single.dispatcher.complete(single.take(), DeliveryResult.failed(new IllegalStateException("refused")));

        assertThat(single.releaseFailed()).isEmpty();
        assertThat(events(single.take())).containsExactly("a1");
    }

    @Test
    void a_requested_pause_stops_the_other_entities_too() {
        parallel.admit("a1", "b1");

        parallel.complete(parallel.take(), Outcome.retry(Duration.ofMinutes(1)));

        assertThat(parallel.take()).isNull();
    }

    @Test
    void retries_get_a_quarter_of_the_threads() {
        parallel.admitRetries("a1", "b1", "c1");
        parallel.admit("x1", "y1", "z1");

        assertThat(Stream.generate(parallel::take).limit(4))
                .flatMap(DispatchFixture::events)
                .containsExactly("a1", "x1", "y1", "z1");
    }

    @Test
    void each_event_takes_a_permit() {
        single.admit("a1", "b1", "c1");
        single.dispatcher.permit(2);

        Call call = single.take();
        single.succeed(call);

        assertThat(events(call)).containsExactly("a1", "b1");
        assertThat(single.take()).isNull();
    }

    @Test
    void an_isolated_partition_runs_one_event_at_a_time() {
        parallel.isolated = true;
        parallel.admit("a1", "b1");

        assertThat(events(parallel.take())).containsExactly("a1");
        assertThat(parallel.take()).isNull();
    }
}
