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
import dev.fanout.internal.store.History.Batch;
import dev.fanout.internal.store.History.Gap;
import dev.fanout.internal.store.History.Order;
import dev.fanout.internal.store.History.Routes;
import dev.fanout.internal.store.History.Rule;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.LogRecord;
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

    private History policies;
    private Lease retention;
    private List<LogRecord> records;
    private int stream;
    private Instant later;
    private Rule latest;

    @BeforeEach
    void setUp() {
        policies = store.history();
        retention = take("retention");
        records = read(assets(0));
        stream = assets(0).stream();
        later = store.retention().now().plus(Duration.ofDays(30));
        latest = new Rule(List.of(stream), Set.of(stream), Set.of(), Optional.empty());
    }

    @Test
    void a_policy_stays_listed_after_it_is_set_back() {
        assertThat(policies.policies()).isEmpty();
        policies.setPolicy(stream, HistoryPolicy.latest());
        policies.setPolicy(stream, HistoryPolicy.all());

        assertThat(policies.policies()).isEqualTo(Map.of(stream, HistoryPolicy.all()));
    }

    @Test
    void routes_are_found_in_batches() throws Exception {
        appended(AppendBuilder.to("a").event(route(audit())));

        Routes first = policies.routes(0, 9);
        Routes second = policies.routes(first.last(), 9);

        assertThat(first.first()).containsOnlyKeys(List.of(List.of(stream)));
        assertThat(first.more()).isTrue();
        assertThat(second)
                .isEqualTo(new Routes(Map.of(List.of(audit().stream()), second.last()), second.last(), false));
    }

    @Test
    void events_stay_while_the_log_holds_them_or_a_child_has_not_read_them() {
        assertThat(policies.summarizeLogs()).isFalse();
        assertThat(prune(latest).events()).isZero();
        removeUnread(retention, assets(0), 0, later, 100);

        assertThat(prune(latest)).isEqualTo(new Batch(0, 0, false, Set.of("search", "table", QUEUE)));
    }

    @Test
    void the_total_of_a_rebuild_omits_pruned_events() {
        policies.setPolicy(stream, HistoryPolicy.latest());
        passAndExpire();
        long pruned = prune(latest).events();

        store.history().begin(new Order("search", Form.IN_PLACE, false, false, "00000000000000d1"));

        assertThat(store.history()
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
        assertThat(policies.gaps(stream, List.of(a))).isEmpty();
        assertThat(policies.lacksAppliedEvents(child("search"))).isFalse();

        assertThat(prune(latest).events()).isEqualTo(6);

        assertThat(policies.gaps(stream, List.of(a))).isEqualTo(Map.of(a, new Gap(3, Map.of(type, 3L), Set.of(type))));
        assertThat(policies.gaps(audit().stream(), List.of(a))).isEmpty();
        assertThat(policies.lacksAppliedEvents(child("search"))).isTrue();
        assertThat(store.history().pruned()).isEmpty();
    }

    @Test
    void pruning_by_latest_stays_known_after_the_policy_changes() {
        policies.setPolicy(stream, HistoryPolicy.latest());
        assertThat(prune(latest).events()).isZero();
        assertThat(policies.compacted()).isEmpty();
        passAndExpire();
        prune(latest);
        assertThat(store.lag().read().historyFrom()).isEmpty();

        policies.setPolicy(stream, HistoryPolicy.all());

        assertThat(policies.compacted()).containsOnlyKeys(stream);
        assertThat(store.lag().read().historyFrom())
                .contains(policies.compacted().get(stream));
    }

    @Test
    void a_window_leaves_only_the_last_record_and_marks_the_stream() {
        passAndExpire();

        assertThat(prune(new Rule(List.of(stream), Set.of(), Set.of(stream), Optional.of(later)))
                        .events())
                .isEqualTo(8);
        assertThat(store.history().pruned()).containsOnlyKeys(stream);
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
        return policies.prune(retention, rule, later, 0, 100);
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
