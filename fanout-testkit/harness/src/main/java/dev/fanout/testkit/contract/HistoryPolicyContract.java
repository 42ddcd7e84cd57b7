// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.HistoryPolicy;
import dev.fanout.Rebuild.Form;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.History;
import dev.fanout.internal.store.History.Gap;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Pruning;
import dev.fanout.internal.store.Pruning.Batch;
import dev.fanout.internal.store.Pruning.Routes;
import dev.fanout.internal.store.Pruning.Rule;
import dev.fanout.internal.store.RebuildRecords.Order;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code History}. The log contains versions 1 to 3 of the entities a, b and c. */
abstract class HistoryPolicyContract<T> extends QueueFixture<T> {

    private History history;
    private Pruning pruning;
    private Lease retention;
    private List<LogRecord> records;
    private int stream;
    private Instant later;
    private Rule latest;

    @BeforeEach
    void setUp() {
        history = store.history();
        pruning = store.pruning();
        retention = take("retention");
        records = read(assets(0));
        stream = assets(0).stream();
        later = store.retention().now().plus(Duration.ofDays(30));
        latest = new Rule(List.of(stream), Set.of(stream), Set.of(), Optional.empty());
    }

    @Test
    void a_policy_stays_listed_after_it_is_set_back() {
        assertThat(pruning.policies()).isEmpty();
        pruning.setPolicy(stream, HistoryPolicy.latest());
        pruning.setPolicy(stream, HistoryPolicy.all());

        assertThat(pruning.policies()).isEqualTo(Map.of(stream, HistoryPolicy.all()));
    }

    @Test
    void routes_are_found_in_batches() throws Exception {
        appended(AppendBuilder.to("a").event(route(audit())));

        Routes first = pruning.routes(0, 9);
        Routes second = pruning.routes(first.last(), 9);

        assertThat(first.first()).containsOnlyKeys(List.of(List.of(stream)));
        assertThat(first.more()).isTrue();
        assertThat(second)
                .isEqualTo(new Routes(Map.of(List.of(audit().stream()), second.last()), second.last(), false));
    }

    @Test
    void events_stay_while_the_log_holds_them_or_a_child_has_not_read_them() {
        assertThat(pruning.summarizeLogs()).isFalse();
        assertThat(prune(latest).events()).isZero();
        removeUnread(retention, assets(0), 0, later, 100);

        assertThat(prune(latest)).isEqualTo(new Batch(0, 0, false, Set.of("search", "table", QUEUE)));
    }

    @Test
    void the_total_of_a_rebuild_omits_pruned_events() {
        pruning.setPolicy(stream, HistoryPolicy.latest());
        passAndExpire();
        long pruned = prune(latest).events();

        store.rebuilds().begin(new Order("search", Form.IN_PLACE, false, false, "00000000000000d1"));

        assertThat(store.rebuilds()
                        .rebuild(store.leases().survey().layout().rebuilds().get(0))
                        .orElseThrow()
                        .total())
                .isEqualTo(records.size() - pruned);
    }

    @Test
    void latest_leaves_the_newest_event_after_a_gap() {
        long a = records.get(0).entityNo();
        String type = records.get(0).event().type();
        passAndExpire();
        assertThat(history.gaps(stream, List.of(a))).isEmpty();
        assertThat(history.lacksAppliedEvents(child("search"))).isFalse();

        assertThat(prune(latest).events()).isEqualTo(6);

        assertThat(history.gaps(stream, List.of(a))).isEqualTo(Map.of(a, new Gap(3, Map.of(type, 3L), Set.of(type))));
        assertThat(history.gaps(audit().stream(), List.of(a))).isEmpty();
        assertThat(history.lacksAppliedEvents(child("search"))).isTrue();
        assertThat(store.pruning().pruned()).isEmpty();
    }

    @Test
    void pruning_by_latest_stays_known_after_the_policy_changes() {
        pruning.setPolicy(stream, HistoryPolicy.latest());
        assertThat(prune(latest).events()).isZero();
        assertThat(pruning.compacted()).isEmpty();
        passAndExpire();
        prune(latest);
        assertThat(store.lag().read().historyFrom()).isEmpty();

        pruning.setPolicy(stream, HistoryPolicy.all());

        assertThat(pruning.compacted()).containsOnlyKeys(stream);
        assertThat(store.lag().read().historyFrom())
                .contains(pruning.compacted().get(stream));
    }

    @Test
    void a_window_leaves_only_the_last_record_and_marks_the_stream() {
        passAndExpire();

        assertThat(prune(new Rule(List.of(stream), Set.of(), Set.of(stream), Optional.of(later)))
                        .events())
                .isEqualTo(8);
        assertThat(store.pruning().pruned()).containsOnlyKeys(stream);
        assertThat(store.cursors()
                        .gate(child("search"), AppendBuilder.asset("a"))
                        .version())
                .isZero();
    }

    @Test
    void a_stale_lease_prunes_nothing() {
        passAndExpire();
        takeOver(retention);

        assertThatThrownBy(() -> prune(latest)).isInstanceOf(FencedException.class);
        assertThat(store.log().event(AppendBuilder.asset("a"), 1)).isPresent();
    }

    private Batch prune(Rule rule) {
        return pruning.prune(retention, rule, later, 0, 100);
    }

    /** Leaves one child, which has applied only the first record, and expires the log. */
    private void passAndExpire() {
        store.attachments().detach("table");
        store.attachments().detach(QUEUE);
        Cursor end = Cursor.START.next(9, new Counts(1, 0, 0, 8, 0, 0, 0));
        store.cursors()
                .advance(new Checkpoint(
                        take("child/search/0"),
                        child("search"),
                        0,
                        Cursor.START,
                        end,
                        Map.of(records.get(0).entityNo(), 1L),
                        Map.of(),
                        new Parking(List.of(), List.of(), List.of()),
                        List.of(),
                        Optional.empty()));
        removeUnread(retention, assets(0), 0, later, 100);
    }
}
