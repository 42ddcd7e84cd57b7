// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.StartRefusedException;
import dev.fanout.internal.store.Attachments.Deletion;
import dev.fanout.internal.store.Attachments.State;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests stream deletion. */
abstract class DeletionContract<T> extends AttachmentFixture<T> {

    @Test
    void a_stream_is_deleted_with_its_children_and_records() throws Exception {
        publishThree();
        Lease lease = take("child/search/0");
        Attachment before = stored("search").attachment();

        assertThat(attachments.delete("assets", 2)).isEqualTo(new Deletion.Going(0));
        assertThatThrownBy(() -> store.cursors().advance(checkpoint(lease, before, 1, Counts.NONE)))
                .isInstanceOf(FencedException.class);
        assertThat(attachments.delete("assets", 2)).isEqualTo(new Deletion.Going(2));
        assertThat(attachments.delete("assets", 2)).isEqualTo(new Deletion.Going(1));
        assertThat(attachments.delete("assets", 2)).isEqualTo(new Deletion.Gone());
        assertThat(attachments.delete("assets", 2)).isEqualTo(new Deletion.Unknown());
        assertThat(attachments.all()).isEmpty();
        assertThat(store.leases().survey().layout().stream("assets")).isEmpty();
    }

    @Test
    void a_stream_for_which_events_wait_in_the_outbox_is_not_deleted() throws Exception {
        appended(AppendBuilder.to("1").event(route(assets(0))).event(route(assets(0))));

        assertThat(attachments.delete("assets", 10)).isEqualTo(new Deletion.Awaited(2));
        assertThat(stored("search").state()).isEqualTo(State.ATTACHED);
    }

    @Test
    void a_stream_that_feeds_another_is_not_deleted() {
        attachments.attach(new Declaration.Child(
                "link", "assets", "STREAM", "audit", Duration.ZERO, null, true, "00000000000000b1", null));

        assertThat(attachments.delete("assets", 10)).isEqualTo(new Deletion.HasStreams(List.of("link")));
        assertThat(attachments.delete("audit", 10)).isEqualTo(new Deletion.Going(0));
        assertThat(stored("link").state()).isEqualTo(State.DETACHED);
        assertThat(attachments.delete("audit", 10)).isEqualTo(new Deletion.Gone());
    }

    @Test
    void a_child_that_publishes_to_a_deleted_stream_is_not_attached() {
        attachments.delete("audit", 10);
        assertThatThrownBy(() -> attachments.attach(new Declaration.Child(
                        "link", "assets", "STREAM", "audit", Duration.ZERO, null, true, "00000000000000b1", null)))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("link", "audit");
        assertThat(store.leases().survey().layout().attachment("link")).isEmpty();
    }

    @Test
    void records_published_to_a_deleted_stream_are_swept_and_counted() throws Exception {
        attachments.delete("audit", 10);
        appended(AppendBuilder.to("1").event(route(audit())));
        placed(new PollBuilder(takeLane()));

        assertThat(store.leases().survey().heads()).doesNotContainKey(audit());
        assertThat(attachments.sweep(1_000).records()).isEqualTo(1);
        assertThat(read(audit())).isEmpty();
    }
}
