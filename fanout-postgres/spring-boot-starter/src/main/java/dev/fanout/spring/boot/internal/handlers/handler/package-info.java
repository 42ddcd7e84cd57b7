// SPDX-License-Identifier: Apache-2.0
/** Turns the {@code @FanoutHandler} methods with one name into a projection. Not public API. */
@NullMarked
package dev.fanout.spring.boot.internal.handlers.handler;

import org.jspecify.annotations.NullMarked;
