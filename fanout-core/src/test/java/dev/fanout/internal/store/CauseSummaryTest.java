// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CauseSummaryTest {

    @Test
    void counts_each_message_and_lists_the_most_frequent_first() {
        assertThat(Causes.summarize(Stream.of("gateway said 503", "gateway said 404", "gateway said 404")))
                .containsExactly("2 x gateway said 404", "1 x gateway said 503");
    }

    @Test
    void the_ids_of_one_cause_do_not_displace_another_cause() {
        Stream<String> frequent = IntStream.range(0, 200).mapToObj(n -> "HTTP 404 for order " + n / 2);

        assertThat(Causes.summarize(Stream.concat(frequent, Stream.of("HTTP 503 for order 1"))))
                .hasSize(21)
                .startsWith("2 x HTTP 404 for order 0", "1 x HTTP 503 for order 1")
                .endsWith("and 81 more");
    }
}
