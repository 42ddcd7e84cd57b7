// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Rebuild.Form;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Attachments.State;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases.Held;
import dev.fanout.internal.store.Leases.Incarnation;
import dev.fanout.internal.store.RebuildRecords.Order;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests {@code Attachments}. */
abstract class AttachmentContract<T> extends AttachmentFixture<T> {

    @Test
    void declared_settings_are_merged_and_end_with_the_attachment() {
        int search = child("search").no();
        assertThat(attachments.settings("search")).isEmpty();

        attachments.storeSettings(Map.of(search, Map.of("concurrency", "4", "filter", "a = \"b\"")));
        attachments.storeSettings(
                Map.of(search, Map.of("filter", ""), child("table").no(), Map.of()));

        assertThat(attachments.settings("search")).isEqualTo(Map.of("concurrency", "4", "filter", ""));
        assertThat(attachments.settings("table")).isEmpty();
        attachments.detach("search");
        assertThat(attachments.settings("search")).isEmpty();
    }

    @Test
    void children_of_all_processes_are_listed_by_name() throws Exception {
        attachments.attach(child("all", "assets", true));

        assertThat(anotherNode().attachments().all())
                .extracting(stored -> stored.attachment().child())
                .containsExactly("all", "search", "table");
        assertThat(stored("search").state()).isEqualTo(State.ATTACHED);
        assertThat(stored("table").attachment().kind()).isEqualTo("TRANSACTIONAL");
        assertThat(store.leases().survey().layout().attachments())
                .contains(stored("table").attachment());
    }

    @Test
    void a_child_is_attached_at_the_tail_or_at_the_beginning() throws Exception {
        publishThree();
        assertThat(attachments.attach(child("late", "assets", false))).isTrue();
        assertThat(attachments.attach(child("all", "assets", true))).isTrue();

        assertThat(cursor("late").position()).isEqualTo(3);
        assertThat(cursor("all").position()).isZero();
    }

    @Test
    void a_child_that_is_attached_is_not_attached_again() {
        Attachment before = stored("search").attachment();

        assertThat(attachments.attach(child("search", "assets", true))).isFalse();
        assertThat(stored("search").attachment()).isEqualTo(before);
    }

    @Test
    void a_child_attached_with_other_settings_is_refused() {
        assertThatThrownBy(() -> attachments.attach(child("search", "audit", true)))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("search", "assets", "audit");
    }

    @Test
    void a_detached_child_stays_detached_when_it_is_declared() throws Exception {
        assertThat(attachments.detach("search")).isTrue();
        assertThat(attachments.detach("search")).isFalse();

        Storage<T> other = harness.connect();
        assertThat(other.lifecycle().open(declaration(Settings.defaults())).attachment("search"))
                .isEmpty();
        assertThat(stored("search").state()).isEqualTo(State.DETACHED);
        assertThat(store.leases().survey().layout().attachment("search")).isEmpty();
    }

    @Test
    void a_reattached_child_has_a_new_number_and_epoch_and_no_earlier_state() throws Exception {
        publishThree();
        Attachment before = stored("search").attachment();
        Lease lease = take("child/search/0");
        store.cursors().advance(checkpoint(lease, before, 1, Counts.NONE));
        attachments.detach("search");

        assertThat(attachments.attach(child("search", "assets", true))).isTrue();

        Attachment after = stored("search").attachment();
        assertThat(after.no()).isNotEqualTo(before.no());
        assertThat(after.epoch()).isNotEqualTo(before.epoch());
        assertThat(store.cursors().cursor(after, 0)).isEqualTo(new Cursor(0, 0, Counts.NONE));
        assertThat(store.cursors().gates(after, List.of(entityNo()))).isEmpty();
    }

    @Test
    void a_late_checkpoint_of_a_previous_owner_writes_nothing() throws Exception {
        publishThree();
        Attachment before = stored("search").attachment();
        Lease lease = take("child/search/0");

        attachments.detach("search");
        assertThatThrownBy(() -> store.cursors().advance(checkpoint(lease, before, 1, Counts.NONE)))
                .isInstanceOf(FencedException.class);
        attachments.attach(child("search", "assets", true));
        assertThatThrownBy(() -> store.cursors().advance(checkpoint(lease, before, 1, Counts.NONE)))
                .isInstanceOf(FencedException.class);

        Attachment after = stored("search").attachment();
        Lease next = take("child/search/0");
        assertThatThrownBy(() -> store.cursors().advance(checkpoint(next, before, 1, Counts.NONE)))
                .isInstanceOf(FencedException.class);
        store.cursors().advance(checkpoint(next, after, 1, Counts.NONE));
        assertThat(next.token()).isGreaterThan(lease.token());
    }

    @Test
    void detaching_revokes_only_the_leases_of_that_child() {
        Lease lease = take("child/search/1");
        Lease other = take("child/table/1");
        attachments.detach("search");

        assertThat(held("child/search/1").token()).isGreaterThan(lease.token());
        assertThat(held("child/table/1"))
                .isEqualTo(new Held("child/table/1", OptionalLong.of(other.node()), other.token()));
        long node = store.leases().join("late", Duration.ofSeconds(10), Set.of("search"));
        assertThat(store.leases().take("child/search/0", 0, node))
                .as("a lease that was never taken")
                .isEmpty();
    }

    @Test
    void concurrent_detaches_and_attaches_leave_one_epoch() throws Exception {
        CyclicBarrier together = new CyclicBarrier(4);
        List<Future<Integer>> changes = IntStream.range(0, 4)
                .mapToObj(nth -> inBackground(() -> {
                    together.await();
                    int made = 0;
                    for (int i = 0; i < 10; i++) {
                        attachments.detach("search");
                        made += attachments.attach(child("search", "assets", false)) ? 1 : 0;
                    }
                    return made;
                }))
                .toList();
        int made = 0;
        for (Future<Integer> change : changes) {
            made += await(change);
        }

        assertThat(made).isPositive();
        assertThat(attachments.all())
                .filteredOn(one -> one.attachment().child().equals("search"))
                .hasSize(1);
        assertThat(stored("search").state()).isEqualTo(State.ATTACHED);
        assertThat(store.leases().survey().layout().attachment("search"))
                .hasValue(stored("search").attachment());
    }

    @Test
    void a_paused_child_resumes_at_its_cursor() {
        Attachment before = stored("search").attachment();
        assertThat(attachments.pause("search", true)).isTrue();
        assertThat(attachments.pause("search", true)).isFalse();
        assertThat(stored("search").state()).isEqualTo(State.PAUSED);
        assertThat(store.leases()
                        .survey()
                        .layout()
                        .attachment("search")
                        .orElseThrow()
                        .paused())
                .isTrue();

        assertThat(attachments.pause("search", false)).isTrue();
        assertThat(stored("search").attachment()).isEqualTo(before);
        attachments.detach("search");
        assertThat(attachments.pause("search", true)).isFalse();
        assertThat(attachments.pause("unknown", true)).isFalse();
    }

    @Test
    void the_109th_child_is_refused_and_leaves_nothing() {
        for (int i = 2; i < 108; i++) {
            attachments.attach(child("child-" + i, "assets", false));
        }
        assertThatThrownBy(() -> attachments.attach(child("one-too-many", "assets", false)))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("assets", "109", "108");
        assertThat(attachments.all()).hasSize(108);

        attachments.detach("search");
        assertThat(attachments.attach(child("one-too-many", "assets", false))).isTrue();
    }

    @Test
    void a_stream_that_is_not_stored_is_refused() {
        assertThatThrownBy(() -> attachments.attach(child("lost", "nowhere", false)))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("lost", "nowhere");
    }

    @Test
    void a_loss_marks_the_child_in_the_checkpoint_that_counts_it() throws Exception {
        publishThree();
        Attachment search = stored("search").attachment();
        Lease lease = take("child/search/0");
        store.cursors().advance(checkpoint(lease, search, 2, new Counts(0, 0, 0, 0, 0, 0, 2)));

        assertThat(stored("search").needsRebuild()).isTrue();
        assertThat(stored("table").needsRebuild()).isFalse();
        attachments.detach("search");
        attachments.attach(child("search", "assets", true));
        assertThat(stored("search").needsRebuild()).as("attached again").isFalse();
    }

    @Test
    void a_restore_begins_an_incarnation_marks_external_stores_and_revokes_all_leases() {
        Lease owned = take("child/search/0");
        takeLane();
        assertThat(store.attachments().restored("no sign of it", false)).isFalse();
        assertThat(store.leases().survey().incarnation()).isEqualTo(new Incarnation(0, false));
        assertThat(stored("search").needsRebuild()).isFalse();

        assertThat(store.attachments().restored("manual", true)).isTrue();
        assertThat(store.leases().survey().incarnation()).isEqualTo(new Incarnation(1, false));
        assertThat(stored("search").needsRebuild()).isTrue();
        assertThat(stored("table").needsRebuild())
                .as("restored with the database")
                .isFalse();
        assertThat(store.leases().survey().leases())
                .contains(new Held(owned.resource(), OptionalLong.of(owned.node()), owned.token() + 1));
    }

    /** The old owner may be in the middle of a call, so an immediate takeover would allow concurrent writes. */
    @Test
    void a_revoked_owner_is_reported_until_it_releases_or_reacquires_the_partition() {
        Lease owned = take("child/search/0");
        int partitions =
                store.leases().survey().layout().stream("assets").orElseThrow().partitions();
        IntStream.range(1, partitions).forEach(partition -> take("child/search/" + partition));
        assertThat(store.rebuilds().isOwned("search")).isTrue();
        attachments.delay("search", Duration.ofSeconds(1));
        Held ended = new Held(owned.resource(), OptionalLong.of(owned.node()), owned.token() + 1);

        store.leases().release(owned);
        assertThat(store.leases().survey().leases()).contains(ended);
        assertThat(store.leases().survey().ended()).contains(owned.resource());
        assertThat(store.rebuilds().isOwned("search")).isFalse();

        store.leases().release(new Lease(ended.resource(), owned.node(), ended.token()));
        assertThat(store.leases().survey().leases())
                .contains(new Held(ended.resource(), OptionalLong.empty(), ended.token()));
        assertThat(store.leases().survey().ended()).doesNotContain(owned.resource());
        IntStream.range(0, partitions).forEach(partition -> take("child/search/" + partition));
        assertThat(store.leases().survey().ended()).isEmpty();
        assertThat(store.rebuilds().isOwned("search")).isTrue();
    }

    @Test
    void a_queue_or_a_stream_is_not_rebuilt_whatever_kind_the_caller_declares() {
        attachments.attach(new Declaration.Child(
                "link", "assets", "STREAM", "audit", Duration.ZERO, null, true, "00000000000000d6", null));
        attachments.attach(StoreRecords.child("jobs", "assets", "QUEUE", true, "00000000000000d7"));
        for (String child : List.of("link", "jobs")) {
            Order order = new Order(child, Form.DRILL, false, false, "00000000000000d8");
            assertThatThrownBy(() -> store.rebuilds().begin(order))
                    .isInstanceOf(StartRefusedException.class)
                    .hasMessageContainingAll(child, "no projection");
        }
    }

    @Test
    void no_rebuild_is_under_way_below_a_detached_child_even_if_both_begin_at_once() throws Exception {
        attachments.attach(child("below", "audit", true));
        for (int i = 0; i < 20; i++) {
            attachments.attach(new Declaration.Child(
                    "link", "assets", "STREAM", "audit", Duration.ZERO, null, true, "00000000000000d4", null));
            CyclicBarrier together = new CyclicBarrier(2);
            Future<Boolean> detached = inBackground(() -> {
                together.await();
                return attachments.detach("link");
            });
            together.await();
            try {
                store.rebuilds().begin(new Order("below", Form.IN_PLACE, true, false, "00000000000000d5"));
            } catch (StartRefusedException late) {
                assertThat(late).hasMessageContaining("link");
            }
            assertThat(await(detached)).isTrue();
            assertThat(store.leases().survey().layout().rebuilds()).isEmpty();
        }
    }

    @Test
    void no_more_than_108_children_are_attached_however_many_try_at_once() throws Exception {
        List<Future<Boolean>> tries = new ArrayList<>();
        for (int thread = 0; thread < 8; thread++) {
            String name = "t" + thread + "-";
            tries.add(inBackground(() -> {
                for (int i = 0; i < 15; i++) {
                    try {
                        store.attachments()
                                .attach(StoreRecords.child(name + i, "assets", "PLAIN", false, "00000000000000d3"));
                    } catch (StartRefusedException full) {
                        return true;
                    }
                }
                return false;
            }));
        }
        for (Future<Boolean> one : tries) {
            await(one);
        }
        assertThat(store.leases().survey().layout().attachments().stream()
                        .filter(child -> child.stream() == assets(0).stream()))
                .hasSize(108);
    }

    @Test
    void a_sweep_removes_only_ended_attachments() throws Exception {
        publishThree();
        Attachment over = stored("search").attachment();
        Attachment kept = stored("table").attachment();
        long entity = entityNo();
        Lease ended = take("child/search/0");
        store.cursors().advance(checkpoint(ended, over, 1, Counts.NONE));
        store.cursors().advance(checkpoint(take("child/table/0"), kept, 1, Counts.NONE));
        attachments.detach("search");
        store.leases().release(new Lease(ended.resource(), ended.node(), ended.token() + 1));

        assertThat(attachments.sweep(1_000).rows()).isPositive();

        assertThat(store.cursors().cursor(over, 0)).isEqualTo(Cursor.START);
        assertThat(store.cursors().gates(over, List.of(entity))).isEmpty();
        assertThat(store.cursors().cursor(kept, 0).position()).isEqualTo(1);
        assertThat(store.cursors().gates(kept, List.of(entity))).containsEntry(entity, new Gate(1, false));
        assertThat(store.leases().survey().leases())
                .noneMatch(one -> one.resource().startsWith("child/search/"));
        assertThat(attachments.sweep(1_000)).isEqualTo(new Attachments.Swept(0, 0));
    }

    @Test
    void a_sweep_leaves_a_child_alone_that_was_attached_again() throws Exception {
        publishThree();
        attachments.detach("search");
        attachments.attach(child("search", "assets", false));
        attachments.sweep(1_000);

        assertThat(cursor("search").position()).isEqualTo(3);
    }

    private Held held(String resource) {
        return store.leases().survey().leases().stream()
                .filter(one -> one.resource().equals(resource))
                .findFirst()
                .orElseThrow();
    }
}
