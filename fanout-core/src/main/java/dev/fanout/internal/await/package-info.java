// SPDX-License-Identifier: Apache-2.0
/** Lets callers wait until an event is applied. */
@NullMarked
package dev.fanout.internal.await;

import org.jspecify.annotations.NullMarked;
