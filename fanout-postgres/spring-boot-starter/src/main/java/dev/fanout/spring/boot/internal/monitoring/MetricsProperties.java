// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.monitoring;

import java.time.Duration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The {@code fanout.metrics.*} properties.
 *
 * @param enabled Whether to publish meters if a MeterRegistry bean exists.
 * @param refreshInterval How often the gauges are read from the database.
 */
@ConfigurationProperties(prefix = "fanout.metrics", ignoreUnknownFields = false)
public record MetricsProperties(
        @DefaultValue("true") boolean enabled,
        @DefaultValue("5s") Duration refreshInterval) {}
