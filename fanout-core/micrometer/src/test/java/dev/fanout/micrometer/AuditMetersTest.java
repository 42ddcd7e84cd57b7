// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Audits.Pass;
import dev.fanout.Audits.State;
import dev.fanout.Audits.Summary;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class AuditMetersTest {

    private final MeterRegistry registry = new SimpleMeterRegistry();
    private List<Summary> stored = List.of();
    private boolean fresh = true;
    private int queries;
    private final AuditMeters meters = new AuditMeters(
            () -> {
                queries++;
                return stored;
            },
            new MeterGroup(registry, Tags.empty(), () -> fresh));

    @Test
    void the_gauges_follow_the_stored_audits_with_one_query_per_refresh() {
        refresh(State.RUNNING, Optional.empty());
        assertThat(List.of("missing", "different", "excess"))
                .map(kind -> value("findings", "kind", kind))
                .containsExactly(1.0, 2.0, 3.0);
        assertThat(value("pass.age")).isEqualTo(90);
        assertThat(value("repaired.entries")).isEqualTo(4);
        assertThat(value("checked.entries")).isNaN();
        assertThat(value("up")).isEqualTo(1);
        assertThat(queries).isEqualTo(1);

        for (State down : List.of(State.FAILING, State.STOPPED)) {
            refresh(down, Optional.of(new Pass(1, Instant.EPOCH, Instant.EPOCH, 50, 6)));
            assertThat(value("up")).isZero();
        }
        assertThat(value("checked.entries")).isEqualTo(50);
        assertThat(value("skipped.entries")).isEqualTo(6);

        fresh = false;
        assertThat(registry.getMeters())
                .hasSize(8)
                .allSatisfy(meter -> assertThat(((Gauge) meter).value()).isNaN());
    }

    @Test
    void the_gauges_disappear_with_their_audit_and_after_closing() {
        refresh(State.IDLE, Optional.empty());
        stored = List.of();
        meters.refresh();
        assertThat(registry.getMeters()).isEmpty();

        refresh(State.IDLE, Optional.empty());
        assertThat(value("up")).isEqualTo(1);
        meters.remove();
        meters.refresh();
        assertThat(registry.getMeters()).isEmpty();
    }

    private void refresh(State state, Optional<Pass> last) {
        Duration age = Duration.ofSeconds(90);
        stored = List.of(new Summary(
                "search", false, state, 1, 2, 3, 4, 0, last, age, Optional.empty(), Optional.empty(), true));
        meters.refresh();
    }

    private double value(String name, String... tags) {
        return registry.get("fanout.audit." + name)
                .tag("audit", "search")
                .tags(tags)
                .gauge()
                .value();
    }
}
