// SPDX-License-Identifier: Apache-2.0
/** Writes checkpoints, and parks entities. */
@NullMarked
package dev.fanout.postgres.internal.cursor;

import org.jspecify.annotations.NullMarked;
