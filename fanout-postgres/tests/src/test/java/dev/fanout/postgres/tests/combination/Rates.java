// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.combination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.Rate;
import dev.fanout.RateLimits.Limit;
import dev.fanout.RateLimits.Target;
import java.util.List;

/** Limits every kind of work, so that batches are cut short while the other features run. */
final class Rates {

    /** Ten permits per reservation: less than a write of the scenario or a rebuild needs, but no long wait. */
    private static final Rate RATE = Rate.perSecond(50);

    private Rates() {}

    static void limit(Fanout<?> fanout, String renamedChild) {
        targets(renamedChild).forEach(target -> fanout.rateLimits().set(target, RATE));
    }

    /** Checks that renames, rebuilds and restarts have kept every limit. */
    static void assertKept(Fanout<?> fanout, String renamedChild) {
        assertThat(fanout.rateLimits().list())
                .extracting(Limit::target)
                .containsExactlyInAnyOrderElementsOf(targets(renamedChild));
    }

    private static List<Target> targets(String renamedChild) {
        return List.of(
                Target.ofChild(renamedChild),
                Target.ofChild(Application.AUDITED),
                Target.ofChild(Application.TOTALS),
                Target.ofChild(Application.FORWARDER),
                Target.ofRebuild("orders"),
                Target.ofEachInstance(Application.QUEUE));
    }
}
