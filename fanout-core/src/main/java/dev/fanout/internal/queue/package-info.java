// SPDX-License-Identifier: Apache-2.0
/** Enqueues items for the instances of a queue. */
@NullMarked
package dev.fanout.internal.queue;

import org.jspecify.annotations.NullMarked;
