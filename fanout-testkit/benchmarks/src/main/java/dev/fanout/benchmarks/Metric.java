// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

/** A quantity that the comparison of contenders measures. */
enum Metric {
    DRAIN("drain", "events/s"),
    /** The backlog that was drained. See {@link Contender#limit}. */
    DRAINED("drained", "events"),
    APPEND("append", "transactions/s"),
    /** The rate of the slowest consumer while the appenders run at full speed. */
    DELIVERED("delivered", "events/s"),
    /** The events that the slowest consumer has not acknowledged at the end of that time. */
    BACKLOG("backlog", "events"),
    /** The rate that the paced appender achieved. */
    PACE("pace", "events/s"),
    P50("p50", "ms"),
    P99("p99", "ms"),
    SERVER_CPU("cpu", "ms"),
    JVM_CPU("jvm", "ms");

    final String key;
    final String unit;

    Metric(String key, String unit) {
        this.key = key;
        this.unit = unit;
    }
}
