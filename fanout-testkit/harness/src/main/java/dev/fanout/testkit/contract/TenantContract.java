// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Settings;
import dev.fanout.StreamSpec;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.internal.store.Attachments.Deletion;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases.Held;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Outbox.Placed;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code Log.readTenant} and event numbering in streams partitioned by tenant. */
abstract class TenantContract<T> extends StoreFixture<T> {

    private static final StreamSpec ORDERS =
            StreamSpec.named("orders").partitions(2).partitioner(Partitioner.TENANT);
    private static final StreamSpec CALLS = StreamSpec.named("calls").partitioner(Partitioner.TENANT);

    private Lease lane;

    @BeforeEach
    void begin() {
        layout = store.lifecycle().open(declaring(ORDERS));
        lane = takeFree();
    }

    private static Declaration declaring(StreamSpec... more) {
        List<StreamSpec> streams = List.of(more);
        return new Declaration(streams, List.of(), new TextCodec(), Settings.defaults());
    }

    /**
     * Reads the current token first: storing a stream that numbers events revokes the lane's lease and assigns a token,
     * even if it was never owned.
     */
    private Lease takeFree() {
        String resource = "lane/" + PollBuilder.LANE;
        long token = store.leases().survey().leases().stream()
                .filter(held -> held.resource().equals(resource))
                .mapToLong(Held::token)
                .findFirst()
                .orElse(0);
        long node = store.leases().join("contract", Duration.ofSeconds(10), Set.of());
        return store.leases().take(resource, token, node).orElseThrow();
    }

    @Test
    void each_tenant_has_gapless_numbers_from_1_across_polls() throws Exception {
        append("acme", 2);
        append("bolt", 1);
        append("acme", 1);
        assertThat(numbers(placed(new PollBuilder(lane)))).containsExactly("acme 1", "acme 2", "bolt 1", "acme 3");
        append("bolt", 1);
        append("acme", 1);
        assertThat(numbers(placed(new PollBuilder(lane)))).containsExactly("bolt 2", "acme 4");
    }

    @Test
    void the_log_returns_the_same_numbers_as_the_publication() throws Exception {
        append("acme", 3);
        List<LogRecord> published = placed(new PollBuilder(lane)).stream()
                .map(Placed::record)
                .flatMap(Optional::stream)
                .toList();
        assertThat(published).hasSize(3).containsExactlyElementsOf(read(orders()));
        assertThat(store.log()
                        .read(orders(), 0, 10, Long.MAX_VALUE, Duration.ofNanos(1))
                        .records())
                .containsExactlyElementsOf(published);
    }

    @Test
    void only_streams_partitioned_by_tenant_assign_numbers_and_each_has_its_own() throws Exception {
        append("acme", 1);
        layout = store.lifecycle().open(declaring(ORDERS, CALLS));
        lane = takeFree();
        StreamPartition calls =
                new StreamPartition(layout.stream("calls").orElseThrow().no(), 0);
        appended(AppendBuilder.to(entity("acme")).event(route(orders()), route(assets(0)), route(calls)));
        placed(new PollBuilder(lane));

        assertThat(read(orders())).extracting(TenantContract::number).containsExactly(1L, 2L);
        assertThat(read(calls)).extracting(TenantContract::number).containsExactly(1L);
        assertThat(read(assets(0))).extracting(TenantContract::number).containsExactly(0L);
    }

    @Test
    void a_tenants_events_are_read_from_any_number_on() throws Exception {
        append("acme", 5);
        append("bolt", 2);
        placed(new PollBuilder(lane));

        assertThat(after("acme", 0, 100)).containsExactly(1L, 2L, 3L, 4L, 5L);
        assertThat(after("acme", 3, 100)).containsExactly(4L, 5L);
        assertThat(after("acme", 1, 2)).containsExactly(2L, 3L);
        assertThat(after("acme", 5, 100)).isEmpty();
        assertThat(after("unknown", 0, 100)).isEmpty();
        assertThat(store.log().readTenant(orders().stream(), "bolt", 0, 100, Long.MAX_VALUE))
                .containsExactlyElementsOf(read(orders()).stream()
                        .map(LogRecord::event)
                        .filter(event -> event.entity().tenant().equals("bolt"))
                        .toList());
    }

    @Test
    void a_page_of_a_tenants_events_ends_at_its_bytes_and_has_one_event_in_any_case() throws Exception {
        append("acme", 4);
        placed(new PollBuilder(lane));
        int size = read(orders()).get(0).size();
        assertThat(store.log().readTenant(orders().stream(), "acme", 0, 100, 2L * size))
                .hasSize(2);
        assertThat(store.log().readTenant(orders().stream(), "acme", 0, 100, 1)).hasSize(1);
    }

    @Test
    void retention_removes_a_tenants_events_except_the_last_and_numbers_continue() throws Exception {
        append("acme", 3);
        append("bolt", 4);
        placed(new PollBuilder(lane));
        Lease retentionLease = take("retention");

        removeAll(retentionLease);
        assertThat(read(orders())).hasSize(1);
        assertThat(after("acme", 0, 100)).containsExactly(3L);
        assertThat(after("bolt", 0, 100)).containsExactly(4L);

        append("acme", 2);
        placed(new PollBuilder(lane));
        assertThat(after("acme", 0, 100)).containsExactly(3L, 4L, 5L);
        removeAll(retentionLease);
        assertThat(after("acme", 0, 100)).containsExactly(5L);
        assertThat(after("bolt", 0, 100)).containsExactly(4L);
    }

    @Test
    void a_tenants_last_event_stays_in_the_history_for_tenant_readers() throws Exception {
        append("acme", 1);
        append("bolt", 1);
        placed(new PollBuilder(lane));
        removeAll(take("retention"));
        appended(AppendBuilder.to(entity("acme")).event());

        Instant later = store.retention().now().plus(Duration.ofHours(1));
        assertThat(store.pruning().prune(later, 0, 10).events()).isZero();
        assertThat(after("acme", 0, 1)).containsExactly(1L);
    }

    private void removeAll(Lease retentionLease) {
        removeUnread(retentionLease, orders(), 0, store.retention().now().plus(Duration.ofHours(1)), 100);
    }

    @Test
    void a_relay_that_began_before_its_lane_gave_numbers_publishes_nothing_more() throws Exception {
        placed(new PollBuilder(lane));
        anotherNode().lifecycle().open(declaring(CALLS));
        append("acme", 1);

        assertThatThrownBy(() -> placed(new PollBuilder(lane))).isInstanceOf(FencedException.class);
        assertThat(waiting()).isOne();
        lane = takeFree();
        assertThat(numbers(placed(new PollBuilder(lane)))).containsExactly("acme 1");
    }

    @Test
    void a_relay_continues_when_a_stream_is_stored_again_or_assigns_no_numbers() throws Exception {
        anotherNode().lifecycle().open(declaring(ORDERS, StreamSpec.named("plain")));
        append("acme", 1);
        assertThat(placed(new PollBuilder(lane))).hasSize(1);
    }

    @Test
    void a_deleted_stream_leaves_nothing_of_its_tenants() throws Exception {
        append("acme", 3);
        placed(new PollBuilder(lane));
        Deletion deletion = store.attachments().delete("orders", 2);
        while (deletion instanceof Deletion.Going) {
            deletion = store.attachments().delete("orders", 2);
        }
        assertThat(deletion).isInstanceOf(Deletion.Gone.class);
        assertThat(after("acme", 0, 100)).isEmpty();
    }

    private StreamPartition orders() {
        Layout.Stream stream = layout.stream("orders").orElseThrow();
        return new StreamPartition(stream.no(), 0);
    }

    private static EntityRef entity(String tenant) {
        return new EntityRef(tenant, "order", "1");
    }

    private void append(String tenant, int events) throws Exception {
        AppendBuilder append = AppendBuilder.to(entity(tenant));
        for (int i = 0; i < events; i++) {
            append.event(route(orders()));
        }
        appended(append);
    }

    private List<Long> after(String tenant, long number, int limit) {
        return store.log().readTenant(orders().stream(), tenant, number, limit, Long.MAX_VALUE).stream()
                .map(Event::tenantSequence)
                .toList();
    }

    private static long number(LogRecord record) {
        return record.event().tenantSequence();
    }

    private static List<String> numbers(List<Placed> placed) {
        return placed.stream()
                .map(one -> one.record().orElseThrow().event())
                .map(event -> event.entity().tenant() + " " + event.tenantSequence())
                .toList();
    }
}
