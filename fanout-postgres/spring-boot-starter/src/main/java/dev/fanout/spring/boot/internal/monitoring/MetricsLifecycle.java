// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.monitoring;

import dev.fanout.Fanout;
import dev.fanout.micrometer.FanoutMetrics;
import io.micrometer.core.instrument.MeterRegistry;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.SmartLifecycle;

/**
 * Binds the metrics while the context runs. A {@code MeterBinder} would make the registry depend on the engine and its {@code DataSource},
 * and would keep polling in a paused context.
 */
public final class MetricsLifecycle implements SmartLifecycle {

    /** Above the pool's lifecycle and below the engine's, so that the first and the last delivery are counted. */
    private static final int PHASE = 1;

    private final FanoutMetrics metrics;
    private final Fanout<?> fanout;
    private final ObjectProvider<MeterRegistry> registry;

    private volatile boolean running;

    /**
     * Creates the lifecycle.
     *
     * @param metrics the metrics
     * @param fanout the engine
     * @param registry the only or the primary registry
     */
    public MetricsLifecycle(FanoutMetrics metrics, Fanout<?> fanout, ObjectProvider<MeterRegistry> registry) {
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

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public int getPhase() {
        return PHASE;
    }
}
