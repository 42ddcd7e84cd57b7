// SPDX-License-Identifier: Apache-2.0
/** Moves events from the outbox to the log. */
@NullMarked
package dev.fanout.internal.relay;

import org.jspecify.annotations.NullMarked;
