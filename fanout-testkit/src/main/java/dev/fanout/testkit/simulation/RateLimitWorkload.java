// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

/** The workload of {@link Use#RATE_LIMITS}. */
record RateLimitWorkload(SimulationContext context) implements FeatureWorkload {}
