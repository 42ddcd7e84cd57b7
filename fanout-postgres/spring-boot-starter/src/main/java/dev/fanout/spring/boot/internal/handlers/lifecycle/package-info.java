// SPDX-License-Identifier: Apache-2.0
/** Starts and stops the consumers, schedules and subscribers with the application context. Not public API. */
@NullMarked
package dev.fanout.spring.boot.internal.handlers.lifecycle;

import org.jspecify.annotations.NullMarked;
