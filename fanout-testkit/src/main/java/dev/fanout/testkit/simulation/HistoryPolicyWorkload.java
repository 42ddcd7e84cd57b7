// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

/** The workload of {@link Use#HISTORY_POLICIES}. */
record HistoryPolicyWorkload(SimulationContext context) implements FeatureWorkload {}
