// SPDX-License-Identifier: Apache-2.0
/** Counts and sums across entities, kept in the store's database. See {@code Rollup}. */
@NullMarked
package dev.fanout.postgres.rollup;

import org.jspecify.annotations.NullMarked;
