// SPDX-License-Identifier: Apache-2.0
/** Appends in the caller's transaction. */
@NullMarked
package dev.fanout.postgres.internal.append;

import org.jspecify.annotations.NullMarked;
