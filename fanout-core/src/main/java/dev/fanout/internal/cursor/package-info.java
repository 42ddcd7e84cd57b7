// SPDX-License-Identifier: Apache-2.0
/** Runs the delivery loop of one partition of a child. */
@NullMarked
package dev.fanout.internal.cursor;

import org.jspecify.annotations.NullMarked;
