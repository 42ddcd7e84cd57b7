// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class OracleTest {

    private static final long SECOND = 1_000_000;
    private static final long END = 100 * SECOND;

    private final NavigableMap<Long, Failure> phases =
            new TreeMap<>(Map.of(0L, Failure.KILL, 20 * SECOND, Failure.INVERSION, 40 * SECOND, Failure.DROPPED_REPLY));

    @Test
    void a_difference_within_the_tolerance_is_lag() {
        Oracle.Findings findings = Oracle.compare(List.of(at(1, "a")), List.of(at(1.25, "a")), phases, List.of(), END);

        assertThat(findings.divergences()).isEmpty();
        assertThat(findings.lags()).containsExactly(SECOND / 4);
    }

    @Test
    void a_divergence_that_a_later_write_healed_was_not_detected() {
        List<Divergence> found =
                compare(List.of(at(1, "a"), at(9, "b")), List.of(at(9.5, "b")), signal(0.5, "x"), signal(10, "x"));

        assertThat(found)
                .containsExactly(new Divergence("x", Failure.KILL, SECOND, 9_500_000, false, OptionalLong.empty()));
    }

    @Test
    void the_first_signal_about_the_entry_detects_it() {
        List<Divergence> found =
                compare(List.of(at(1, "a")), List.of(), signal(2, "y"), signal(7, "x"), signal(5, "x"));

        assertThat(found)
                .containsExactly(new Divergence("x", Failure.KILL, SECOND, END, true, OptionalLong.of(5 * SECOND)));
    }

    @Test
    void a_lost_delete_is_a_divergence() {
        assertThat(compare(List.of(at(1, "a"), at(3, null)), List.of(at(1.5, "a"))))
                .containsExactly(new Divergence("x", Failure.KILL, 3 * SECOND, END, true, OptionalLong.empty()));
    }

    @Test
    void a_backlog_detects_a_late_write_but_not_its_repetition() {
        List<Divergence> found = compare(
                List.of(at(41, "1")),
                List.of(at(43, "1"), at(45, "2")),
                signal(42, Signal.BACKLOG),
                signal(46, Signal.BACKLOG));

        assertThat(found)
                .extracting(Divergence::detected)
                .containsExactly(OptionalLong.of(42 * SECOND), OptionalLong.empty());
    }

    @Test
    void only_an_older_value_that_replaces_the_current_one_is_an_inversion() {
        List<Change> table = List.of(at(21, "a"), at(21.25, "b"));

        assertThat(compare(table, List.of(at(21.5, "b"), at(21.75, "a"))))
                .extracting(Divergence::failure)
                .containsExactly(Failure.INVERSION);
        assertThat(compare(table, List.of(at(23, "a"), at(24, "b"))))
                .extracting(Divergence::failure)
                .containsExactly(Failure.NONE);
    }

    @Test
    void a_late_insert_of_a_deleted_row_is_a_backlog() {
        assertThat(compare(
                        List.of(at(18, "a"), at(18.5, null)),
                        List.of(at(21, "a"), at(23, null)),
                        signal(22, Signal.BACKLOG)))
                .containsExactly(new Divergence(
                        "x", Failure.NONE, 21 * SECOND, 23 * SECOND, false, OptionalLong.of(22 * SECOND)));
    }

    @Test
    void exposure_counts_an_entity_once_and_only_until_its_signal() {
        Result result = result(
                2,
                new Divergence("x", Failure.CUT, 0, END, true, OptionalLong.of(20 * SECOND)),
                new Divergence("x", Failure.CUT, 10 * SECOND, 30 * SECOND, false, OptionalLong.empty()),
                new Divergence("y", Failure.CUT, 80 * SECOND, END, true, OptionalLong.empty()));

        assertThat(result.exposure()).isEqualTo(0.5);
    }

    @Test
    void the_model_assumes_independent_stores() {
        // 0.1 writes a second, of which a tenth fail and stay undetected for 50 seconds.
        Result result = result(1, new Divergence("x", Failure.CUT, 50 * SECOND, END, true, OptionalLong.empty()));

        assertThat(result.predictExposure(2)).isCloseTo(0.1 * 0.19 * 50, within(1e-9));
    }

    @Test
    void percentiles_use_the_nearest_rank() {
        assertThat(Summary.percentile(List.of(1L, 2L, 3L, 4L), 50)).isEqualTo(2);
        assertThat(Summary.percentile(List.of(1L, 2L, 3L, 4L), 99)).isEqualTo(4);
    }

    @Test
    void the_store_log_replays_commands_of_clients_and_scripts() {
        Map<Integer, List<Change>> changes = StoreLog.replay("""
                +1.000001 [7 lua] "SET" "item:x" "{\\"write\\": 1}"
                +1.000002 [7 127.0.0.1:9] "SET" "item:x" "older" "NX"
                +1.000003 [7 lua] "SET" "version:x" "4"
                +1.000004 [7 lua] "UNLINK" "item:x"
                +1.000005 [8 127.0.0.1:9] "INCRBY" "item:x" "1"
                +1.000006 [8 127.0.0.1:9] "INCRBY" "item:x" "1"
                """.lines().toList());

        assertThat(changes.get(7)).extracting(Change::value).containsExactly("{\"write\": 1}", "{\"write\": 1}", null);
        assertThat(changes.get(8)).containsExactly(new Change(1_000_005, "x", "1"), new Change(1_000_006, "x", "2"));
    }

    @Test
    void the_seed_determines_writes_and_faults() {
        assertThat(Workload.of(Plan.full(1)))
                .isEqualTo(Workload.of(Plan.full(1)))
                .isNotEqualTo(Workload.of(Plan.full(2)));
    }

    private List<Divergence> compare(List<Change> table, List<Change> store, Signal... signals) {
        return Oracle.compare(table, store, phases, List.of(signals), END).divergences();
    }

    private static Result result(int stores, Divergence... divergences) {
        return new Result(Approach.RETRIES, stores, 10, END, List.of(divergences), List.of());
    }

    private static Change at(double seconds, String value) {
        return new Change((long) (seconds * SECOND), "x", value);
    }

    private static Signal signal(double seconds, String id) {
        return new Signal((long) (seconds * SECOND), "store", id);
    }
}
