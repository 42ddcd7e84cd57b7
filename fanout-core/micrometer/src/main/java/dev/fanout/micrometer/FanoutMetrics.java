// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutListener;
import dev.fanout.internal.bridge.EngineAccess;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Publishes one engine's metrics to a Micrometer registry. Pass {@link #listener()} to {@link FanoutBuilder#addListener}, then call
 * {@link #bind} before {@link Fanout#start()}.
 *
 * <p>Counters and timers come from the listener and cover this process. Gauges come from {@link Fanout#status()}, {@link Fanout#inspect()} and {@link
 * Fanout#audits()}, which a background thread reads once per refresh interval, so a scrape never waits for the database. They report {@code NaN} if the last read failed or is
 * overdue. No meter is tagged with an entity, a tenant or a queue instance.
 *
 * <p>The manual's page on monitoring has the main meters. These are the others, by tag and with their Prometheus names.
 * A scrape's help text describes each.
 *
 * <ul>
 *   <li>No tag: {@code fanout_listen_down}, {@code fanout_dead_nodes}, and {@code fanout_no_nodes}, which only a
 *       process that is not a node can report. {@code fanout_problem_errors} and {@code fanout_problem_warnings} count
 *       only reported problems.
 *   <li>{@code child}: {@code fanout_throttled}, {@code fanout_parked_retrying} (a retry or a fallback follows for
 *       all), {@code fanout_lost_events}, {@code fanout_needs_rebuild} (also during a rebuild in place),
 *       {@code fanout_rebuild_failing}, {@code fanout_retention_near} and {@code fanout_order_broken}.
 *       {@code fanout_rate_limit} also has {@code scope}. {@code fanout_pending_messages} also has {@code partition},
 *       and includes the events that the filter will exclude.
 *   <li>{@code child}, for a queue: {@code fanout_queue_unclaimed_seconds}, {@code fanout_queue_filter_failing}, and
 *       {@code fanout_queue_depth}, which covers only the instances that this process has filled or consumed.
 *   <li>{@code lane}: {@code fanout_outbox_stuck}, and {@code fanout_outbox_depth}, which is exact up to 1,000 and an
 *       upper bound above. The counter {@code fanout_published_events_total} also has a
 *       {@link FanoutListener.WakeSource} as {@code source}.
 *   <li>{@code audit}: {@code fanout_audit_up}, {@code fanout_audit_pass_age_seconds},
 *       {@code fanout_audit_checked_entries} ({@code NaN} before the first pass), {@code fanout_audit_skipped_entries}
 *       and {@code fanout_audit_repaired_entries}. {@code fanout_audit_findings} also has the {@code kind} missing,
 *       different or excess.
 *   <li>{@code table}: {@code fanout_table_daily_growth_bytes}. Tables are read with every twelfth refresh.
 *   <li>{@code change}: the counter {@code fanout_lease_changes_total}, for taken, released, lost and fenced.
 * </ul>
 *
 * <p>This class is thread-safe.
 */
public final class FanoutMetrics implements AutoCloseable {

    private static final Duration DEFAULT_REFRESH_INTERVAL = Duration.ofSeconds(5);

    private final Duration refreshInterval;
    private final Tags tags;
    private final MetricsListener listener = new MetricsListener();

    private @Nullable EngineMeters meters;

    /** Creates metrics with a refresh interval of 5 seconds and no extra tags. */
    public FanoutMetrics() {
        this(DEFAULT_REFRESH_INTERVAL, Tags.empty());
    }

    /**
     * Creates metrics.
     *
     * @param refreshInterval the pause between two reads of the status, from 1 ms to 1 day
     * @param tags added to every meter; engines that share a registry need the same keys with different values
     * @throws IllegalArgumentException if the interval is out of range
     */
    public FanoutMetrics(Duration refreshInterval, Iterable<Tag> tags) {
        Objects.requireNonNull(refreshInterval, "refreshInterval");
        if (refreshInterval.compareTo(Duration.ofMillis(1)) < 0 || refreshInterval.compareTo(Duration.ofDays(1)) > 0) {
            throw new IllegalArgumentException(
                    "the refresh interval must be from 1 ms to 1 day, but is " + refreshInterval);
        }
        this.refreshInterval = refreshInterval;
        this.tags = Tags.of(Objects.requireNonNull(tags, "tags"));
    }

    /**
     * Returns the listener that feeds the counters and timers. It records nothing while the metrics are not bound.
     *
     * @return the same instance on every call
     */
    public FanoutListener listener() {
        return listener;
    }

    /**
     * Registers the meters and starts the refresh thread. Waits up to 2 seconds for the first status, and succeeds even if the database
     * is down.
     *
     * @param fanout the engine, started or not
     * @param registry the registry
     * @throws IllegalStateException if these metrics are already bound
     */
    public synchronized void bind(Fanout<?> fanout, MeterRegistry registry) {
        Objects.requireNonNull(fanout, "fanout");
        Objects.requireNonNull(registry, "registry");
        if (meters != null) {
            throw new IllegalStateException("these metrics are already bound: use one FanoutMetrics per engine,"
                    + " and a CompositeMeterRegistry for several registries");
        }
        var poller = new StatusPoller(() -> EngineAccess.lag(fanout), refreshInterval);
        meters = new EngineMeters(fanout, poller, new MeterGroup(registry, tags, poller::isFresh));
        listener.recordTo(meters);
        meters.start();
    }

    /** Stops the refresh thread and removes the meters. The metrics can be bound again afterwards. */
    @Override
    public synchronized void close() {
        listener.recordTo(null);
        if (meters != null) {
            meters.close();
            meters = null;
        }
    }
}
