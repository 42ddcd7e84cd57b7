// SPDX-License-Identifier: Apache-2.0
/** Limits the rate of deliveries and claims across all processes. */
@NullMarked
package dev.fanout.internal.ratelimit;

import org.jspecify.annotations.NullMarked;
