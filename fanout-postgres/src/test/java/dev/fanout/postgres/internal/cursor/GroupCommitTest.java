// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Who writes whose piece, and with which others. A piece is a word: its kind is its first letter, its weight the number in it. */
class GroupCommitTest {

    private final List<List<String>> commits = new ArrayList<>();
    private final CompletableFuture<Void> first = new CompletableFuture<>();
    private final CountDownLatch release = new CountDownLatch(1);
    private final List<FutureTask<Boolean>> callers = new ArrayList<>();
    private Predicate<List<String>> outcome = group -> true;

    private final GroupCommit<String> shared = new GroupCommit<>(
            piece -> piece.substring(0, 1), piece -> Integer.parseInt(piece.substring(1)), this::write);

    /** The first commit lasts until it is released, so that the others come while it is under way. */
    private boolean write(List<String> group) {
        synchronized (commits) {
            commits.add(group);
        }
        if (first.complete(null)) {
            await(release);
        }
        return outcome.test(group);
    }

    @Test
    void who_finds_nobody_at_work_writes_at_once_and_alone() throws Exception {
        release.countDown();
        assertThat(shared.write("a1")).isTrue();
        assertThat(shared.write("b1")).isTrue();
        assertThat(commits).containsExactly(List.of("a1"), List.of("b1"));
    }

    @Test
    void those_that_come_while_another_writes_share_the_next_commit() throws Exception {
        come("a1", "b1", "c1", "d1");
        release.countDown();
        assertThat(outcomes()).containsOnly(true);
        assertThat(commits).containsExactly(List.of("a1"), List.of("b1", "c1", "d1"));
    }

    @Test
    void two_of_one_kind_never_share_a_commit() throws Exception {
        come("a1", "b1", "b2", "c1", "b3");
        release.countDown();
        assertThat(outcomes()).containsOnly(true);
        assertThat(commits).containsExactly(List.of("a1"), List.of("b1", "c1"), List.of("b2"), List.of("b3"));
    }

    @Test
    void what_shares_a_commit_is_bounded_by_weight_and_a_heavy_piece_goes_by_itself() throws Exception {
        come("a1", "b4000", "c96", "d1", "e5000", "f1");
        release.countDown();
        assertThat(outcomes()).containsOnly(true);
        assertThat(commits)
                .containsExactly(
                        List.of("a1"), List.of("b4000", "c96"), List.of("d1"), List.of("e5000"), List.of("f1"));
    }

    @Test
    void where_they_can_not_be_written_together_each_writes_alone_and_the_next_go_on() throws Exception {
        outcome = group -> !group.contains("c1");
        come("a1", "b1", "c1", "b2", "d1");
        release.countDown();
        assertThat(outcomes()).containsExactly(true, false, false, true, false);
        assertThat(commits).containsExactly(List.of("a1"), List.of("b1", "c1", "d1"), List.of("b2"));
        assertThat(shared.write("e1")).isTrue();
    }

    @Test
    void a_writing_that_fails_leaves_nobody_waiting() throws Exception {
        outcome = group -> {
            if (group.contains("b1")) {
                throw new StackOverflowError("of the driver");
            }
            return true;
        };
        come("a1", "b1", "c1", "d1");
        release.countDown();
        assertThat(callers.get(0).get()).isTrue();
        assertThatThrownBy(() -> callers.get(1).get())
                .isInstanceOf(ExecutionException.class)
                .hasCauseInstanceOf(StackOverflowError.class);
        assertThat(callers.get(2).get()).isFalse();
        assertThat(callers.get(3).get()).isFalse();
        assertThat(shared.write("e1")).isTrue();
    }

    /** One after another, each from a thread of its own; the first is at work, and the others wait, when this returns. */
    private void come(String... pieces) throws Exception {
        for (String piece : pieces) {
            FutureTask<Boolean> caller = new FutureTask<>(() -> shared.write(piece));
            callers.add(caller);
            Thread thread = new Thread(caller, piece);
            thread.setDaemon(true);
            thread.start();
            first.get();
            while (thread.getState() != Thread.State.WAITING) {
                Thread.onSpinWait();
            }
        }
    }

    private List<Boolean> outcomes() throws Exception {
        List<Boolean> all = new ArrayList<>();
        for (FutureTask<Boolean> caller : callers) {
            all.add(caller.get());
        }
        return all;
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
