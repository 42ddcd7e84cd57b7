// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.consumer.ClaimScheduler.Look;
import dev.fanout.spi.Claims.Claim;
import dev.fanout.spi.Claims.Line;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ClaimSchedulerTest {

    private static final Line A = line(1);
    private static final Line B = line(2);
    private static final Line C = line(3);

    private final ClaimScheduler claimScheduler = new ClaimScheduler();

    @Test
    void a_line_that_was_only_empty_is_claimed_from_like_a_plain_one_once_more() {
        claimScheduler.found(List.of(A, B));
        claimScheduler.claimed(claimScheduler.next(Look.PLAIN, 10), List.of(), false, Look.PLAIN);

        List<Line> odd = claimScheduler.next(Look.ONCE_MORE, 10);
        assertThat(odd).containsExactlyInAnyOrder(A, B);
        claimScheduler.claimed(odd, List.of(item(A)), false, Look.ONCE_MORE);

        assertThat(claimScheduler.next(Look.ODD, 10)).as("what gave nothing").containsExactly(B);
        claimScheduler.settled(A);
        assertThat(claimScheduler.next(Look.PLAIN, 10)).containsExactly(A);
    }

    @Test
    void a_line_that_gives_nothing_is_looked_at_by_itself_however_much_others_give() {
        claimScheduler.found(List.of(A, B, C));
        claimScheduler.claimed(claimScheduler.next(Look.PLAIN, 10), List.of(), false, Look.PLAIN);

        claimScheduler.claimed(claimScheduler.next(Look.ONCE_MORE, 1), List.of(item(B)), true, Look.ONCE_MORE);
        claimScheduler.claimed(claimScheduler.next(Look.ONCE_MORE, 1), List.of(item(C)), true, Look.ONCE_MORE);
        claimScheduler.claimed(claimScheduler.next(Look.ONCE_MORE, 1), List.of(), false, Look.ONCE_MORE);

        assertThat(claimScheduler.next(Look.ODD, 1)).containsExactly(A);
    }

    @Test
    void a_line_in_which_nothing_is_found_either_way_is_forgotten() {
        claimScheduler.found(List.of(A));
        for (Look look : List.of(Look.PLAIN, Look.ONCE_MORE, Look.ODD)) {
            List<Line> lines = claimScheduler.next(look, 1);
            assertThat(lines).containsExactly(A);
            claimScheduler.claimed(lines, List.of(), false, look);
        }
        assertThat(Stream.of(Look.values()).flatMap(look -> claimScheduler.next(look, 1).stream()))
                .isEmpty();
    }

    private static Line line(long no) {
        return new Line(no, "default", "line-" + no);
    }

    private static Claim item(Line line) {
        return new Claim(line.no(), 1, 1, 1, 1, 0);
    }
}
