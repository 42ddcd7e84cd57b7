// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.torture;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.postgres.tests.torture.History.Cause;
import dev.fanout.postgres.tests.torture.History.Effect;
import dev.fanout.postgres.tests.torture.History.End;
import dev.fanout.postgres.tests.torture.History.Fact;
import dev.fanout.postgres.tests.torture.History.Fate;
import dev.fanout.postgres.tests.torture.History.HandOut;
import dev.fanout.postgres.tests.torture.History.Kind;
import dev.fanout.postgres.tests.torture.History.Transaction;
import dev.fanout.postgres.tests.torture.LineChecker.Line;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The checker of lines is fed with faulty histories, each a sound one with one thing wrong. */
class LineCheckerTest {

    private static final String ALL = "acme/all";
    private static final String MOVES = "acme/moves";
    private static final String OTHER = "globex/all";
    private static final Map<String, Line> LINES = Map.of(
            ALL, new Line("acme", fact -> true),
            MOVES, new Line("acme", fact -> fact.type().equals("moved")),
            OTHER, new Line("globex", fact -> true));
    private static final long LEASE = 100;

    private final Fact first = new Fact("acme/x", 1, UUID.randomUUID(), "made");
    private final Fact second = new Fact("acme/x", 2, UUID.randomUUID(), "moved");
    private final Fact third = new Fact("globex/x", 1, UUID.randomUUID(), "made");

    private final List<Transaction> transactions = new ArrayList<>();
    private final List<Effect> effects = new ArrayList<>();
    private final List<Cause> causes = new ArrayList<>();
    private final List<HandOut> handOuts = new ArrayList<>();

    /** Two committed transactions, whose events are done once in each line that wants them. */
    @BeforeEach
    void sound() {
        transactions.add(new Transaction("t1", 0, End.COMMITTED, List.of(first, second)));
        transactions.add(new Transaction("t2", 0, End.COMMITTED, List.of(third)));
        handOut("n1", ALL, 1, first, 10, Fate.ACKNOWLEDGED);
        handOut("n1", ALL, 1, second, 20, Fate.ACKNOWLEDGED);
        handOut("n2", MOVES, 1, second, 20, Fate.ACKNOWLEDGED);
        handOut("n2", OTHER, 1, third, 30, Fate.ACKNOWLEDGED);
    }

    /** Asked for at a moment, there at the next, its fate said at the one after that, and answered, if at all, another later. */
    private void handOut(String node, String line, int attempt, Fact fact, long at, Fate fate) {
        boolean answered = fate == Fate.ACKNOWLEDGED || fate == Fate.GIVEN_BACK || fate == Fate.LOST;
        OptionalLong ended = answered ? OptionalLong.of(at + 3) : OptionalLong.empty();
        handOuts.add(new HandOut(node, line, attempt, fact, at, at + 1, fate, at + 2, ended));
    }

    private void forget(String line, Fact fact) {
        handOuts.removeIf(one -> one.line().equals(line) && one.fact().equals(fact));
    }

    private List<String> findings() {
        return LineChecker.check(
                new History(transactions, List.of(), effects, causes, handOuts),
                LINES,
                Duration.ofNanos(LEASE * 1_000));
    }

    private void assertFound(String what) {
        assertThat(findings()).isNotEmpty().allMatch(finding -> finding.startsWith(what));
    }

    @Test
    void a_sound_history_is_sound() {
        assertThat(findings()).isEmpty();
    }

    @Test
    void a_committed_event_that_one_line_never_got_is_lost() {
        forget(MOVES, second);
        assertFound("lost");
    }

    @Test
    void an_item_that_nobody_said_was_done_is_lost() {
        for (Fate fate : List.of(Fate.KEPT, Fate.GIVING_BACK, Fate.UNCLAIMING, Fate.GIVEN_BACK, Fate.LOST)) {
            forget(OTHER, third);
            handOut("n1", OTHER, 1, third, 30, fate);
            assertFound("lost");
        }
    }

    @Test
    void an_acknowledgement_whose_answer_never_came_may_have_been_heard() {
        forget(OTHER, third);
        handOut("n1", OTHER, 1, third, 30, Fate.ACKNOWLEDGING);
        assertThat(findings()).isEmpty();
    }

    @Test
    void a_transaction_of_unknown_end_may_be_missing_and_is_there_as_a_whole_where_anything_of_it_was_seen() {
        transactions.set(0, new Transaction("t1", 0, End.UNKNOWN, List.of(first, second)));
        assertThat(findings()).isEmpty();
        forget(MOVES, second);
        assertFound("lost");
        forget(ALL, second);
        forget(ALL, first);
        assertThat(findings()).isEmpty();
        effects.add(new Effect("ledger", first, "n1"));
        assertFound("lost");
    }

    @Test
    void an_item_of_what_was_rolled_back_or_never_appended_is_a_phantom() {
        transactions.set(1, new Transaction("t2", 0, End.ROLLED_BACK, List.of(third)));
        assertFound("phantom");
        transactions.remove(1);
        assertFound("phantom");
    }

    @Test
    void an_event_of_another_tenant_is_foreign() {
        handOut("n1", OTHER, 1, first, 40, Fate.ACKNOWLEDGED);
        assertFound("foreign");
    }

    @Test
    void an_event_that_the_filter_keeps_out_is_unwanted() {
        handOut("n1", MOVES, 1, first, 10, Fate.ACKNOWLEDGED);
        assertFound("unwanted");
    }

    @Test
    void an_event_that_was_done_twice_is_doubled_whatever_the_cause() {
        causes.add(new Cause(Kind.CRASH_OF_SERVER, "-", "-", 31));
        handOut("n1", OTHER, 1, third, 32, Fate.ACKNOWLEDGED);
        assertFound("doubled");
    }

    @Test
    void what_was_acknowledged_is_never_handed_out_again_not_even_when_its_lease_would_be_over() {
        handOut("n1", OTHER, 2, third, 30 + LEASE, Fate.LOST);
        assertFound("again");
    }

    @Test
    void a_later_attempt_than_the_one_that_was_acknowledged_is_again_wherever_the_clocks_stand() {
        forget(OTHER, third);
        handOut("n1", OTHER, 1, third, 10, Fate.GIVEN_BACK);
        handOut("n1", OTHER, 2, third, 30, Fate.ACKNOWLEDGED);
        assertThat(findings()).isEmpty();
        handOut("n2", OTHER, 3, third, 32, Fate.LOST);
        assertThat(findings()).anyMatch(finding -> finding.startsWith("again"));
    }

    @Test
    void an_item_that_comes_again_within_its_lease_is_unexplained() {
        forget(OTHER, third);
        handOut("n1", OTHER, 1, third, 30, Fate.KEPT);
        handOut("n2", OTHER, 2, third, 28 + LEASE, Fate.ACKNOWLEDGED);
        assertFound("unexplained");
    }

    @Test
    void a_lease_that_was_over_explains_a_repeat() {
        forget(OTHER, third);
        handOut("n1", OTHER, 1, third, 30, Fate.LOST);
        handOut("n2", OTHER, 2, third, 30 + LEASE, Fate.ACKNOWLEDGED);
        assertThat(findings()).isEmpty();
    }

    @Test
    void what_was_given_back_may_come_again_and_not_before_that() {
        for (Fate fate : List.of(Fate.GIVING_BACK, Fate.GIVEN_BACK)) {
            forget(OTHER, third);
            handOut("n1", OTHER, 1, third, 30, fate);
            handOut("n2", OTHER, 2, third, 32, Fate.ACKNOWLEDGED);
            assertThat(findings()).isEmpty();
        }
        forget(OTHER, third);
        handOut("n1", OTHER, 1, third, 30, Fate.GIVEN_BACK);
        handOut("n2", OTHER, 2, third, 30, Fate.ACKNOWLEDGED);
        assertFound("unexplained");
    }

    @Test
    void one_attempt_that_two_have_used_is_explained_by_a_crash_of_the_server_alone() {
        forget(OTHER, third);
        handOut("n1", OTHER, 1, third, 30, Fate.GIVEN_BACK);
        handOut("n2", OTHER, 1, third, 40 + LEASE, Fate.ACKNOWLEDGED);
        causes.add(new Cause(Kind.CRASH_OF_SERVER, "-", "-", 29));
        causes.add(new Cause(Kind.CRASH_OF_NODE, "n1", "-", 35));
        assertFound("unexplained");
        causes.add(new Cause(Kind.CRASH_OF_SERVER, "-", "-", 35));
        assertThat(findings()).isEmpty();
    }

    @Test
    void an_undone_claim_explains_one_more_claim_of_that_attempt_and_not_before_it_is_undone() {
        forget(OTHER, third);
        handOut("n1", OTHER, 1, third, 30, Fate.UNCLAIMING);
        handOut("n2", OTHER, 1, third, 40, Fate.ACKNOWLEDGED);
        assertThat(findings()).isEmpty();
        handOut("n3", OTHER, 1, third, 35, Fate.KEPT);
        assertFound("unexplained");

        forget(OTHER, third);
        handOut("n1", OTHER, 1, third, 30, Fate.UNCLAIMING);
        handOut("n2", OTHER, 1, third, 30, Fate.ACKNOWLEDGED);
        assertFound("unexplained");
    }

    @Test
    void a_crash_explains_it_too_where_the_earlier_claim_was_answered_after_it_and_the_later_one_before() {
        forget(OTHER, third);
        handOuts.add(new HandOut("n1", OTHER, 1, third, 30, 60, Fate.ACKNOWLEDGED, 61, OptionalLong.of(62)));
        handOut("n2", OTHER, 1, third, 40, Fate.ACKNOWLEDGING);
        assertFound("unexplained");
        causes.add(new Cause(Kind.CRASH_OF_SERVER, "-", "-", 45));
        assertThat(findings()).isEmpty();
    }

    @Test
    void an_event_that_comes_before_the_one_below_it_is_done_is_disorder() {
        forget(ALL, first);
        handOut("n2", ALL, 1, first, 20, Fate.ACKNOWLEDGED);
        assertFound("disorder");
    }

    @Test
    void an_event_that_comes_while_the_one_below_it_waits_for_its_next_attempt_is_disorder() {
        forget(ALL, first);
        handOut("n1", ALL, 1, first, 10, Fate.GIVEN_BACK);
        handOut("n1", ALL, 2, first, 30, Fate.ACKNOWLEDGED);
        assertFound("disorder");
    }

    @Test
    void events_of_one_entity_may_come_together() {
        forget(ALL, first);
        handOut("n1", ALL, 1, first, 20, Fate.ACKNOWLEDGED);
        assertThat(findings()).isEmpty();
    }
}
