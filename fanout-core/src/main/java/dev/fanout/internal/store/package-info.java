// SPDX-License-Identifier: Apache-2.0
/**
 * The operations that the engine needs from a store, and the values that they exchange. Start at {@code Storage}.
 * PostgreSQL and the testkit's memory store implement them, and the harness's contract tests both.
 */
@NullMarked
package dev.fanout.internal.store;

import org.jspecify.annotations.NullMarked;
