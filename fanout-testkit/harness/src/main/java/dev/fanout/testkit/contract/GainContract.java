// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Filter;
import dev.fanout.Settings;
import dev.fanout.Status.Problem;
import dev.fanout.StreamSpec;
import dev.fanout.internal.problem.IncompleteRebuilds;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Gains;
import dev.fanout.internal.store.Gains.Batch;
import dev.fanout.internal.store.Gains.Gain;
import dev.fanout.internal.store.Gains.Passed;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code Gains}, if the store has them. */
abstract class GainContract<T> extends RebuildFixture<T> {

    private static final Problem LACKING =
            IncompleteRebuilds.lacking("search", 0, "a test", IncompleteRebuilds.Supply.PRUNED);

    private Gains gains;

    @BeforeEach
    void requireExtension() {
        gains = store.gains();
    }

    @Test
    void only_a_new_filter_after_the_first_event_is_a_gain_and_a_child_keeps_sixteen() throws Exception {
        filter("first");
        assertThat(gains("search")).isEmpty();
        appended(AppendBuilder.to("a").event(route(assets(0))));
        filter("second");
        filter("first");
        filter("second");
        assertThat(gains("search")).singleElement().satisfies(gain -> {
            assertThat(gain.filters())
                    .containsExactlyInAnyOrder("", Filter.type("first").json());
            assertThat(gain.roots()).containsExactly(assets(0).stream());
        });
        assertThat(gains("table")).isEmpty();

        Gain oldest = gains("search").get(0);
        for (int n = 0; n < 16; n++) {
            filter("type" + n);
        }
        assertThat(gains("search")).hasSize(16).doesNotContain(oldest);
    }

    @Test
    void batches_end_at_the_gain_and_can_omit_the_events_that_were_ahead() throws Exception {
        appended(AppendBuilder.to("a").event(route(audit())));
        appended(AppendBuilder.to("b").event(route(assets(0))));
        placed(new PollBuilder(takeLane()));
        appended(AppendBuilder.to("c").event(route(audit())));
        declare(List.of(ASSETS.including("audit")), List.of());
        appended(AppendBuilder.to("d").event(route(audit())));
        long gain = gains("search").get(0).id();

        long after = 0;
        for (String event : List.of("missed", "in the log", "in the outbox")) {
            Batch all = gains.read("search", gain, assets(0).stream(), after, 1, null);
            assertThat(all.types()).as(event).isEqualTo(Map.of("asset.changed", !event.equals("in the log")));
            assertThat(gains.read(
                            "search", gain, assets(0).stream(), after, 1, new Passed(Set.of("asset.changed"), null)))
                    .as(event)
                    .isEqualTo(event.equals("missed") ? all : new Batch(Map.of(), all.last()));
            after = all.last();
        }
        assertThat(gains.read("search", gain, assets(0).stream(), after, 1, null))
                .isEqualTo(new Batch(Map.of(), 0));
    }

    @Test
    void settling_notes_a_filter_or_removes_the_gain_and_reports_only_while_it_exists() throws Exception {
        Gain gain = gained();
        gains.settle(gain.attachment(), gain.id(), "one", List.of());
        assertThat(gains("search").get(0).checked()).containsExactly("one");

        gains.settle(gain.attachment(), gain.id(), null, List.of(LACKING));
        assertThat(gains("search")).isEmpty();
        assertThat(isReported()).isTrue();

        store.lag().resolve(LACKING.kind(), LACKING.subject());
        gains.settle(gain.attachment(), gain.id(), null, List.of(LACKING));
        assertThat(isReported()).isFalse();
    }

    @Test
    void a_rebuild_voids_a_gain_and_a_reattachment_before_its_end_adds_one_without_roots() throws Exception {
        Gain gain = gained();
        rebuilds.begin(IN_PLACE);
        gains.settle(gain.attachment(), gain.id(), null, List.of(LACKING));
        assertThat(gains("search")).isEmpty();
        assertThat(isReported()).isFalse();

        store.attachments().detach("search");
        store.attachments().attach(search("gained"));
        assertThat(gains("search"))
                .singleElement()
                .satisfies(added -> assertThat(added.roots()).isEmpty());
    }

    @Test
    void a_gain_follows_a_reattachment_and_a_rename() throws Exception {
        Gain gain = gained();
        store.attachments().detach("search");
        store.attachments().attach(search("gained"));
        store.attachments().rename("search", "index");

        assertThat(gains("index")).extracting(Gain::id).containsExactly(gain.id());
    }

    private List<Gain> gains(String child) {
        return gains.of(List.of(child)).getOrDefault(child, List.of());
    }

    private boolean isReported() {
        return store.lag().read().problems().stream()
                .anyMatch(problem -> problem.kind().equals(LACKING.kind()));
    }

    private Gain gained() throws Exception {
        appended(AppendBuilder.to("a").event(route(assets(0))));
        filter("gained");
        return gains("search").get(0);
    }

    private static Declaration.Child search(String type) {
        return new Declaration.Child(
                "search",
                "assets",
                "SELF_GATED",
                null,
                Duration.ZERO,
                Filter.type(type).json(),
                false,
                "00000000000000d1",
                null);
    }

    private void filter(String type) throws Exception {
        declare(List.of(ASSETS), List.of(search(type)));
    }

    private void declare(List<StreamSpec> streams, List<Declaration.Child> children) throws Exception {
        harness.connect().lifecycle().open(new Declaration(streams, children, new TextCodec(), Settings.defaults()));
    }
}
