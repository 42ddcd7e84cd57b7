// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.runtime.TestPlatform;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ProbeLimiterTest {

    private final TestPlatform platform = new TestPlatform();
    private final ProbeLimiter probeLimiter = new ProbeLimiter(platform);
    private final List<Integer> asked = new ArrayList<>();

    private CompletableFuture<Integer> ask(int question) {
        return probeLimiter.execute(() -> {
            asked.add(question);
            return question;
        });
    }

    /** A pool that gives no connection would hold them all. */
    @Test
    void whoever_asks_takes_no_thread_of_his_own_once_many_do() {
        List<CompletableFuture<Integer>> answers =
                IntStream.range(0, 1_000).mapToObj(this::ask).toList();
        assertThat(platform.waiting()).isEqualTo(ProbeLimiter.MAX_CONCURRENT);
        platform.settle();
        assertThat(answers).allMatch(CompletableFuture::isDone);
        assertThat(answers.get(999)).isCompletedWithValue(999);

        CompletableFuture<Integer> next = ask(1);
        assertThat(platform.waiting()).isOne();
        platform.settle();
        assertThat(next).isCompletedWithValue(1);
    }

    @Test
    void what_nobody_waits_for_any_more_is_not_asked() {
        IntStream.range(0, 100).forEach(question -> ask(question).cancel(false));
        CompletableFuture<Integer> last = ask(100);
        platform.settle();
        assertThat(asked).containsExactly(100);
        assertThat(last).isCompletedWithValue(100);
    }

    @Test
    void after_the_end_everybody_is_refused_at_once() {
        platform.refuse();
        for (int i = 0; i < 2 * ProbeLimiter.MAX_CONCURRENT; i++) {
            assertThat(ask(i)).isCompletedExceptionally();
        }
    }
}
