// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Queue.Item;
import dev.fanout.internal.runtime.TestPlatform;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BulkheadRoomTest {

    private static final long QUICK = 1;
    private static final long SLOW = 2;
    private static final long FAILING = 3;

    private final ItemLeases leases =
            new ItemLeases("leases", null, new TestPlatform(), Duration.ofMinutes(1), () -> {});

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # threads | backOffByInstance | running: quick, slow, claimed before the failure, failing | room: slow, failing
            8  | false | 0 | 0 | 0 | 0 | 8 | 6
            8  | false | 0 | 0 | 0 | 6 | 2 | 0
            8  | false | 0 | 2 | 0 | 2 | 4 | 2
            8  | false | 0 | 6 | 0 | 1 | 1 | 1
            8  | false | 0 | 4 | 0 | 2 | 2 | 0
            8  | false | 0 | 4 | 2 | 0 | 2 | 2
            8  | false | 8 | 0 | 0 | 0 | 4 | 4
            8  | false | 5 | 3 | 0 | 0 | 1 | 1
            8  | true  | 0 | 0 | 0 | 0 | 8 | 6
            16 | false | 0 | 0 | 0 | 0 | 16 | 12
            3  | true  | 0 | 0 | 0 | 2 | 1 | 0
            2  | false | 0 | 0 | 0 | 1 | 1 | 1
            2  | true  | 0 | 0 | 0 | 1 | 1 | 0
            2  | true  | 0 | 0 | 0 | 0 | 2 | 1
            1  | true  | 0 | 0 | 0 | 0 | 1 | 1
            1  | false | 1 | 0 | 0 | 0 | 0 | 0
            """)
    void shares_the_threads_by_pace(
            int threads, boolean backsOff, int quick, int slow, int earlier, int failing, int forSlow, int forFailing) {
        CallScript script = new CallScript(backsOff);
        lease(script, FAILING, earlier);
        script.run(SLOW, "slow-ok");
        script.run(FAILING, "slow-refused");
        lease(script, QUICK, quick);
        lease(script, SLOW, slow);
        lease(script, FAILING, failing);

        Bulkhead bulkhead = Bulkhead.of(threads, script.lastCalls, leases, script.now);

        assertThat(bulkhead.room(LatencyClass.SLOW)).isEqualTo(forSlow);
        assertThat(bulkhead.room(LatencyClass.FAILING)).isEqualTo(forFailing);
        assertThat(bulkhead.admits(CallScript.line(FAILING))).isEqualTo(forFailing > 0);
        assertThat(bulkhead.admits(CallScript.line(QUICK))).isTrue();
    }

    @Test
    void a_single_thread_prefers_quick_instances_only_for_as_long_as_the_slow_call_took() {
        CallScript script = new CallScript(false);
        script.run(SLOW, "slow-ok");

        assertThat(Bulkhead.of(1, script.lastCalls, leases, script.now + 1_900_000_000L))
                .isNotSameAs(Bulkhead.OPEN);
        assertThat(Bulkhead.of(1, script.lastCalls, leases, script.now + 2_000_000_000L))
                .isSameAs(Bulkhead.OPEN);
    }

    @Test
    void the_items_of_one_entity_need_one_thread() {
        CallScript script = new CallScript(false);
        script.run(FAILING, "slow-refused");
        Bulkhead bulkhead = Bulkhead.of(8, script.lastCalls, leases, script.now);
        ClaimedItem item = script.item(FAILING);

        bulkhead.add(List.of(item, item, item));

        assertThat(bulkhead.room(LatencyClass.FAILING)).isEqualTo(5);
    }

    private void lease(CallScript script, long instance, int count) {
        List<Item> items =
                Stream.<Item>generate(() -> script.item(instance)).limit(count).toList();
        leases.leased(items, script.now, script.lastCalls::isFailing);
    }
}
