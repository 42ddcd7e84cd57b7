// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

/** The workload of {@link Use#DELAY_ROLLOUTS}. */
record DelayRolloutWorkload(SimulationContext context) implements FeatureWorkload {}
