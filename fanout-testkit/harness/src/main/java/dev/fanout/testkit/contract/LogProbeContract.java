// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.LogRecord;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code Log}. */
abstract class LogProbeContract<T> extends AttachmentFixture<T> {

    private Log probes;

    @BeforeEach
    void setUp() {
        probes = store.log();
    }

    @Test
    void rows_count_above_the_mark_and_in_the_gaps_of_their_lane() throws Exception {
        appended(AppendBuilder.to("1").event(route(assets(0))));
        appended(AppendBuilder.to("2").event(route(assets(0))));
        long far = Long.MAX_VALUE / 2;

        for (Frontier frontier : List.of(Frontier.START, new Frontier(far, List.of(new Frontier.Range(1, far - 1))))) {
            assertThat(probes.hasWaiting(PollBuilder.LANE, frontier, 2)).isTrue();
            assertThat(probes.hasWaiting(PollBuilder.LANE, frontier, 3)).isFalse();
            assertThat(probes.hasWaiting(PollBuilder.LANE + 1, frontier, 1)).isFalse();
        }
        assertThat(probes.hasWaiting(PollBuilder.LANE, new Frontier(far, List.of()), 1))
                .isFalse();
    }

    @Test
    void a_record_matches_only_with_its_position_time_and_event() throws Exception {
        publishThree();
        List<LogRecord> records = read(assets(0));
        LogRecord first = records.get(0);

        assertThat(probes.containsAll(assets(0), records)).isTrue();
        assertThat(probes.containsAll(assets(1), records)).isFalse();
        assertThat(List.of(
                        new LogRecord(3, first.committedAt(), first.entityNo(), first.size(), first.event()),
                        new LogRecord(
                                0, first.committedAt().plusNanos(1_000), first.entityNo(), first.size(), first.event()),
                        new LogRecord(
                                0,
                                first.committedAt(),
                                first.entityNo(),
                                first.size(),
                                records.get(1).event())))
                .noneMatch(changed -> probes.containsAll(assets(0), List.of(changed, records.get(2))));
    }

    @Test
    void an_unrouted_event_counts_only_within_the_range_types_and_time() throws Exception {
        publishThree();
        LogRecord last = read(assets(0)).get(2);
        Set<String> types = Set.of(last.event().type());
        Instant at = last.event().occurredAt();
        int own = assets(0).stream();

        assertThat(probes.hasUnrouted(assets(0), 2, 3, types, false, own + 1, at))
                .isTrue();
        assertThat(probes.hasUnrouted(assets(0), 2, 3, types, false, own, at)).isFalse();
        assertThat(probes.hasUnrouted(assets(0), 2, 2, types, false, own + 1, at))
                .isFalse();
        assertThat(probes.hasUnrouted(assets(0), 2, 3, Set.of("other"), false, own + 1, at))
                .isFalse();
        assertThat(probes.hasUnrouted(assets(0), 2, 3, types, false, own + 1, at.plusMillis(1)))
                .isFalse();
    }
}
