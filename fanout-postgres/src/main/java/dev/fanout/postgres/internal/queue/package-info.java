// SPDX-License-Identifier: Apache-2.0
/** Stores instances and queue items. */
@NullMarked
package dev.fanout.postgres.internal.queue;

import org.jspecify.annotations.NullMarked;
