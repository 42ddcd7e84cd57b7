// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Settings;
import dev.fanout.StreamSpec;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Retention;
import dev.fanout.internal.store.Retention.Batch;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code Retention} and a stream's declared retention period. */
abstract class RetentionContract<T> extends StoreFixture<T> {

    private static final Duration HOUR = Duration.ofHours(1);

    private Retention retention;
    private Lease lane;
    private Lease retentionLease;

    @BeforeEach
    void begin() {
        retention = store.retention();
        lane = takeLane();
        retentionLease = take("retention");
        dropBehind();
    }

    @Test
    void old_records_are_removed_in_batches_from_the_beginning_and_the_last_one_stays() throws Exception {
        publish(7);
        Instant before = retention.now().plus(HOUR);

        assertThat(retention.remove(retentionLease, assets(0), 0, before, 4)).isEqualTo(new Batch(4, 4));
        assertThat(positions()).containsExactly(4L, 5L, 6L);
        assertThat(retention.remove(retentionLease, assets(0), 4, before, 4)).isEqualTo(new Batch(2, 6));
        assertThat(retention.remove(retentionLease, assets(0), 6, before, 4)).isEqualTo(new Batch(0, 6));
        assertThat(positions()).containsExactly(6L);
    }

    @Test
    void the_head_is_the_same_after_everything_else_is_gone() throws Exception {
        publish(3);
        retention.remove(retentionLease, assets(0), 0, retention.now().plus(HOUR), 100);

        assertThat(store.leases().survey().heads()).containsEntry(assets(0), 3L);
        publish(1);
        assertThat(positions()).containsExactly(2L, 3L);
    }

    @Test
    void young_records_stay() throws Exception {
        publish(3);
        Instant published = read(assets(0)).get(0).committedAt();

        assertThat(retention.remove(retentionLease, assets(0), 0, published, 100))
                .isEqualTo(new Batch(0, 0));
        assertThat(positions()).hasSize(3);
    }

    @Test
    void an_empty_partition_has_nothing_to_remove() {
        assertThat(retention.remove(
                        retentionLease, assets(1), 0, retention.now().plus(HOUR), 100))
                .isEqualTo(new Batch(0, 0));
    }

    @Test
    void a_retention_worker_with_a_stale_lease_removes_nothing() throws Exception {
        publish(3);
        takeOver(retentionLease);

        assertThatThrownBy(() -> retention.remove(
                        retentionLease, assets(0), 0, retention.now().plus(HOUR), 100))
                .isInstanceOf(FencedException.class);
        assertThat(positions()).hasSize(3);
    }

    @Test
    void a_child_that_begins_at_the_beginning_begins_at_the_oldest_kept_record() throws Exception {
        publish(5);
        retention.remove(retentionLease, assets(0), 0, retention.now().plus(HOUR), 3);
        store.attachments().attach(StoreRecords.child("all", "assets", "PLAIN", true, "00000000000000d1"));

        Layout.Attachment all =
                store.leases().survey().layout().attachment("all").orElseThrow();
        assertThat(store.cursors().cursor(all, 0).position()).isEqualTo(3);
    }

    @Test
    void the_default_is_stored_and_an_explicit_one_takes_its_place() throws Exception {
        assertThat(kept()).isEqualTo(Duration.ofDays(7));
        open(ASSETS.retention(Duration.ofDays(2)), Settings.defaults());
        assertThat(kept()).isEqualTo(Duration.ofDays(2));
        open(ASSETS, Settings.defaults().streamRetention(Duration.ofDays(9)));
        assertThat(kept()).as("no explicit retention was declared").isEqualTo(Duration.ofDays(2));
    }

    @Test
    void a_delay_extends_a_shorter_retention() throws Exception {
        store.attachments()
                .attach(new Declaration.Child(
                        "late", "assets", "PLAIN", null, Duration.ofDays(30), null, false, "00000000000000d1", null));
        open(ASSETS.retention(Duration.ofDays(3)), Settings.defaults());

        assertThat(kept()).isEqualTo(Duration.ofDays(3));
        assertThat(store.leases().survey().layout().retention(assets(0).stream()))
                .isEqualTo(Duration.ofDays(30).plus(HOUR));
    }

    @Test
    void a_child_holds_its_unread_records_until_it_drops_them_or_is_detached() throws Exception {
        publish(2);
        store.attachments().attach(StoreRecords.child("mail", "assets", "PLAIN", false, "00000000000000d1"));
        store.attachments().pause("mail", true);
        int mail = store.leases()
                .survey()
                .layout()
                .attachment("mail")
                .orElseThrow()
                .no();
        publish(4);
        Instant before = retention.now().plus(HOUR);

        assertThat(retention.remove(retentionLease, assets(0), 0, before, 100)).isEqualTo(new Batch(2, 2));
        assertThat(retention.remove(retentionLease, assets(0), 2, before, 100)).isEqualTo(new Batch(0, 2));
        assertThat(retention.dropping())
                .doesNotContain(mail)
                .contains(child("search").no());
        assertThat(retention.holders(assets(0).stream(), before))
                .containsExactly(new Retention.Holder(mail, null, null, 4));
        assertThat(retention.holders(assets(0).stream(), before.minus(HOUR).minus(HOUR)))
                .isEmpty();

        retention.storeDropBehind(Map.of(mail, true));
        assertThat(retention.holders(assets(0).stream(), before)).isEmpty();
        assertThat(retention.remove(retentionLease, assets(0), 2, before, 1)).isEqualTo(new Batch(1, 3));

        retention.storeDropBehind(Map.of(mail, false));
        assertThat(retention.remove(retentionLease, assets(0), 3, before, 100)).isEqualTo(new Batch(0, 3));
        assertThat(retention.holders(assets(0).stream(), before))
                .containsExactly(new Retention.Holder(mail, null, null, 3));

        store.attachments().detach("mail");
        assertThat(retention.remove(retentionLease, assets(0), 3, before, 100)).isEqualTo(new Batch(2, 5));
    }

    private void open(StreamSpec assets, Settings settings) throws Exception {
        harness.connect()
                .lifecycle()
                .open(new Declaration(List.of(assets, AUDIT), List.of(SEARCH), new TextCodec(), settings));
    }

    private Duration kept() {
        return store.leases().survey().layout().stream("assets").orElseThrow().retention();
    }

    private void publish(int records) throws Exception {
        for (int i = 0; i < records; i++) {
            appended(AppendBuilder.to("1").event(route(assets(0))));
        }
        placed(new PollBuilder(lane));
    }

    private List<Long> positions() {
        return read(assets(0)).stream().map(LogRecord::position).toList();
    }
}
