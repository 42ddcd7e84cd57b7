// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Rebuild.State;
import dev.fanout.Rebuilds.Option;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.RebuildRequests;
import dev.fanout.internal.store.RebuildRequests.Answer;
import dev.fanout.internal.store.RebuildRequests.Request;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests {@link RebuildRequests}. */
abstract class RebuildRequestContract<T> extends RebuildFixture<T> {

    private static final Duration LONG = Duration.ofHours(1);

    private final UUID id = UUID.randomUUID();
    private final Request request = new Request(id, "search", Set.of(Option.INCOMPLETE, Option.SIDE_EFFECTS));

    @Test
    void a_request_is_pending_until_its_rebuild_starts() {
        requests().submit(request, LONG);
        assertThat(requests().pending()).containsExactly(request);
        assertThat(store.leases().survey().requestedRebuilds()).containsExactly("search");
        assertThat(requests().answer(id)).isEmpty();

        assertThat(requests().begin(id, IN_PLACE)).isTrue();

        assertThat(latest().state()).isEqualTo(State.EMPTYING);
        assertThat(requests().answer(id)).contains(new Answer(Optional.empty()));
        assertNonePending();
    }

    @Test
    void a_request_starts_no_second_rebuild_after_the_first_has_ended() {
        requests().submit(request, LONG);
        requests().begin(id, IN_PLACE);
        rebuilds.cancel("search");

        assertThat(requests().begin(id, IN_PLACE)).isFalse();
        requests().refuse(id, "too late");

        assertThat(latest().state()).isEqualTo(State.CANCELLED);
        assertThat(requests().answer(id)).contains(new Answer(Optional.empty()));
    }

    @Test
    void a_running_rebuild_of_the_same_form_answers_a_request() {
        rebuilds.begin(IN_PLACE);
        int rebuild = running().no();
        requests().submit(request, LONG);

        assertThat(requests().begin(id, IN_PLACE)).isTrue();

        assertThat(running().no()).isEqualTo(rebuild);
        assertThat(requests().answer(id)).contains(new Answer(Optional.empty()));
    }

    @Test
    void a_refused_request_keeps_its_first_reason_and_starts_nothing() {
        requests().submit(request, LONG);
        requests().refuse(id, "first\0");
        requests().refuse(id, "second");

        assertStartsNothing();
        assertThat(requests().answer(id)).contains(new Answer(Optional.of("first\uFFFD")));
    }

    @Test
    void an_expired_request_starts_nothing() {
        requests().submit(request, Duration.ZERO);

        assertStartsNothing();
        assertThat(requests().answer(id)).isEmpty();
    }

    @Test
    void a_request_stays_pending_if_the_store_refuses_its_rebuild() {
        store.attachments().pause("search", true);
        requests().submit(request, LONG);

        assertThatThrownBy(() -> requests().begin(id, IN_PLACE)).isInstanceOf(StartRefusedException.class);

        assertThat(requests().pending()).containsExactly(request);
    }

    @Test
    void a_new_request_deletes_those_that_expired_long_ago() {
        requests().submit(request, Duration.ofHours(-2));
        requests().refuse(id, "old");
        assertThat(requests().answer(id)).isPresent();

        requests().submit(new Request(UUID.randomUUID(), "search", Set.of()), LONG);

        assertThat(requests().answer(id)).isEmpty();
    }

    private void assertStartsNothing() {
        Attachment before = stored("search").attachment();
        assertNonePending();
        assertThat(requests().begin(id, IN_PLACE)).isFalse();
        assertThat(rebuilds.latest("search")).isEmpty();
        assertThat(stored("search").attachment()).isEqualTo(before);
    }

    private void assertNonePending() {
        assertThat(requests().pending()).isEmpty();
        assertThat(store.leases().survey().requestedRebuilds()).isEmpty();
    }

    private RebuildRequests requests() {
        return store.rebuildRequests();
    }
}
