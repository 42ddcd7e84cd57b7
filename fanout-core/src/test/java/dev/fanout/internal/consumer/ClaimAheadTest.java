// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClaimAheadTest {

    private static final long MAX_BYTES = 1_000_000;

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            # case                          | threads | bytes   | successes | failures | µs each | idle ms | further
            no evidence yet                 | 8       | 99      | 0         | 0        | 0       | 0       | 0
            a claim at most doubles         | 8       | 99      | 8         | 0        | 100     | 0       | 16
            four calls fit into 40 ms       | 8       | 99      | 100       | 0        | 10000   | 0       | 32
            one call fits into 40 ms        | 8       | 99      | 100       | 0        | 40000   | 0       | 8
            no call fits into 40 ms         | 8       | 99      | 100       | 0        | 40001   | 0       | 0
            the time of failures counts     | 8       | 99      | 100       | 100      | 10000   | 0       | 16
            failures are no evidence        | 8       | 99      | 0         | 100      | 100     | 0       | 0
            at most 500                     | 8       | 99      | 1000      | 0        | 100     | 0       | 500
            ten payloads fit                | 8       | 99999   | 1000      | 0        | 100     | 0       | 2
            fewer payloads fit than threads | 8       | 499999  | 1000      | 0        | 100     | 0       | 0
            the evidence is 100 ms old      | 1       | 99      | 100       | 0        | 1000    | 100     | 40
            the evidence is too old         | 1       | 99      | 100       | 0        | 1000    | 101     | 0
            """)
    void sizes_a_claim_by_the_calls_since_the_last_one(
            String description,
            int threads,
            long bytes,
            int successes,
            int failures,
            long micros,
            long idleMillis,
            int further) {
        ClaimAhead<String> ahead = new ClaimAhead<>(threads, MAX_BYTES, item -> item);
        ahead.callEnded(true, Duration.ofHours(1).toNanos());
        ahead.claimed(List.of("a"), bytes, threads, 0);
        for (int call = 0; call < successes + failures; call++) {
            ahead.callEnded(call < successes, micros * 1_000);
        }

        assertThat(ahead.further(Duration.ofMillis(idleMillis).toNanos()))
                .as(description)
                .isEqualTo(further);
    }

    @Test
    void a_claim_is_ahead_if_it_exceeds_the_room_and_a_later_one_keeps_its_deadline() {
        ClaimAhead<String> ahead = new ClaimAhead<>(2, MAX_BYTES, item -> item);
        ahead.claimed(List.of("a", "b"), 0, 2, 0);
        assertThat(ahead.isEmpty()).isTrue();

        ahead.claimed(List.of("c", "d"), 0, 1, millis(10));
        assertThat(ahead.remove("c")).isTrue();
        ahead.claimed(List.of("e"), 0, 2, millis(50));

        assertThat(ahead.remove("a")).isFalse();
        assertThat(ahead.items()).containsExactly("d", "e");
        assertThat(ahead.dueIn(millis(60))).isEqualTo(millis(50));
    }

    @Test
    void a_withdrawal_does_not_affect_the_same_item_from_a_later_claim() {
        ClaimAhead<Item> ahead = new ClaimAhead<>(1, MAX_BYTES, Item::claim);
        Item givenBack = new Item(7);

        ahead.withdraw(givenBack);

        assertThat(ahead.isWithdrawn(new Item(7))).isFalse();
        assertThat(ahead.clearWithdrawal(givenBack)).isTrue();
        assertThat(ahead.isWithdrawn(givenBack)).isFalse();
    }

    private record Item(long claim) {}

    private static long millis(long count) {
        return Duration.ofMillis(count).toNanos();
    }
}
