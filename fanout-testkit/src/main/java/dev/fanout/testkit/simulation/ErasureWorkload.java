// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

/** The workload of {@link Use#ERASURES}. */
record ErasureWorkload(SimulationContext context) implements FeatureWorkload {}
