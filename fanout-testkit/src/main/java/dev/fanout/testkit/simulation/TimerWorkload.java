// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

/** The workload of {@link Use#TIMERS}. */
record TimerWorkload(SimulationContext context) implements FeatureWorkload {}
