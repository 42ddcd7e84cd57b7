// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.store.History;
import dev.fanout.internal.store.History.Numbered;
import dev.fanout.internal.store.History.Page;
import dev.fanout.internal.store.Pruning;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests paging and pruning of {@code History}. */
abstract class HistoryContract<T> extends AttachmentFixture<T> {

    private static final long ALL = Long.MAX_VALUE;

    private History history;
    private Pruning pruning;

    @BeforeEach
    void poll() {
        history = store.history();
        pruning = store.pruning();
    }

    @Test
    void entities_are_listed_by_their_numbers_with_their_versions() throws Exception {
        appended(AppendBuilder.to("1").event().event());
        appended(AppendBuilder.to("2").event());
        appended(AppendBuilder.to("3").event());
        List<Numbered> all = history.entities(0, ALL, 10);
        assertThat(all).extracting(one -> one.entity().id()).containsExactly("1", "2", "3");
        assertThat(all).extracting(Numbered::version).containsExactly(2L, 1L, 1L);
        assertThat(history.entities(0, ALL, 2)).isEqualTo(all.subList(0, 2));
        assertThat(history.entities(all.get(1).no(), all.get(1).no(), 10)).isEqualTo(all.subList(1, 2));
    }

    @Test
    void a_page_shows_entity_by_entity_the_versions_that_went_to_the_stream() throws Exception {
        appended(AppendBuilder.to("1").event("{\"n\": 1}", route(assets(0))));
        appended(AppendBuilder.to("2").event("{\"n\": 2}", route(assets(1))));
        appended(AppendBuilder.to("1").event("{\"n\": 3}", route(audit())));
        appended(AppendBuilder.to("1").event("{\"n\": 4}", route(audit()), route(assets(0))));
        appended(AppendBuilder.to("2").event("{\"n\": 5}"));

        Page page = read(0, 10, 1_000);
        assertThat(page.records())
                .extracting(
                        record -> record.event().entity().id() + record.event().version())
                .containsExactly("11", "13", "21");
        assertThat(page.records().get(1).event().payload().json()).isEqualTo("{\"n\": 4}");
        assertThat(page.examined()).isEqualTo(5);
        assertThat(page.more()).isFalse();
    }

    @Test
    void a_page_ends_at_its_limits_and_the_next_goes_on_within_the_entity() throws Exception {
        for (int i = 0; i < 5; i++) {
            appended(AppendBuilder.to("1").event("{\"n\": 1}", route(assets(0))));
        }
        Page page = read(0, 2, 1_000);
        assertThat(versions(page)).containsExactly(1L, 2L);
        assertThat(page.more()).isTrue();
        assertThat(page.version()).isEqualTo(2);
        assertThat(versions(read(2, 10, 16))).containsExactly(3L, 4L);
        assertThat(versions(read(4, 10, 1)))
                .as("the first event ignores the byte limit")
                .containsExactly(5L);
        assertThat(read(3, 2, 1_000).more())
                .as("the page ends with the last event")
                .isFalse();
        assertThat(read(5, 10, 1_000)).isEqualTo(new Page(List.of(), 0, 0, 0, false));
    }

    /**
     * When paging by sequence, v1 could be uncommitted while its page was read, so that the next page returned v2
     * without it.
     */
    @Test
    void a_page_never_shows_a_version_without_those_before_it() throws Exception {
        T early = harness.begin();
        append(early, AppendBuilder.to("slow").event(route(assets(0))));
        appended(AppendBuilder.to("other").event(route(assets(0))));
        assertThat(history.entities(0, ALL, 10))
                .extracting(one -> one.entity().id())
                .containsExactly("other");
        harness.commit(early);
        appended(AppendBuilder.to("slow").event(route(assets(0))));

        Numbered slow = history.entities(0, ALL, 10).stream()
                .filter(one -> one.entity().equals(AppendBuilder.asset("slow")))
                .findFirst()
                .orElseThrow();
        Page page = history.read(List.of(slow.no()), 0, assets(0).stream(), 10, 1_000);
        assertThat(versions(page)).containsExactly(1L, 2L);
    }

    @Test
    void old_events_are_pruned_except_the_newest_of_each_entity_and_those_in_transit() throws Exception {
        Instant now = Instant.now();
        appended(AppendBuilder.to("1").event().event().event());
        appended(AppendBuilder.to("2").event(route(assets(0))));
        appended(AppendBuilder.to("2").event());
        int stream = assets(0).stream();
        assertThat(pruning.prunable(Set.of(stream, audit().stream()), now.minusSeconds(3_600)))
                .isEmpty();
        Instant later = now.plusSeconds(3_600);
        assertThat(pruning.prunable(Set.of(stream, audit().stream()), later)).containsExactly(stream);

        assertThat(pruning.prune(now.minusSeconds(3_600), 0, 10).events()).isZero();
        assertThat(pruning.prune(later, 0, 1).events()).isEqualTo(1);
        assertThat(pruning.prune(later, 0, 10).events()).isEqualTo(1);
        assertThat(pruning.prune(later, 0, 10).events()).isZero();
        assertThat(pruning.pruned())
                .as("the pruned event belonged to no stream")
                .isEmpty();
        assertThat(store.log().event(AppendBuilder.asset("1"), 2)).isEmpty();
        assertThat(store.log().event(AppendBuilder.asset("1"), 3)).isPresent();
        assertThat(store.log().event(AppendBuilder.asset("2"), 1))
                .as("in the outbox")
                .isPresent();
        placed(new PollBuilder(takeLane()));
        assertThat(pruning.prune(later, 0, 10).events()).as("in the log").isZero();
    }

    private Page read(long after, int limit, long bytes) {
        List<Long> all =
                history.entities(0, ALL, 100).stream().map(Numbered::no).toList();
        return history.read(all, after, assets(0).stream(), limit, bytes);
    }

    private static List<Long> versions(Page page) {
        return page.records().stream().map(record -> record.event().version()).toList();
    }
}
