// SPDX-License-Identifier: Apache-2.0
/**
 * Fills the lines of a queue's instances. Entry point: {@code QueueDelivery}, which a cursor hands its events to. {@code Subscriptions}
 * finds who wants one, {@code Filling} decides what each gets, {@code Stragglers} catch up between the steps, and {@code Troubles} are
 * the instances whose functions fail.
 */
@NullMarked
package dev.fanout.internal.queue;

import org.jspecify.annotations.NullMarked;
