// SPDX-License-Identifier: Apache-2.0
/** Turns a {@code @FanoutProjection} bean into a projection and its audit. Not public API. */
@NullMarked
package dev.fanout.spring.boot.internal.handlers.projection;

import org.jspecify.annotations.NullMarked;
