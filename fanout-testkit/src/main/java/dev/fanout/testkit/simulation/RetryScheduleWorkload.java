// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

/** The workload of {@link Use#RETRY_SCHEDULES}. */
record RetryScheduleWorkload(SimulationContext context) implements FeatureWorkload {}
