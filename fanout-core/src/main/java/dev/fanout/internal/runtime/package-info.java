// SPDX-License-Identifier: Apache-2.0
/** Runs workers, and guards calls of application code. */
@NullMarked
package dev.fanout.internal.runtime;

import org.jspecify.annotations.NullMarked;
