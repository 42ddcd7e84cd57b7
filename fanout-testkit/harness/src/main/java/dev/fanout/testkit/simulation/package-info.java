// SPDX-License-Identifier: Apache-2.0
/**
 * A deterministic simulator that runs clusters of real engines on an in-memory database, with virtual time and injected
 * faults, on a single thread and from a single seed. It compares the actual state with a model after every task. Start
 * with {@link dev.fanout.testkit.simulation.Simulation}.
 *
 * @serial exclude
 */
@org.jspecify.annotations.NullMarked
package dev.fanout.testkit.simulation;
