// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.Audit;
import dev.fanout.AuditSource;
import dev.fanout.AuditedStore;
import dev.fanout.Audits.Finding;
import dev.fanout.Audits.Kind;
import dev.fanout.Audits.Pass;
import dev.fanout.Audits.Summary;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.HistoryPolicy;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Status;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("long")
class AuditScenariosTest extends VirtualScene {

    private static final String NAME = "search";
    private static final Audit BRISK = Audit.defaults().grace(SECOND).interval(Duration.ofSeconds(10));

    private final MapStore store = new MapStore();
    private final Table table = new Table();

    /** A store without versions or tombstones. */
    private static final class MapStore implements Projection, AuditedStore {
        private final NavigableMap<String, String> values = new TreeMap<>();
        private final Set<String> poison = new HashSet<>();
        private Runnable beforeRepair = () -> {};
        private boolean down;
        private long reads;
        private long listings;
        private boolean repeatsKeys;
        private boolean losesRepairs;

        @Override
        public Outcome apply(Event event) {
            if (poison.contains(event.entity().id())) {
                return Outcome.park("poison");
            }
            values.compute(
                    event.entity().id(),
                    (id, old) -> event.deleted() ? null : event.payload().json());
            return Outcome.applied();
        }

        @Override
        public void reset() {
            values.clear();
        }

        @Override
        public List<Entry> read(List<Key> keys) {
            if (down) {
                throw new IllegalStateException("connection refused");
            }
            reads += keys.size();
            return keys.stream()
                    .map(key -> new Entry(key.id(), values.get(key.id())))
                    .toList();
        }

        @Override
        public Audit.Page<Key> keys(@Nullable String position, int limit) {
            listings++;
            Audit.Page<Key> page = page(values, position, limit, id -> new Key(id, asset(id)));
            return repeatsKeys
                    ? new Audit.Page<>(
                            page.items().stream()
                                    .flatMap(key -> Stream.of(key, key))
                                    .toList(),
                            page.next())
                    : page;
        }

        @Override
        public boolean canRepair() {
            return true;
        }

        @Override
        public boolean repair(Repair repair) {
            beforeRepair.run();
            boolean unchanged =
                    Objects.equals(values.get(repair.key().id()), repair.found().content());
            if (unchanged && !losesRepairs) {
                values.compute(repair.key().id(), (id, old) -> repair.content());
            }
            return unchanged;
        }
    }

    private static final class Table implements AuditSource {
        private final NavigableMap<String, String> rows = new TreeMap<>();
        private long lookups;

        @Override
        public Audit.Page<Row> rows(@Nullable String position, int limit) {
            return page(rows, position, limit, id -> new Row(asset(id), rows.get(id)));
        }

        @Override
        public List<Row> read(List<EntityRef> entities) {
            lookups += entities.size();
            return entities.stream()
                    .filter(one -> rows.containsKey(one.id()))
                    .map(one -> new Row(one, rows.get(one.id())))
                    .toList();
        }
    }

    private static <E> Audit.Page<E> page(
            NavigableMap<String, String> map, @Nullable String after, int limit, Function<String, E> item) {
        List<String> ids = map.tailMap(after == null ? "" : after, false).keySet().stream()
                .limit(limit)
                .toList();
        return new Audit.Page<>(ids.stream().map(item).toList(), ids.size() < limit ? null : ids.get(limit - 1));
    }

    private static EntityRef asset(String id) {
        return EntityRef.of("asset", id);
    }

    private FanoutBuilder<MemoryTransaction> builder() {
        return Fanout.builder(connect()).stream(
                "assets", s -> s.entities("asset").partitions(2));
    }

    private Fanout<MemoryTransaction> start(UnaryOperator<ChildSpec<MemoryTransaction>> child) {
        return started(builder().child(NAME, c -> child.apply(c.of("assets").projection(store))));
    }

    private Fanout<MemoryTransaction> shadow(Audit audit) {
        return started(Fanout.builder(connect()).audit(NAME, audit.source(table).store(store)));
    }

    private Fanout<MemoryTransaction> started(FanoutBuilder<MemoryTransaction> builder) {
        Fanout<MemoryTransaction> fanout = builder.build();
        fanout.start();
        time.passUntil(() -> fanout.audits().find(NAME).isPresent(), MINUTE);
        return fanout;
    }

    private void save(Fanout<MemoryTransaction> fanout, int value, String... ids) {
        for (String id : ids) {
            table.rows.put(id, Integer.toString(value));
            commit(fanout, Append.to(asset(id)).eventJson("saved", Integer.toString(value)));
        }
    }

    private void commit(Fanout<MemoryTransaction> fanout, Append append) {
        try (MemoryTransaction tx = database.begin()) {
            fanout.append(tx, append);
            tx.commit();
        }
    }

    private static Summary summary(Fanout<?> fanout) {
        return fanout.audits().find(NAME).orElseThrow();
    }

    private Summary await(Fanout<?> fanout, long pass) {
        for (int i = 0; i < 600 && summary(fanout).lastPass().map(Pass::number).orElse(0L) < pass; i++) {
            time.pass(SECOND);
        }
        assertThat(summary(fanout).lastPass().orElseThrow().number()).isGreaterThanOrEqualTo(pass);
        return summary(fanout);
    }

    private Summary pass(Fanout<?> fanout) {
        return await(fanout, fanout.audits().run(NAME));
    }

    private static List<String> problems(Fanout<?> fanout) {
        return fanout.status().problems().stream().map(Status.Problem::kind).toList();
    }

    private void assertNoFindingFor(Fanout<?> fanout, int seconds) {
        for (int i = 0; i < 5 * seconds; i++) {
            time.pass(Duration.ofMillis(200));
            assertThat(summary(fanout).findings()).isZero();
        }
    }

    @Test
    void a_paused_child_a_parked_entity_and_a_rebuild_cause_no_finding() {
        for (Audit audit : List.of(BRISK, BRISK.source(table))) {
            Fanout<MemoryTransaction> fanout = start(c -> c.latestOnly().audit(audit));
            save(fanout, 1, "a", "b", "c");
            assertNoFindingFor(fanout, 5);
            fanout.children().pause(NAME);
            assertNoFindingFor(fanout, 3);
            save(fanout, 2, "a", "b");
            assertThat(pass(fanout).lastPass().orElseThrow().skipped()).isEqualTo(2);
            assertThat(problems(fanout)).containsExactly("audit_incomplete");
            store.poison.add("a");
            fanout.children().resume(NAME);
            assertNoFindingFor(fanout, 20);
            assertThat(pass(fanout).lastPass().orElseThrow().skipped()).isEqualTo(1);
            store.poison.clear();
            fanout.rebuilds().start(NAME);
            assertNoFindingFor(fanout, 20);
            assertThat(pass(fanout).lastPass().orElseThrow().skipped()).isZero();
            fanout.close();
        }
    }

    @Test
    void a_discarded_event_is_a_finding_until_the_next_one_is_applied() {
        Fanout<MemoryTransaction> fanout = start(c -> c.latestOnly().audit(BRISK));
        store.poison.add("a");
        save(fanout, 1, "a");
        assertNoFindingFor(fanout, 20);

        fanout.children().discard(NAME, asset("a"));
        time.passUntil(() -> fanout.children().parked(NAME).isEmpty(), MINUTE);
        assertThat(pass(fanout).missing()).isEqualTo(1);

        store.poison.clear();
        save(fanout, 2, "a");
        assertThat(pass(fanout).findings()).isZero();
    }

    @Test
    void a_delay_and_the_filter_of_a_parent_cause_no_finding_and_hide_none() {
        Fanout<MemoryTransaction> fanout = started(builder().stream("saved", s -> s)
                .child(
                        "forward",
                        c -> c.of("assets").filter(Filter.type("saved")).delay(Duration.ofSeconds(20)).stream("saved"))
                .child(NAME, c -> c.of("saved").projection(store).latestOnly().audit(BRISK)));
        save(fanout, 1, "a");
        commit(fanout, Append.to(asset("a")).eventJson("viewed", "7"));
        commit(fanout, Append.to(asset("b")).eventJson("viewed", "7"));
        assertNoFindingFor(fanout, 60);

        store.values.putAll(Map.of("a", "7", "b", "7"));
        pass(fanout);
        assertThat(fanout.audits().findings(NAME, 9))
                .extracting(Finding::kind)
                .containsExactlyInAnyOrder(Kind.DIFFERENT, Kind.EXCESS);
    }

    @Test
    void a_recent_change_is_checked_and_its_finding_cleared_between_passes() {
        Fanout<MemoryTransaction> fanout = start(c -> c.latestOnly().audit(BRISK.interval(HOUR)));
        pass(fanout);
        save(fanout, 1, "a");
        time.passUntil(() -> store.values.containsKey("a"), MINUTE);
        store.values.clear();
        time.pass(Duration.ofSeconds(5));
        assertThat(summary(fanout).missing()).isEqualTo(1);
        assertThat(fanout.status().isHealthy()).isFalse();

        store.values.put("a", "1.0");
        time.pass(Duration.ofSeconds(3));
        assertThat(problems(fanout)).isEmpty();
    }

    @Test
    void a_row_without_an_event_is_repaired_unless_its_entity_is_erased() {
        Fanout<MemoryTransaction> fanout =
                start(c -> c.audit(BRISK.source(table).repairUpTo(5)));
        save(fanout, 1, "a", "b", "erased");
        fanout.erase(asset("erased"));
        table.rows.putAll(Map.of("a", "2", "new", "3"));
        table.rows.remove("b");
        time.pass(MINUTE);

        assertThat(store.values).isEqualTo(Map.of("a", "2", "new", "3"));
        assertThat(problems(fanout)).isEmpty();
    }

    @Test
    void a_repair_does_not_restore_an_erased_entity_whose_tombstone_has_expired() {
        Fanout<MemoryTransaction> fanout = started(Fanout.builder(connect()).stream(
                        "assets",
                        s -> s.entities("asset").partitions(1).retention(HOUR).history(HistoryPolicy.window(HOUR)))
                .child(
                        NAME,
                        c -> c.of("assets")
                                .projection(store)
                                .audit(BRISK.interval(HOUR).source(table).repairUpTo(5))));
        save(fanout, 1, "erased");
        fanout.erase(asset("erased"));
        for (int i = 0; i < 20 && !fanout.history(asset("erased")).events().isEmpty(); i++) {
            save(fanout, i, "a");
            time.pass(MINUTE.multipliedBy(20));
        }
        assertThat(fanout.history(asset("erased")).events()).isEmpty();

        Summary summary = pass(fanout);

        assertThat(store.values).containsOnlyKeys("a");
        assertThat(summary.lastPass().orElseThrow().skipped()).isEqualTo(1);
    }

    @Test
    void a_repair_keeps_the_entry_of_an_expired_event_without_an_id() {
        Fanout<MemoryTransaction> fanout = started(builder()
                .child(NAME, c -> c.of("assets").projection(store).latestOnly().audit(BRISK.repairUpTo(5))));
        save(fanout, 1, "a");
        store.values.putAll(Map.of("fanout-unordered-1", "1", "excess", "1"));

        pass(fanout);

        assertThat(store.values).containsOnlyKeys("a", "fanout-unordered-1");
    }

    @Test
    void a_repair_keeps_the_entries_of_another_child_with_the_same_store_and_entity_type() {
        Fanout<MemoryTransaction> fanout = started(builder()
                .child(
                        NAME,
                        c -> c.of("assets")
                                .filter(Filter.type("saved"))
                                .projection(store)
                                .latestOnly()
                                .audit(BRISK.repairUpTo(5)))
                .child(
                        "views",
                        c -> c.of("assets").filter(Filter.type("viewed")).projection(store)));
        save(fanout, 1, "a");
        commit(fanout, Append.to(asset("b")).eventJson("viewed", "7"));
        time.pass(MINUTE);

        assertThat(store.values).containsOnlyKeys("a", "b");
        assertThat(pass(fanout).repairRefusal().orElseThrow()).contains("another child");
    }

    @Test
    void a_repair_does_not_restore_an_entry_that_was_deleted_meanwhile() {
        table.rows.putAll(Map.of("a", "1", "b", "1"));
        store.beforeRepair = () -> table.rows.remove("a");
        Fanout<MemoryTransaction> fanout = shadow(BRISK.interval(HOUR));

        assertThat(await(fanout, fanout.audits().repair(NAME, 2)).findings()).isZero();
        assertThat(store.values).containsOnlyKeys("b");
    }

    @Test
    void no_repair_or_read_starts_after_a_stop_and_the_next_owner_repairs_the_rest() {
        table.rows.putAll(Map.of("a", "1", "b", "1", "c", "1"));
        Fanout<MemoryTransaction> fanout = shadow(BRISK.interval(HOUR));
        long[] readsAtStop = {-1};
        store.beforeRepair = () -> {
            store.beforeRepair = () -> {};
            readsAtStop[0] = store.reads;
            fanout.stop(Duration.ZERO);
        };
        fanout.audits().repair(NAME, 3);
        time.pass(MINUTE);
        assertThat(store.values).hasSize(1);
        assertThat(store.reads).isEqualTo(readsAtStop[0]);
        assertThat(summary(fanout).repairRefusal()).isEmpty();

        fanout.start();
        time.pass(MINUTE);
        assertThat(store.values).isEqualTo(table.rows);
        assertThat(summary(fanout).findings()).isZero();
    }

    @Test
    void an_empty_source_or_too_many_findings_repair_nothing() {
        store.values.putAll(Map.of("a", "1", "b", "1", "c", "1"));
        Fanout<MemoryTransaction> fanout = shadow(BRISK.repairUpTo(3));
        assertThat(pass(fanout).repairRefusal().orElseThrow()).contains("no rows");

        table.rows.put("d", "1");
        time.pass(MINUTE);
        assertThat(summary(fanout).repairRefusal().orElseThrow()).contains("4 findings", "cap is 3");
        assertThat(store.values).containsOnlyKeys("a", "b", "c");
    }

    @Test
    void another_node_continues_a_pass_within_the_budget() {
        for (int i = 0; i < 1_000; i++) {
            table.rows.put("a" + i, "1");
        }
        store.values.putAll(table.rows);
        store.values.remove("a0");
        Audit slow = BRISK.rowsPerSecond(20).interval(HOUR);
        Fanout<MemoryTransaction> first = shadow(slow);
        Fanout<MemoryTransaction> second = shadow(slow);
        time.pass(Duration.ofSeconds(30));
        assertThat(store.reads).isBetween(400L, 650L);
        first.close();
        second.close();

        Summary done = await(shadow(slow), 1);
        assertThat(done.lastPass().orElseThrow().checked()).isEqualTo(1_000);
        assertThat(done.missing()).isEqualTo(1);
        assertThat(store.reads).isLessThan(1_300);
    }

    private void fillBothSides(int entries) {
        for (int i = 0; i < entries; i++) {
            table.rows.put("a" + i, "1");
        }
        store.values.putAll(table.rows);
    }

    @Test
    void a_pass_looks_up_only_the_keys_that_may_be_excess() {
        fillBothSides(1_000);
        Fanout<MemoryTransaction> fanout = shadow(BRISK.interval(HOUR));
        assertThat(await(fanout, 1).findings()).isZero();
        assertThat(table.lookups).isZero();

        store.values.put("excess", "1");
        store.values.remove("a1");
        assertThat(pass(fanout)).extracting(Summary::missing, Summary::excess).containsExactly(1L, 1L);
        assertThat(table.lookups).isLessThan(200);
    }

    /** Returns in the first pass, which takes over a minute and has found the six missing entries. */
    private Fanout<MemoryTransaction> longPassWithSixFindings() {
        fillBothSides(50_000);
        table.rows.keySet().stream().skip(5_000).limit(6).forEach(store.values::remove);
        Fanout<MemoryTransaction> fanout = shadow(Audit.defaults());
        time.passUntil(() -> summary(fanout).findings() == 6, MINUTE);
        return fanout;
    }

    @Test
    void a_requested_repair_corrects_the_known_findings_early_and_uses_its_cap_once() {
        Fanout<MemoryTransaction> fanout = longPassWithSixFindings();
        fanout.audits().repair(NAME, 6);
        time.pass(Duration.ofSeconds(12));

        assertThat(problems(fanout)).isEmpty();
        assertThat(store.values.size()).isEqualTo(50_000);
        assertThat(summary(fanout).lastPass()).isEmpty();

        store.values.remove("a9");
        assertThat(pass(fanout)).extracting(Summary::repaired, Summary::missing).containsExactly(6L, 1L);
    }

    @Test
    void a_source_that_has_become_wrong_prevents_the_early_repair() {
        Fanout<MemoryTransaction> fanout = longPassWithSixFindings();
        table.rows.replaceAll((id, value) -> "2");
        fanout.audits().repair(NAME, 6);
        time.pass(Duration.ofSeconds(30));

        assertThat(summary(fanout).repairRefusal().orElseThrow()).contains("cap is 6");
        assertThat(store.values.containsValue("2")).isFalse();
    }

    @Test
    void thousands_of_findings_end_soon_after_a_manual_correction() {
        fillBothSides(10_000);
        store.values.clear();
        Fanout<MemoryTransaction> fanout = shadow(Audit.defaults());
        assertThat(await(fanout, 1).missing()).isEqualTo(10_000);

        store.values.putAll(table.rows);
        time.pass(Duration.ofSeconds(30));

        assertThat(problems(fanout)).isEmpty();
    }

    @Test
    void repeated_keys_hide_no_excess_entry() {
        fillBothSides(100);
        store.values.put("excess", "1");
        store.repeatsKeys = true;

        assertThat(await(shadow(BRISK.interval(HOUR)), 1))
                .extracting(Summary::findings, Summary::excess)
                .containsExactly(1L, 1L);
    }

    /** A listing has 21 pages, so the node stops before the first, within it, at its end, or within the second. */
    @ParameterizedTest
    @ValueSource(ints = {0, 10, 21, 24, 38})
    void a_restart_within_a_pass_hides_no_excess_entry(int pagesListed) {
        fillBothSides(100);
        store.values.putAll(Map.of("a", "1", "a5x", "1", "z", "1"));
        Audit slow = BRISK.rowsPerSecond(20).interval(HOUR);
        Fanout<MemoryTransaction> first = shadow(slow);
        time.passUntil(() -> store.reads >= 50 && store.listings >= pagesListed, MINUTE);
        assertThat(summary(first).lastPass()).isEmpty();
        first.close();

        assertThat(await(shadow(slow), 1).excess()).isEqualTo(3);
    }

    @Test
    void an_audit_that_can_compare_nothing_fails_until_it_can() {
        table.rows.put("a", null);
        store.values.put("a", "1");
        Fanout<MemoryTransaction> first = shadow(BRISK.interval(HOUR));
        assertThat(await(first, 1).error().orElseThrow()).contains("every entry is unknown");
        first.close();
        Fanout<MemoryTransaction> second = shadow(BRISK.interval(HOUR));
        time.pass(MINUTE);
        assertThat(problems(second)).contains("audit_failing");

        table.rows.put("b", "1");
        assertThat(pass(second).error()).isEmpty();
    }

    @Test
    void a_key_that_entities_of_two_types_share_is_not_repaired() {
        Fanout<MemoryTransaction> fanout = started(Fanout.builder(connect()).stream(
                        "assets", s -> s.entities("asset", "folder"))
                .child(NAME, c -> c.of("assets").projection(store).latestOnly().audit(BRISK.repairUpTo(5))));
        commit(fanout, Append.to("folder", "a").eventJson("saved", "1"));
        time.pass(MINUTE);

        assertThat(pass(fanout).repairRefusal().orElseThrow()).contains("two types have the same key");
        assertThat(summary(fanout).repaired()).isZero();
        assertThat(store.values).containsEntry("a", "1");
    }

    @Test
    void a_repair_counts_only_once_it_is_read_back() {
        table.rows.put("a", "1");
        store.losesRepairs = true;
        Fanout<MemoryTransaction> fanout = shadow(BRISK.repairUpTo(5).interval(HOUR));
        assertThat(await(fanout, 1).repaired()).isZero();
        assertThat(summary(fanout).repairRefusal().orElseThrow()).contains("still wrong after its repair");

        store.losesRepairs = false;
        assertThat(pass(fanout).repaired()).isOne();
    }

    @Test
    void findings_beyond_the_stored_ones_are_counted() {
        for (int i = 0; i < 10_500; i++) {
            table.rows.put("a" + i, "1");
        }
        Fanout<MemoryTransaction> fanout = shadow(BRISK.rowsPerSecond(20_000).interval(HOUR));
        assertThat(await(fanout, 1).missing()).isEqualTo(10_500);
        assertThat(fanout.audits().findings(NAME, 20_000)).hasSize(10_000);

        store.values.putAll(table.rows);
        assertThat(pass(fanout).findings()).isZero();
    }

    @Test
    void an_audit_that_cannot_run_is_a_problem() {
        table.rows.put("a", "1");
        store.values.put("a", "1");
        store.down = true;
        Fanout<MemoryTransaction> fanout = shadow(BRISK.overdueAfter(SECOND));
        time.pass(MINUTE);
        assertThat(problems(fanout)).containsExactly("audit_failing", "audit_overdue");

        store.down = false;
        pass(fanout);
        time.pass(Duration.ofSeconds(2));
        assertThat(problems(fanout)).isEmpty();

        fanout.close();
        time.pass(MINUTE.plus(SECOND));
        assertThat(problems(Fanout.builder(connect()).build())).containsExactly("audit_stopped");
    }

    @Test
    void what_cannot_be_audited_is_refused() {
        assertThatThrownBy(() -> start(ChildSpec::audit)).hasMessageContaining("latestOnly()");
        assertThatThrownBy(() -> builder()
                        .child(NAME, c -> c.of("assets").queue().audit())
                        .build())
                .hasMessageContaining("has no store");
        assertThatThrownBy(() -> builder()
                        .child(
                                NAME,
                                c -> c.of("assets")
                                        .projection(event -> Outcome.applied())
                                        .audit())
                        .build())
                .hasMessageContaining("implement AuditedStore");
        assertThatThrownBy(() -> builder().audit(NAME, BRISK.store(store)).build())
                .hasMessageContaining("source(..)");
    }
}
