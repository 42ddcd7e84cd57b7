// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

/**
 * Marks a store whose {@link Appends#append} accepts an unsorted batch. It locks and checks the entities in sorted order,
 * and writes the events to the history and the outbox in list order. A store with {@link Timers} must do so too.
 *
 * <p>The interface has no method, so that a decorator of {@link Appends} still sees every append.
 */
public interface OrderedBatches {}
