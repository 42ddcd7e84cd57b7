// SPDX-License-Identifier: Apache-2.0
/** Reads the history, and stores the state of rebuilds. */
@NullMarked
package dev.fanout.postgres.internal.rebuild;

import org.jspecify.annotations.NullMarked;
