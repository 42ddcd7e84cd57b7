// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.Log.Head;
import dev.fanout.internal.store.Log.Snapshot;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code Log}. */
abstract class LogHeadContract<T> extends AttachmentFixture<T> {

    private Log heads;

    @BeforeEach
    void setUp() {
        heads = store.log();
    }

    @Test
    void no_position_of_an_intact_log_is_skipped() throws Exception {
        publishThree();

        for (long position = 0; position <= 4; position++) {
            assertThat(heads.firstReadable(assets(0), position)).isEqualTo(position);
        }
    }

    @Test
    void a_snapshot_shows_the_heads_and_changes_with_an_erasure_and_a_restore() throws Exception {
        publishThree();
        Snapshot before = heads.heads("assets").orElseThrow();

        assertThat(heads.heads("unknown")).isEmpty();
        assertThat(before.setSizes()).containsExactly(2);
        assertThat(before.heads())
                .containsExactly(new Head(3, read(assets(0)).get(2).committedAt()), Head.EMPTY);
        assertThat(heads.erasedUpTo(Map.of(entityNo(), 1L))).isEmpty();

        store.erasures().erase(List.of(AppendBuilder.asset("1")));
        assertThat(heads.heads("assets").orElseThrow().erasures()).isEqualTo(before.erasures() + 1);
        assertThat(heads.erasedUpTo(Map.of(entityNo(), 2L))).containsExactly(Map.entry(entityNo(), 4L));
        assertThat(heads.erasedUpTo(Map.of(entityNo(), 5L))).isEmpty();

        attachments.restored("a test", true);
        assertThat(heads.heads("assets").orElseThrow().origin()).isNotEqualTo(before.origin());
    }

    @Test
    void an_event_waits_in_its_lane_and_then_at_the_forwarding_child() throws Exception {
        attachments.attach(new Declaration.Child(
                "link", "assets", "STREAM", "audit", Duration.ZERO, null, true, "00000000000000b1", null));
        assertThat(heads.upstreamWaits("unknown")).isEmpty();
        assertThat(occupied("audit")).containsExactly(false, false, false);

        appended(AppendBuilder.to("1").event(route(assets(0))));
        assertThat(occupied("assets")).containsExactly(true);
        placed(new PollBuilder(takeLane()));
        assertThat(occupied("assets")).containsExactly(false);
        assertThat(occupied("audit")).containsExactly(false, true, false);

        store.cursors().advance(checkpoint(take("child/link/0"), stored("link").attachment(), 1, Cursors.Counts.NONE));
        assertThat(occupied("audit")).containsExactly(false, false, false);
        attachments.detach("link");
        assertThat(heads.upstreamWaits("audit")).containsExactly(Optional.of(Duration.ZERO), Optional.empty());
    }

    private List<Boolean> occupied(String stream) {
        return heads.upstreamWaits(stream).stream().map(Optional::isPresent).toList();
    }
}
