// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.InstanceSpec;
import dev.fanout.Settings;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.Contents;
import dev.fanout.internal.store.Claims.Holding;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests {@code Leases} and {@code Claims}. */
abstract class IdleContract<T> extends QueueFixture<T> {

    private static final Duration HOUR = Duration.ofHours(1);
    private static final Contents NOTHING = new Contents(false, false, false, 1);
    private static final Contents CLAIMABLE = new Contents(true, false, false, 1);

    @Test
    void a_survey_postpones_only_the_shared_polls_that_found_no_work() throws Exception {
        Storage<T> node = harness.connect();
        node.lifecycle().open(declaration(Settings.defaults().pollInterval(HOUR)));
        Leases polls = node.leases();
        appended(AppendBuilder.to("d").event(route(assets(0))));
        assertThat(polls.share(PollBuilder.LANE)).isZero();
        assertThat(polls.share(PollBuilder.LANE + 1)).isZero();

        node.leases().survey();

        assertThat(polls.share(PollBuilder.LANE)).isZero();
        assertThat(polls.share(PollBuilder.LANE + 1)).isPositive().isLessThanOrEqualTo(HOUR);
        assertThat(polls.share(PollBuilder.LANE + 2)).isZero();
    }

    @Test
    void a_probe_finds_new_items_due_retries_and_expired_leases() {
        assertThat(contents("new")).isEqualTo(NOTHING);
        long instance = withOneItem("new");
        assertThat(contents("new")).isEqualTo(CLAIMABLE);
        claims.acknowledge(claim(instance, 1));
        assertThat(contents("new")).isEqualTo(NOTHING);

        claims.claimInBulk(List.of(withOneItem("expired")), 1, AT_ONCE, Claims.Holder.NONE)
                .claims();
        assertThat(contents("expired")).isEqualTo(CLAIMABLE);
        claims.hold(claim(withOneItem("extended"), 1), new Holding(true, Duration.ZERO, false, 0, null));
        assertThat(contents("extended")).isEqualTo(CLAIMABLE);
        claims.hold(claim(withOneItem("due"), 1), FAILED);
        assertThat(contents("due")).isEqualTo(CLAIMABLE);
    }

    @Test
    void a_probe_finds_no_claimable_item_among_delayed_and_dead_ones() {
        claims.hold(claim(withOneItem("delayed"), 1), new Holding(false, HOUR, false, 0, null));
        claims.hold(claim(withOneItem("dead"), 1), new Holding(false, Duration.ZERO, true, 0, "rejected"));

        assertThat(contents("delayed")).isEqualTo(NOTHING);
        assertThat(contents("dead")).isEqualTo(new Contents(false, true, false, 1));
    }

    private long withOneItem(String id) {
        return registerAndEnqueue(InstanceSpec.of(id), read(assets(0)).subList(0, 1));
    }

    private Contents contents(String id) {
        return store.claims()
                .contents(List.of(new Claims.Target(QUEUE, TENANT, id)))
                .get(0);
    }
}
