// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.monitoring;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The {@code fanout.health.*} properties.
 *
 * @param strict Whether the health is DOWN while a lane or child is stuck.
 */
@ConfigurationProperties(prefix = "fanout.health", ignoreUnknownFields = false)
public record HealthProperties(@DefaultValue("false") boolean strict) {}
