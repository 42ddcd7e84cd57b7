// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

/** The workload of {@link Use#FILTER_ROLLOUTS}. */
record FilterRolloutWorkload(SimulationContext context) implements FeatureWorkload {}
