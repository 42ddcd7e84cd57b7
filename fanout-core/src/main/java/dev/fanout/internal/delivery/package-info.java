// SPDX-License-Identifier: Apache-2.0
/** Applies one batch to a projection, and checkpoints it. */
@NullMarked
package dev.fanout.internal.delivery;

import org.jspecify.annotations.NullMarked;
