// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.StartRefusedException;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Log.Batch;
import dev.fanout.internal.store.LogRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code Log.read} with a delay. Uses only the database clock. */
abstract class DelayContract<T> extends StoreFixture<T> {

    private static final String PAYLOAD = "{\"n\": 1}";
    private static final Duration DAY = Duration.ofDays(1);
    private static final Duration GAP = Duration.ofMillis(300);

    private PollBuilder poll;

    @BeforeEach
    void takeTheLane() {
        poll = new PollBuilder(takeLane());
    }

    @Test
    void a_record_is_withheld_until_due_and_the_remaining_time_is_reported() throws Exception {
        publish("a");
        Batch slab = read(0, 10, 1_000, DAY);
        assertThat(slab.records()).isEmpty();
        assertThat(slab.dueIn().orElseThrow()).isBetween(DAY.minusMinutes(5), DAY);
    }

    @Test
    void the_remaining_time_decreases() throws Exception {
        publish("a");
        Duration first = read(0, 10, 1_000, DAY).dueIn().orElseThrow();
        Awaitility.await()
                .until(() -> read(0, 10, 1_000, DAY).dueIn().orElseThrow().compareTo(first) < 0);
    }

    @Test
    void a_record_is_returned_once_it_is_due_and_never_before() throws Exception {
        publish("a");
        Instant due = committedAt(0).plus(GAP);
        Awaitility.await("the record is due").until(() -> {
            Batch slab = read(0, 10, 1_000, GAP);
            Instant after = now();
            assertThat(slab.records().isEmpty()).isEqualTo(slab.dueIn().isPresent());
            assertThat(slab.records().isEmpty() || !after.isBefore(due)).isTrue();
            return !slab.records().isEmpty();
        });
        assertThat(read(0, 10, 1_000, GAP).records()).isEqualTo(read(assets(0)));
    }

    @Test
    void due_records_are_returned_with_the_wait_for_the_next() throws Exception {
        publish("a", "a");
        awaitGap();
        publish("a", "a");
        Awaitility.await("a read that falls between").until(() -> {
            Batch slab = read(0, 10, 1_000, delayBetween(1, 2));
            assertThat(slab.records())
                    .isEqualTo(read(assets(0)).subList(0, slab.records().size()));
            return slab.records().size() == 2 && slab.dueIn().isPresent();
        });
    }

    @Test
    void a_slab_ended_by_a_limit_reports_no_wait() throws Exception {
        publish("a", "a", "a");
        Duration tiny = Duration.ofNanos(1_000);
        Awaitility.await().until(() -> read(0, 10, 1_000, tiny).records().size() == 3);
        Batch two = read(0, 2, 1_000, tiny);
        assertThat(two.records()).extracting(LogRecord::position).containsExactly(0L, 1L);
        assertThat(two.dueIn()).isEmpty();
        Batch bytes = read(1, 10, 2L * PAYLOAD.length() - 1, tiny);
        assertThat(bytes.records()).extracting(LogRecord::position).containsExactly(1L);
        assertThat(bytes.dueIn()).isEmpty();
        assertThat(read(0, 10, 1, tiny).records())
                .extracting(LogRecord::position)
                .containsExactly(0L);
    }

    @Test
    void the_limit_does_not_hide_that_the_next_is_not_due() throws Exception {
        publish("a");
        awaitGap();
        publish("a");
        Awaitility.await("a read that falls between").until(() -> {
            Batch slab = read(0, 1, 1, delayBetween(0, 1));
            return slab.records().size() == 1 && slab.dueIn().isPresent();
        });
    }

    @Test
    void there_is_nothing_at_the_end_and_nothing_to_wait_for() throws Exception {
        publish("a");
        assertThat(read(1, 10, 1_000, DAY)).isEqualTo(new Batch(List.of(), Optional.empty()));
        assertThat(store.log().read(assets(1), 0, 10, 1_000, DAY).dueIn()).isEmpty();
    }

    @Test
    void without_a_delay_there_is_nothing_to_wait_for() throws Exception {
        publish("a");
        assertThat(read(0, 10, 1_000, Duration.ZERO).dueIn()).isEmpty();
        assertThat(read(1, 10, 1_000, Duration.ZERO).dueIn()).isEmpty();
    }

    @Test
    void a_delay_of_a_year_is_supported() throws Exception {
        publish("a");
        Duration year = Duration.ofDays(365);
        assertThat(read(0, 10, 1_000, year).dueIn().orElseThrow()).isBetween(year.minusMinutes(5), year);
    }

    @Test
    void a_changed_delay_is_stored_and_revokes_all_leases_of_the_child() {
        Lease lease = take("child/search/0");
        Layout.Attachment before = child("search");

        assertThat(store.attachments().delay("search", DAY)).isTrue();
        assertThat(store.attachments().delay("search", DAY)).isFalse();

        Layout.Attachment after =
                store.leases().survey().layout().attachment("search").orElseThrow();
        assertThat(after.delay()).isEqualTo(DAY);
        assertThat(after.no()).isEqualTo(before.no());
        assertThat(after.epoch()).isEqualTo(before.epoch());
        assertThat(store.leases().survey().leases())
                .filteredOn(held -> held.resource().equals("child/search/0"))
                .allMatch(held -> held.token() > lease.token());
    }

    @Test
    void a_delay_for_an_unknown_child_changes_nothing() {
        assertThat(store.attachments().delay("unknown", DAY)).isFalse();
        store.attachments().detach("search");
        assertThat(store.attachments().delay("search", DAY)).isFalse();
    }

    @Test
    void a_child_is_not_attached_with_another_filter_or_kind_than_it_has() {
        refused(
                new Declaration.Child("search", "assets", "SELF_GATED", null, Duration.ZERO, "\"f\"", true, "c2", null),
                "\"f\"",
                "null");
        refused(
                new Declaration.Child("search", "assets", "QUEUE", null, Duration.ZERO, null, true, "c3", null),
                "QUEUE",
                "SELF_GATED");
    }

    private void refused(Declaration.Child child, String... both) {
        assertThatThrownBy(() -> store.attachments().attach(child))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("search")
                .hasMessageContainingAll(both);
    }

    /** Returns a delay whose cutoff currently falls midway between two records. */
    private Duration delayBetween(int older, int newer) {
        Instant from = committedAt(older);
        Instant middle = from.plus(Duration.between(from, committedAt(newer)).dividedBy(2));
        return Duration.between(middle, now());
    }

    /** Derives the database time from the first record's remaining delay. */
    private Instant now() {
        return committedAt(0).plus(DAY).minus(read(0, 1, 1, DAY).dueIn().orElseThrow());
    }

    private void awaitGap() {
        Instant newest = committedAt(read(assets(0)).size() - 1);
        Awaitility.await().until(() -> now().isAfter(newest.plus(GAP)));
    }

    private Instant committedAt(int position) {
        return read(assets(0)).get(position).committedAt();
    }

    private Batch read(long from, int limit, long bytes, Duration delay) {
        return store.log().read(assets(0), from, limit, bytes, delay);
    }

    private void publish(String... ids) throws Exception {
        for (String id : ids) {
            appended(AppendBuilder.to(id).event(PAYLOAD, route(assets(0))));
        }
        placed(poll);
    }
}
