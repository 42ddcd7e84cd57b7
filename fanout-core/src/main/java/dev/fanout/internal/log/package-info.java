// SPDX-License-Identifier: Apache-2.0
/** Reads the log, and caches its events. */
@NullMarked
package dev.fanout.internal.log;

import org.jspecify.annotations.NullMarked;
