// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.monitoring;

import dev.fanout.Fanout;
import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;

/** Reports the engine's status to Actuator's health endpoint. */
public final class FanoutHealthIndicator extends AbstractHealthIndicator {

    private final Fanout<?> fanout;
    private final boolean strict;

    /**
     * Creates the indicator.
     *
     * @param fanout the engine
     * @param strict whether stuck delivery is DOWN
     */
    public FanoutHealthIndicator(Fanout<?> fanout, boolean strict) {
        super("fanout health check failed");
        this.fanout = fanout;
        this.strict = strict;
    }

    @Override
    protected void doHealthCheck(Health.Builder health) {
        StatusReport report = new StatusReport(fanout);
        (strict && report.isStuck() ? health.down() : health.up()).withDetails(report.summary());
    }
}
