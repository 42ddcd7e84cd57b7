// SPDX-License-Identifier: Apache-2.0
/** Replays the history into a projection. */
@NullMarked
package dev.fanout.internal.rebuild;

import org.jspecify.annotations.NullMarked;
