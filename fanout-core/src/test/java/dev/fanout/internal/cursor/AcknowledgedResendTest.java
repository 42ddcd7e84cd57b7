// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import static dev.fanout.internal.cursor.Records.record;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Event;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.internal.call.Acknowledgements;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.DatabaseOutageTracker;
import dev.fanout.internal.runtime.WorkerRunner;
import dev.fanout.internal.store.LogRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Runs a sink that sends its whole batch, so that its target acknowledges events behind a failure. */
class AcknowledgedResendTest {

    private final List<String> sent = new ArrayList<>();
    private Function<String, Outcome> target;

    private final Projection sink = new Projection() {
        @Override
        public Outcome apply(Event event) {
            return apply(List.of(event)).get(0);
        }

        @Override
        public List<Outcome> apply(List<Event> batch) {
            return Acknowledgements.sendUnacknowledged(
                    this, batch, unsent -> unsent.stream().map(this::send).toList());
        }

        private Outcome send(Event event) {
            String name = event.entity().id() + "/" + event.version();
            sent.add(name);
            return target.apply(name);
        }
    };

    @Test
    void an_acknowledged_event_is_sent_again_only_if_it_overtook_one_of_its_entity() {
        target = name -> sent.size() == 1 ? Outcome.retry(Duration.ZERO) : Outcome.applied();

        ListedStore store = run(record(0, 1, 1), record(1, 2, 1), record(2, 1, 2), record(3, 2, 2));

        assertThat(sent).containsExactly("a1/1", "a2/1", "a1/2", "a2/2", "a1/1", "a1/2");
        assertThat(store.cursors.stored.counts().applied()).isEqualTo(4);
    }

    @Test
    void an_acknowledgement_from_before_an_outage_parks_nothing() {
        target = name -> sent.size() == 2 ? Outcome.applied() : Outcome.failed(new IOException("down"));

        ListedStore store = run(record(0, 1, 1), record(1, 2, 1), record(2, 3, 1));

        assertThat(sent).containsOnlyOnce("a2/1");
        assertThat(store.cursors.stored.position()).isZero();
        assertThat(store.cursors.parked).isEmpty();
    }

    @Test
    void another_child_or_a_rebuild_sends_the_event_through_the_same_sink() {
        target = name -> name.equals("a1/1") ? Outcome.retry(Duration.ofDays(1)) : Outcome.applied();

        run(record(0, 1, 1), record(1, 2, 1));
        run(record(0, 2, 1));

        assertThat(sent).containsExactly("a1/1", "a2/1", "a2/1");
    }

    @Test
    void an_acknowledged_event_is_sent_again_after_a_separate_call_repeated_its_predecessor() {
        target = name -> sent.size() == 2 ? Outcome.retry(Duration.ZERO) : Outcome.applied();
        Projection failsBatches = new Projection() {
            @Override
            public Outcome apply(Event event) throws Exception {
                return sink.apply(event);
            }

            @Override
            public List<Outcome> apply(List<Event> batch) throws Exception {
                if (batch.size() == 1) {
                    return sink.apply(batch);
                }
                if (sent.isEmpty()) {
                    sink.apply(batch);
                }
                throw new IllegalStateException("the batch failed");
            }
        };

        run(failsBatches, record(0, 1, 1), record(1, 2, 1), record(2, 1, 2));

        assertThat(sent).filteredOn(name -> name.startsWith("a1/")).endsWith("a1/2");
    }

    private ListedStore run(LogRecord... records) {
        return run(sink, records);
    }

    private static ListedStore run(Projection projection, LogRecord... records) {
        Settings settings = Settings.defaults();
        CursorWorkerFixture fixture = new CursorWorkerFixture(settings);
        fixture.store.log.records.addAll(List.of(records));
        FanoutListener listener = new FanoutListener() {};
        Backoff backoff = new Backoff(fixture.platform, Duration.ofSeconds(1), Duration.ofSeconds(5));
        WorkerRunner[] runner = new WorkerRunner[1];
        CursorWorker worker = fixture.worker(settings, Duration.ZERO, projection, listener, () -> runner[0].signal());
        runner[0] = new WorkerRunner(
                fixture.platform, worker, new DatabaseOutageTracker(fixture.platform, backoff, listener));
        fixture.logCache.add(worker);
        runner[0].signal();
        fixture.platform.pass(Duration.ofMinutes(10));
        return fixture.store;
    }
}
