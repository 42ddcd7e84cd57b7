// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.InstanceSpec;
import dev.fanout.Rate;
import dev.fanout.RateLimits.Target;
import dev.fanout.internal.store.Leases.Node;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Pins the stored formats, which nodes of other releases read and write. */
class AnnouncementsTest {

    private static Node node(String... entries) {
        return new Node(2, "node", 7, Duration.ofSeconds(10), Set.of(entries));
    }

    @Test
    void capabilitiesNameTheirSubject() {
        assertThat(Announcements.generation("c", 0)).isEqualTo("c");
        assertThat(Announcements.generation("c", 3)).isEqualTo("c@");
        assertThat(Announcements.function("q", "f")).isEqualTo("q(f)");
        assertThat(Announcements.audit("a")).isEqualTo("#audit(a)");
        assertThat(Announcements.withoutReset("c")).isEqualTo("#no-reset(c)");
    }

    @Test
    void verdictHoldsForOneHeartbeat() {
        assertThat(Announcements.dead(2, 7)).isEqualTo("#dead(2:7)");
        assertThat(Announcements.isReportedDead(List.of(node("#dead(2:7)")), node()))
                .isTrue();
        assertThat(Announcements.isReportedDead(List.of(node("#dead(2:6)")), node()))
                .isFalse();
    }

    @Test
    void childFilterIsAFingerprint() {
        DeclaredFilter none = DeclaredFilter.parse("");
        assertThat(Announcements.filter("c", none)).isEqualTo("?c(cbf29ce484222325)");
        assertThat(Announcements.declares(node("c", "?cc(1)"), "c", none)).isTrue();
        assertThat(Announcements.declares(node("c", "?c(1)"), "c", none)).isFalse();
    }

    @Test
    void instanceFilterIsJson() {
        InstanceSpec instance = InstanceSpec.of("t", "i");
        String entry = "?q/5682b11944006f26(" + instance.filter().json() + ")";
        assertThat(Announcements.instanceFilter("q", instance)).isEqualTo(entry);
        assertThat(Announcements.instanceFilters(List.of(node(entry), node(entry)), "q", instance))
                .containsExactly(instance.filter());
    }

    @Test
    void delayIsAnIsoDuration() {
        assertThat(Announcements.delay("c", Duration.ofSeconds(5))).isEqualTo("~c(PT5S)");
        assertThat(Announcements.proposedDelay(node("~c(PT5S)"), "c")).contains(Duration.ofSeconds(5));
    }

    @Test
    void rateFollowsTheFingerprintOfItsTarget() {
        Target target = Target.ofInstance("q", "t", "i");
        String entry = "#rate(36727a11a6711d96 50/s)";
        assertThat(Announcements.rate(target, Rate.perSecond(50))).isEqualTo(entry);
        assertThat(Announcements.rates(List.of(node(entry)), target)).containsExactly(Rate.perSecond(50));
    }

    @Test
    void handlerHasAnOptionalApplicationAndClasses() {
        HandlerOrigin origin = new HandlerOrigin("1", "2", "my shop", Set.of("3"));
        String[] entries = {"#handler(h 1 2 my shop)", "#handler-class(h 3)"};
        assertThat(Announcements.handler("h", origin)).containsExactlyInAnyOrder(entries);
        assertThat(Announcements.origins(node(entries), "h")).containsExactly(origin);
        assertThat(Announcements.origins(node("#handler(h 1 2 )"), "h"))
                .containsExactly(new HandlerOrigin("1", "2", "", Set.of()));
    }

    @Test
    void unknownEntriesAreIgnoredAndMalformedOnesFailOnlyTheirReader() {
        Node node = node("c", "c@", "#future(c)", "~d(soon)");
        assertThat(Announcements.children(node)).containsExactly("c");
        assertThat(Announcements.proposedDelay(node, "c")).isEmpty();
        assertThatThrownBy(() -> Announcements.proposedDelay(node, "d")).isInstanceOf(DateTimeParseException.class);
    }
}
