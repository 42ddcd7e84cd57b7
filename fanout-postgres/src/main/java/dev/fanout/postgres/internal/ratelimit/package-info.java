// SPDX-License-Identifier: Apache-2.0
/** Stores rate limits and their schedules. */
@NullMarked
package dev.fanout.postgres.internal.ratelimit;

import org.jspecify.annotations.NullMarked;
