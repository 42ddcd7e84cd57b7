// SPDX-License-Identifier: Apache-2.0
/** Delivers a stream's events to the subscribers in this process. */
@NullMarked
package dev.fanout.internal.subscription;

import org.jspecify.annotations.NullMarked;
