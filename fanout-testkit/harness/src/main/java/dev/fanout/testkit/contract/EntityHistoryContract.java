// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.HistoryPage;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.History;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Pruning;
import dev.fanout.internal.store.Pruning.Expired;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code History.readEntity} and {@code Pruning.expire}. */
abstract class EntityHistoryContract<T> extends StoreFixture<T> {

    private static final EntityRef FIRST = AppendBuilder.asset("1");

    private History history;
    private Pruning pruning;
    private Lease lease;
    private Instant later;

    @BeforeEach
    void begin() {
        history = store.history();
        pruning = store.pruning();
        lease = take("retention");
        later = store.retention().now().plus(Duration.ofHours(1));
    }

    @Test
    void an_entity_has_a_highest_version_for_each_stream_that_it_was_appended_to() throws Exception {
        appended(AppendBuilder.to("1").event("{}", route(assets(0))));
        appended(AppendBuilder.to("1").event("{}", route(assets(0))));
        appended(AppendBuilder.to("1").tombstone(route(audit())));
        appended(AppendBuilder.to("1").event("{}"));

        assertThat(history.routed(FIRST, 5).orElseThrow().versions())
                .isEqualTo(Map.of(assets(0).stream(), 2L, audit().stream(), 3L));
        assertThat(history.routed(new EntityRef("other", "asset", "1"), 5)).isEmpty();
        assertThat(history.routed(FIRST, 5).orElseThrow().readFrom()).isZero();
        assertThat(history.routed(FIRST, 2).orElseThrow())
                .returns(Map.of(audit().stream(), 3L), History.Routed::versions)
                .returns(3L, History.Routed::readFrom);
        assertThat(history.routed(FIRST, 1)).isEmpty();
    }

    @Test
    void the_tenants_of_an_entity_are_found_up_to_a_limit() throws Exception {
        assertThat(history.tenantsOf("asset", "1", 3)).isEqualTo(new History.Tenants(List.of(), true));
        for (String tenantAndId : List.of("c1", "c2", "a1", "b2")) {
            EntityRef entity = new EntityRef(tenantAndId.substring(0, 1), "asset", tenantAndId.substring(1));
            appended(AppendBuilder.to(entity).event("{}"));
        }

        assertThat(history.tenantsOf("asset", "1", 3)).isEqualTo(new History.Tenants(List.of("a", "c"), true));
        assertThat(history.tenantsOf("asset", "1", 2)).isEqualTo(new History.Tenants(List.of("a"), false));
        assertThat(history.tenantsOf("order", "1", 3).names()).isEmpty();
    }

    @Test
    void an_entity_is_read_with_all_its_events_and_no_event_of_another_tenant() throws Exception {
        appended(AppendBuilder.to("1").event("{\"n\": 1}", route(assets(0))));
        appended(AppendBuilder.to("1").event("{\"n\": 2}"));
        appended(AppendBuilder.to(new EntityRef("acme", "asset", "1")).event("{\"n\": 9}"));
        appended(AppendBuilder.to("1").tombstone(route(audit())));
        T open = harness.begin();
        append(open, AppendBuilder.to("1").event());

        HistoryPage page = history.readEntity(FIRST, 0, 10, 1_000);
        harness.rollback(open);

        assertThat(page.events())
                .extracting(event -> event.payload().json())
                .containsExactly("{\"n\": 1}", "{\"n\": 2}", "null");
        assertThat(page.events()).extracting(Event::deleted).containsExactly(false, false, true);
        assertThat(page.events()).extracting(Event::entity).containsOnly(FIRST);
        assertThat(page.oldestVersion()).isEqualTo(1);
        assertThat(page.latestVersion()).isEqualTo(3);
        assertThat(history.readEntity(new EntityRef("other", "asset", "1"), 0, 10, 1_000))
                .isEqualTo(new HistoryPage(List.of(), 0, 0));
    }

    @Test
    void a_page_ends_at_its_limits() throws Exception {
        for (int i = 0; i < 5; i++) {
            appended(AppendBuilder.to("1").event("{\"n\": 1}"));
        }
        assertThat(versions(history.readEntity(FIRST, 0, 2, 1_000))).containsExactly(1L, 2L);
        assertThat(versions(history.readEntity(FIRST, 2, 10, 16))).containsExactly(3L, 4L);
        assertThat(versions(history.readEntity(FIRST, 3, 10, 1))).containsExactly(4L);
        assertThat(history.readEntity(FIRST, Long.MAX_VALUE, 10, 1_000)).isEqualTo(new HistoryPage(List.of(), 1, 5));
    }

    @Test
    void events_are_read_with_the_current_incarnation() throws Exception {
        appended(AppendBuilder.to("1").event());
        store.attachments().restored("test", true);

        assertThat(history.readEntity(FIRST, 0, 10, 1_000).events())
                .extracting(Event::incarnation)
                .containsExactly(1);
    }

    @Test
    void expiry_proceeds_in_batches_and_keeps_the_newest_event() throws Exception {
        appended(AppendBuilder.to("1").event().event().event().event().event());
        assertThat(pruning.expire(lease, later.minus(Duration.ofHours(2)), Set.of(), 0, 2))
                .isEqualTo(new Expired(0, 0, false, Set.of()));

        Expired first = pruning.expire(lease, later, Set.of(), 0, 3);
        assertThat(first.events()).isEqualTo(3);
        assertThat(first.more()).isTrue();
        Expired second = pruning.expire(lease, later, Set.of(), first.last(), 3);
        assertThat(second.events()).isEqualTo(1);
        assertThat(second.more()).isFalse();
        assertThat(pruning.expire(lease, later, Set.of(), second.last(), 3))
                .isEqualTo(new Expired(0, second.last(), false, Set.of()));
        assertThat(history.readEntity(FIRST, 0, 10, 1_000).oldestVersion()).isEqualTo(5);
        assertThat(stored("1")).containsExactly(5L);
    }

    @Test
    void expiry_leaves_no_gap_after_an_event_that_an_earlier_batch_kept() throws Exception {
        appended(AppendBuilder.to("1").event());
        long position = pruning.expire(lease, later, Set.of(), 0, 10).last();
        appended(AppendBuilder.to("1").event().event());

        assertThat(pruning.expire(lease, later, Set.of(), position, 10).events())
                .isZero();
        assertThat(pruning.expire(lease, later, Set.of(), 0, 10).events()).isEqualTo(2);
    }

    @Test
    void expiry_keeps_the_events_of_needed_streams_and_the_later_versions() throws Exception {
        appended(AppendBuilder.to("1").event());
        appended(AppendBuilder.to("1").event(route(assets(0)), route(audit())));
        appended(AppendBuilder.to("1").event().event());
        appended(AppendBuilder.to("2").event(route(audit())));
        appended(AppendBuilder.to("2").event());
        appended(AppendBuilder.to("3").event(route(assets(0)), route(audit())));
        placed(new PollBuilder(takeLane()));
        emptyLogs();

        Set<Integer> needed = Set.of(assets(0).stream());
        assertThat(pruning.expire(lease, later, needed, 0, 10).needed()).isEqualTo(needed);
        assertThat(stored("1")).containsExactly(2L, 3L, 4L);
        assertThat(stored("2")).containsExactly(2L);
        assertThat(pruning.pruned()).containsOnlyKeys(audit().stream());
    }

    @Test
    void expiry_waits_for_the_outbox_and_the_log_but_not_for_an_idle_partition() throws Exception {
        appended(AppendBuilder.to("idle").event(route(assets(1))));
        appended(AppendBuilder.to("idle").event());
        appended(AppendBuilder.to("1").event(route(assets(0))).event(route(assets(0))));
        appended(AppendBuilder.to("1").event());
        appended(AppendBuilder.to("2").event().event());

        Expired inOutbox = pruning.expire(lease, later, Set.of(), 0, 10);
        assertThat(inOutbox.events()).isZero();
        placed(new PollBuilder(takeLane()));
        Expired inLog = pruning.expire(lease, later, Set.of(), inOutbox.last(), 5);
        assertThat(inLog.events()).isZero();
        assertThat(inLog.more()).isFalse();
        emptyLogs();
        pruning.expire(lease, later, Set.of(), inLog.last(), 10);

        assertThat(stored("idle")).containsExactly(1L, 2L);
        assertThat(stored("1")).containsExactly(2L, 3L);
        assertThat(stored("2")).containsExactly(2L);
    }

    @Test
    void pruning_passes_an_idle_partition_and_leaves_no_gap_when_it_becomes_active() throws Exception {
        Lease lane = takeLane();
        appended(AppendBuilder.to("idle").event(route(assets(1))));
        appended(AppendBuilder.to("1").event().event());
        appended(AppendBuilder.to("idle").event().event());
        placed(new PollBuilder(lane));

        Pruning.Pruned first = pruning.prune(later, 0, 1);
        assertThat(stored("1")).containsExactly(2L);
        appended(AppendBuilder.to("2").event(route(assets(1))));
        placed(new PollBuilder(lane));
        emptyLogs();
        pruning.prune(later, first.last(), 10);

        assertThat(stored("idle")).containsExactly(1L, 2L, 3L);
    }

    @Test
    void expiry_under_a_stale_lease_removes_nothing() throws Exception {
        appended(AppendBuilder.to("1").event().event());
        takeOver(lease);

        assertThatThrownBy(() -> pruning.expire(lease, later, Set.of(), 0, 10)).isInstanceOf(FencedException.class);
        assertThat(stored("1")).containsExactly(1L, 2L);
    }

    /** Removes every record but the last of each partition. */
    private void emptyLogs() {
        List.of(assets(0), assets(1), audit()).forEach(partition -> removeUnread(lease, partition, 0, later, 100));
    }

    private List<Long> stored(String id) {
        return versions(history.readEntity(AppendBuilder.asset(id), 0, 100, 10_000));
    }

    private static List<Long> versions(HistoryPage page) {
        return page.events().stream().map(Event::version).toList();
    }
}
