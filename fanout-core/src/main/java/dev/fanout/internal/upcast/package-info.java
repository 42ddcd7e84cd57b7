// SPDX-License-Identifier: Apache-2.0
/** Converts stored events to their current revision. */
@NullMarked
package dev.fanout.internal.upcast;

import org.jspecify.annotations.NullMarked;
