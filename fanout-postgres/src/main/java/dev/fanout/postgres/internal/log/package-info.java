// SPDX-License-Identifier: Apache-2.0
/** Publishes, reads and expires log records. */
@NullMarked
package dev.fanout.postgres.internal.log;

import org.jspecify.annotations.NullMarked;
