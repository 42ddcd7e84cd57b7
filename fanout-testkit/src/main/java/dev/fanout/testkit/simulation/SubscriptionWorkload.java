// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

/** The workload of {@link Use#SUBSCRIPTIONS}. */
record SubscriptionWorkload(SimulationContext context) implements FeatureWorkload {}
