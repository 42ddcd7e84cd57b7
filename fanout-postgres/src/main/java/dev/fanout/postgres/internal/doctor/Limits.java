// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.doctor;

import java.time.Duration;

/** The thresholds and the timeout of an examination. {@code Doctor} documents and validates them. */
public record Limits(Duration longTransaction, double retentionUsed, long bloatBytes, Duration timeout) {

    public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);
}
