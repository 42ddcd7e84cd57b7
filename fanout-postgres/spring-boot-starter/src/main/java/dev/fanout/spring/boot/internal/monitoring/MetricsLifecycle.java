// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.monitoring;

import dev.fanout.Fanout;
import dev.fanout.micrometer.FanoutMetrics;
import dev.fanout.spring.boot.internal.PhasedLifecycle;
import io.micrometer.core.instrument.MeterRegistry;
import org.springframework.beans.factory.ObjectProvider;

/**
 * Binds the metrics while the context runs. A {@code MeterBinder} would make the registry depend on the engine and its {@code DataSource},
 * and would keep polling in a paused context.
 */
public final class MetricsLifecycle extends PhasedLifecycle {

    /** Above the pool's lifecycle and below the engine's, so that the first and the last delivery are counted. */
    private static final int PHASE = 1;

    private final FanoutMetrics metrics;
    private final Fanout<?> fanout;
    private final ObjectProvider<MeterRegistry> registry;

    /**
     * Creates the lifecycle.
     *
     * @param metrics the metrics
     * @param fanout the engine
     * @param registry the only or the primary registry
     */
    public MetricsLifecycle(FanoutMetrics metrics, Fanout<?> fanout, ObjectProvider<MeterRegistry> registry) {
        super(PHASE);
        this.metrics = metrics;
        this.fanout = fanout;
        this.registry = registry;
    }

    @Override
    public void start() {
        registry.ifUnique(target -> metrics.bind(fanout, target));
        running = true;
    }

    @Override
    public void stop() {
        metrics.close();
        running = false;
    }
}
