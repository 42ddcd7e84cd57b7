// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import static dev.fanout.internal.cursor.Records.record;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.internal.log.LogCache;
import dev.fanout.internal.runtime.TestPlatform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Steps a worker by hand. Its background calls run only in {@code platform.settle()}, or when it waits for them. */
class BacklogPipelineTest {

    private final Settings settings = Settings.defaults().slabRecords(4);
    private final CursorWorkerFixture fixture = new CursorWorkerFixture(settings);
    private final TestPlatform platform = fixture.platform;
    private final LogCache logCache = fixture.logCache;
    private final ListedStore store = fixture.store;
    private final List<Long> delivered = new ArrayList<>();

    @Test
    void the_next_read_and_the_checkpoint_run_outside_the_step() throws Exception {
        CursorWorker worker = afterFirstBatch(settings);
        assertThat(store.cursors.stored.position()).isZero();

        platform.settle();

        assertThat(store.cursors.stored.position()).isEqualTo(4);
        int reads = store.log.reads;
        worker.step();
        assertThat(delivered).containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L);
        assertThat(store.log.reads).isEqualTo(reads);
    }

    @Test
    void at_most_one_checkpoint_is_unwritten_after_a_step_and_none_after_the_last() throws Exception {
        CursorWorker worker = afterFirstBatch(settings);

        worker.step();
        assertThat(store.cursors.stored.position()).isEqualTo(4);

        worker.finish();
        assertThat(store.cursors.stored.position()).isEqualTo(8);
        assertThat(store.cursors.stored.counts().applied()).isEqualTo(8);
    }

    @Test
    void a_failed_background_checkpoint_is_written_with_the_next_batch() throws Exception {
        CursorWorker worker = afterFirstBatch(settings);
        store.cursors.failures = 1;

        worker.step();

        assertThat(store.cursors.stored.position()).isEqualTo(8);
        assertThat(store.cursors.gates).isEqualTo(Map.of(1L, 8L));
        while (delivered.size() < 12) {
            worker.step();
        }
        assertThat(delivered).hasSize(12).doesNotHaveDuplicates();
    }

    @Test
    void a_worker_at_the_tail_returns_to_a_failed_background_checkpoint() throws Exception {
        CursorWorker worker = afterFirstBatch(settings);
        worker.step();
        worker.step();

        assertThat(worker.step().nanos())
                .isEqualTo(settings.checkpointInterval().toNanos());
        store.cursors.failures = 1;
        platform.settle();
        worker.step();

        assertThat(store.cursors.stored.position()).isEqualTo(12);
    }

    @Test
    void a_fenced_worker_records_the_batch_that_it_delivered_during_the_checkpoint() throws Exception {
        CursorWorker worker = afterFirstBatch(settings);
        store.cursors.fenced = true;

        worker.step();
        worker.step();

        assertThat(fixture.leaseLost).isTrue();
        assertThat(delivered).hasSize(8);
        assertThat(store.cursors.deliveredLate).isEqualTo(Map.of(1L, 8L));
    }

    @Test
    void clearing_the_cache_discards_the_records_that_were_read_ahead() throws Exception {
        CursorWorker worker = afterFirstBatch(settings);
        platform.settle();
        store.log.records.set(7, record(7, 1, 99));
        logCache.clear();

        worker.step();

        assertThat(delivered).endsWith(7L, 99L);
    }

    @Test
    void an_interval_of_zero_checkpoints_within_each_step() throws Exception {
        afterFirstBatch(settings.checkpointInterval(Duration.ZERO));

        assertThat(store.cursors.stored.position()).isEqualTo(4);
    }

    @Test
    void a_cursor_without_room_for_three_batches_holds_one() throws Exception {
        fixture.memoryBudget.divideAmong((int) (settings.memoryBytes() / 2_048));

        afterFirstBatch(settings);
        assertThat(store.cursors.stored.position()).isEqualTo(4);

        platform.settle();
        assertThat(store.log.reads).isOne();
    }

    private CursorWorker afterFirstBatch(Settings chosen) throws Exception {
        store.log.add(12);
        Projection projection = event -> {
            delivered.add(event.version());
            return Outcome.applied();
        };
        CursorWorker worker = fixture.worker(chosen, Duration.ZERO, projection, new FanoutListener() {}, () -> {});
        // The first step looks for requests about parked events.
        while (delivered.isEmpty()) {
            worker.step();
        }
        return worker;
    }
}
