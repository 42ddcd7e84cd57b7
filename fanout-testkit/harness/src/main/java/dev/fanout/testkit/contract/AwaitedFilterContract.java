// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.internal.store.AttemptLimit;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.Holding;
import dev.fanout.internal.store.Cursors.Blocked;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.EventAttempts;
import dev.fanout.internal.store.EventAttempts.Count;
import dev.fanout.internal.store.FilterHistories;
import dev.fanout.internal.store.FilterHistories.Rejections;
import dev.fanout.internal.store.ItemRetries.Stalled;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Parked.Request;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The contract of {@link FilterHistories} for the events and items that wait for another release. */
abstract class AwaitedFilterContract<T> extends QueueFixture<T> {

    private static final InstanceSpec OLD = InstanceSpec.of("payer").filter(Filter.type("placed"));
    private static final InstanceSpec WIDE = OLD.filter(Filter.type("placed", "refunded"));
    private static final InstanceSpec OTHER = OLD.filter(Filter.type("placed", "noted"));

    @Test
    void only_what_another_filter_has_rejected_is_requeued() {
        List<LogRecord> records = read(assets(0));
        park(records.get(0), "old");
        park(records.get(1), "wide");
        park(records.get(2), null);
        assertThat(histories().rejections(queue)).isEqualTo(new Rejections(2, 0, 1));

        histories().requeueRejected(queue, "wide");

        assertThat(histories().rejections(queue)).isEqualTo(new Rejections(1, 1, 1));
        assertThat(store.parked().requests(queue, 0, 10))
                .extracting(Request::entityNo)
                .containsExactly(records.get(0).entityNo());
    }

    @Test
    void a_rejection_uses_no_attempt_and_starts_no_fallback() {
        EventAttempts attempts = store.eventAttempts();
        LogRecord record = read(assets(0)).get(0);
        park(record, "old");

        attempts.endAttempts(queue, 0, null, new AttemptLimit(1, true));

        assertThat(store.parked().requests(queue, 0, 10)).isEmpty();
        assertThat(attempts.counts(queue, List.of(record.entityNo())))
                .containsEntry(record.entityNo(), new Count(1, 0, null, true, "parked", Duration.ZERO));
        park(record, null);
        assertThat(attempts.counts(queue, List.of(record.entityNo())))
                .containsEntry(record.entityNo(), new Count(1, 1, null, false, "parked", Duration.ZERO));
        assertThat(histories().rejections(queue)).isEqualTo(new Rejections(0, 0, 1));
    }

    @Test
    void a_new_filter_of_an_instance_replaces_the_awaited_ones_and_a_known_one_joins_them_if_it_widens() {
        registerAndEnqueue(OLD);
        histories().declareInstanceFilter(QUEUE, WIDE, OLD.filter(), true);
        histories().declareInstanceFilter(QUEUE, OLD, WIDE.filter(), false);
        assertThat(histories().awaitedFilters(QUEUE, OLD)).containsExactly(WIDE.filter());

        histories().declareInstanceFilter(QUEUE, OTHER, WIDE.filter(), true);
        assertThat(histories().awaitedFilters(QUEUE, OLD)).containsExactly(OTHER.filter());
        histories().declareInstanceFilter(QUEUE, WIDE, OTHER.filter(), true);
        assertThat(histories().awaitedFilters(QUEUE, OLD)).containsExactly(OTHER.filter(), WIDE.filter());

        histories().forgetAwaited(QUEUE);
        assertThat(histories().awaitedFilters(QUEUE, OLD)).isEmpty();
    }

    @Test
    void a_rejected_item_keeps_the_filter_awaited_until_it_is_claimed_again() {
        long instance = registerAndEnqueue(OLD, read(assets(0)).subList(0, 1));
        histories().declareInstanceFilter(QUEUE, WIDE, OLD.filter(), true);
        Holding dead = new Holding(false, Duration.ZERO, true, 0, "dead");
        List<Claim> item = claim(instance, 1);
        claims.hold(item, new Holding(true, MINUTE, false, 0, null));
        histories().rejectItem(item.get(0), "old");
        claims.hold(item, dead);

        assertThat(histories().rejectedItems(QUEUE, TENANT, "payer", "wide", 10))
                .extracting(Claim::no)
                .containsExactly(item.get(0).no());
        assertThat(histories().rejectedItems(QUEUE, null, null, "old", 10)).isEmpty();
        assertThat(histories().rejectedItems(QUEUE, "other", null, "wide", 10)).isEmpty();
        histories().declareInstanceFilter(QUEUE, OTHER, WIDE.filter(), true);
        assertThat(histories().awaitedFilters(QUEUE, OLD)).containsExactly(WIDE.filter(), OTHER.filter());

        claims.requeue(instance, Optional.empty());
        claims.hold(claim(instance, 1), dead);
        assertThat(claims.dead(List.of(instance), 10)).hasSize(1);
        assertThat(histories().rejectedItems(QUEUE, null, null, "", 10)).isEmpty();
    }

    @Test
    void a_rejected_item_that_is_requeued_is_not_stalled_until_it_fails() {
        long instance = registerAndEnqueue(OLD, read(assets(0)).subList(0, 1));
        Holding dead = new Holding(false, Duration.ZERO, true, 0, "dead");
        Holding deferred = new Holding(false, Duration.ZERO, false, 0, Claims.DEFERRED);
        List<Claim> item = claim(instance, 1);
        claims.hold(item, new Holding(true, MINUTE, false, 0, null));
        histories().rejectItem(item.get(0), "old");
        claims.hold(item, dead);

        claims.requeue(instance, Optional.empty());
        assertThat(stalled()).isEmpty();
        claims.hold(claim(instance, 1), new Holding(false, Duration.ZERO, false, 0, null));
        assertThat(stalled()).isEmpty();
        claims.hold(claim(instance, 1), deferred);
        assertThat(stalled()).isEmpty();

        claims.hold(claim(instance, 1), new Holding(false, Duration.ZERO, false, 0, "down"));
        assertThat(stalled()).extracting(Stalled::cause).containsExactly("down");
        claims.hold(claim(instance, 1), dead);
        claims.requeue(instance, Optional.empty());
        claims.hold(claim(instance, 1), deferred);
        assertThat(stalled()).extracting(Stalled::requeued).containsExactly(true);
    }

    private List<Stalled> stalled() {
        return store.itemRetries().stalled(1, Duration.ZERO, Duration.ZERO);
    }

    private void park(LogRecord record, @Nullable String rejectedBy) {
        Cursor from = store.cursors().cursor(queue, 0);
        Blocked blocked =
                new Blocked(record.entityNo(), 1, "parked", rejectedBy == null ? 1 : 0, 0, false, false, rejectedBy);
        Parking parking = new Parking(List.of(blocked), List.of(ParkedRecord.of(record)), List.of());
        store.cursors()
                .advance(new Checkpoint(
                        lease,
                        queue,
                        0,
                        from,
                        from.next(from.position(), Counts.NONE),
                        Map.of(),
                        Map.of(),
                        parking,
                        List.of(),
                        Optional.empty()));
    }

    private FilterHistories histories() {
        return store.filterHistories();
    }
}
