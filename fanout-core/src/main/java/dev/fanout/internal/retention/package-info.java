// SPDX-License-Identifier: Apache-2.0
/** Removes expired log records and history. */
@NullMarked
package dev.fanout.internal.retention;

import org.jspecify.annotations.NullMarked;
