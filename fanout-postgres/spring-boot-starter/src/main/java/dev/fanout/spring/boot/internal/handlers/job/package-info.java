// SPDX-License-Identifier: Apache-2.0
/** Turns {@code @FanoutConsumer} and {@code @FanoutScheduled} into queues, consumers and schedules. Not public API. */
@NullMarked
package dev.fanout.spring.boot.internal.handlers.job;

import org.jspecify.annotations.NullMarked;
