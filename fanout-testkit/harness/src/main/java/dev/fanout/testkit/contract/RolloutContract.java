// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Rebuild;
import dev.fanout.Settings;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Attachments.StoredDelay;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.FilterHistories;
import dev.fanout.internal.store.FilterHistories.FilterHistory;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.RebuildRecords;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The contract of {@link FilterHistories} and {@link Attachments}. */
abstract class RolloutContract<T> extends AttachmentFixture<T> {

    private static final String FIRST = "\"first\"";
    private static final String SECOND = "\"second\"";
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final Duration HOUR = Duration.ofHours(1);

    @Test
    void a_history_lists_the_distinct_filters_in_the_order_of_their_first_declaration() {
        assertThat(historyOf("search")).isNull();
        declare(FIRST);
        declare(SECOND);
        declare(null);
        declare(FIRST);

        assertThat(histories().filterHistories(List.of("search", "table", "unknown")))
                .isEqualTo(Map.of(
                        "search",
                        new FilterHistory(
                                FIRST, List.of("", FIRST, SECOND), Set.of(), Set.of(FIRST, SECOND), Set.of())));
        assertThat(List.of("search", "table", "unknown"))
                .map(child -> histories().currentFilter(child).filter())
                .containsExactly(FIRST, "", "");
    }

    @Test
    void only_the_current_filter_can_be_awaited_and_awaited_types_outlast_a_new_filter() {
        declare(FIRST);
        histories().forgetAwaited("search");
        histories().updateAwaited("search", "", Set.of("a", "b"), Set.of());
        assertThat(historyOf("search"))
                .isEqualTo(new FilterHistory(FIRST, List.of("", FIRST), Set.of(), Set.of(), Set.of("a", "b")));

        histories().updateAwaited("search", FIRST, Set.of(), Set.of("a"));
        assertThat(historyOf("search"))
                .isEqualTo(new FilterHistory(FIRST, List.of("", FIRST), Set.of(), Set.of(FIRST), Set.of("b")));
        declare(SECOND);
        assertThat(historyOf("search"))
                .isEqualTo(
                        new FilterHistory(SECOND, List.of("", FIRST, SECOND), Set.of(), Set.of(SECOND), Set.of("b")));

        attachments.detach("search");
        attachments.attach(child("search", "assets", true));
        assertThat(historyOf("search"))
                .isEqualTo(new FilterHistory("", List.of("", FIRST, SECOND), Set.of(), Set.of(SECOND), Set.of("b")));
        declare(SECOND);

        histories().forgetAwaited("search");
        assertThat(historyOf("search"))
                .isEqualTo(new FilterHistory(SECOND, List.of("", FIRST, SECOND), Set.of(), Set.of(), Set.of()));
    }

    @Test
    void a_full_history_drops_its_oldest_filter() {
        List<String> filters = IntStream.range(0, FilterHistories.LENGTH)
                .mapToObj(no -> "\"f" + no + "\"")
                .toList();
        filters.forEach(this::declare);

        assertThat(historyOf("search"))
                .isEqualTo(new FilterHistory(
                        filters.get(filters.size() - 1),
                        filters,
                        Set.of(),
                        Set.of(filters.get(filters.size() - 1)),
                        Set.of()));
    }

    @Test
    void an_update_changes_the_notes_and_replaces_only_the_expected_filter() {
        declare(FIRST);

        histories().updateFilterHistory("search", Set.of("a", "b"), Set.of(), SECOND, "");
        assertThat(historyOf("search"))
                .isEqualTo(new FilterHistory(FIRST, List.of("", FIRST), Set.of("a", "b"), Set.of(FIRST), Set.of()));

        histories().updateFilterHistory("search", Set.of("c"), Set.of("a"), FIRST, "");
        assertThat(historyOf("search"))
                .isEqualTo(new FilterHistory("", List.of("", FIRST), Set.of("b", "c"), Set.of(FIRST), Set.of()));
    }

    @Test
    void a_history_survives_a_rename_and_a_rebuild_and_loses_its_notes_in_a_reattachment() {
        declare(FIRST);
        histories().updateFilterHistory("search", Set.of("a"), Set.of(), FIRST, FIRST);

        attachments.rename("search", "finder");
        store.rebuilds()
                .begin(new RebuildRecords.Order("finder", Rebuild.Form.IN_PLACE, true, false, "00000000000000f1"));
        assertThat(historyOf("finder"))
                .isEqualTo(new FilterHistory(FIRST, List.of("", FIRST), Set.of("a"), Set.of(FIRST), Set.of()));
        assertThat(historyOf("search")).isNull();

        attachments.detach("finder");
        assertThat(historyOf("finder")).isNull();
        attachments.attach(child("finder", "assets", true));
        assertThat(historyOf("finder"))
                .isEqualTo(new FilterHistory("", List.of("", FIRST), Set.of(), Set.of(FIRST), Set.of()));
    }

    @Test
    void a_history_includes_a_filter_that_was_declared_while_the_child_was_detached() {
        attachments.detach("search");
        declare(FIRST);
        attachments.attach(child("search", "assets", true));

        assertThat(historyOf("search"))
                .isEqualTo(new FilterHistory("", List.of("", FIRST), Set.of(), Set.of(FIRST), Set.of()));
    }

    @Test
    void an_incomplete_child_and_those_downstream_need_a_rebuild() {
        attachments.attach(new Declaration.Child(
                "link", "assets", "STREAM", "audit", Duration.ZERO, null, true, "00000000000000e2", null));
        attachments.attach(child("reader", "audit", true));

        histories().markIncomplete(stored("link").attachment().no());

        assertThat(attachments.all())
                .filteredOn(one -> one.needsRebuild())
                .extracting(one -> one.attachment().child())
                .containsExactlyInAnyOrder("link", "reader");
    }

    @Test
    void a_delay_replaces_only_the_expected_one_and_revokes_the_leases() throws Exception {
        Lease lease = take("child/search/0");

        assertThat(delays().adoptDelay("search", HOUR, MINUTE)).isFalse();
        assertThat(delays().storedDelay("search")).contains(new StoredDelay(Duration.ZERO, null));
        assertThat(store.leases().survey().ended()).isEmpty();

        assertThat(delays().adoptDelay("search", Duration.ZERO, MINUTE)).isTrue();
        assertThat(delays().storedDelay("search")).contains(new StoredDelay(MINUTE, null));
        assertThat(store.leases().survey().ended()).contains(lease.resource());
    }

    @Test
    void an_override_keeps_the_declared_delay_until_a_release_adopts_one() {
        attachments.delay("search", MINUTE);
        attachments.delay("search", HOUR);
        assertThat(delays().storedDelay("search")).contains(new StoredDelay(HOUR, Duration.ZERO));

        assertThat(delays().adoptDelay("search", HOUR, HOUR)).isTrue();
        assertThat(delays().storedDelay("search")).contains(new StoredDelay(HOUR, null));
    }

    @Test
    void a_detached_child_has_no_delay() {
        attachments.detach("search");

        assertThat(delays().storedDelay("search")).isEmpty();
        assertThat(delays().adoptDelay("search", Duration.ZERO, MINUTE)).isFalse();
    }

    private void declare(@Nullable String filter) {
        histories(); // a store without histories may refuse a changed filter
        Declaration.Child search = new Declaration.Child(
                "search", "assets", SEARCH.kind(), null, Duration.ZERO, filter, true, SEARCH.epoch(), null);
        store.lifecycle()
                .open(new Declaration(List.of(ASSETS, AUDIT), List.of(search), new TextCodec(), Settings.defaults()));
    }

    private @Nullable FilterHistory historyOf(String child) {
        return histories().filterHistories(List.of(child)).get(child);
    }

    private FilterHistories histories() {
        return store.filterHistories();
    }

    private Attachments delays() {
        return store.attachments();
    }
}
