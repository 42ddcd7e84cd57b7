// SPDX-License-Identifier: Apache-2.0
/** The arithmetic of a rollup, which the simulator runs without a database. */
@NullMarked
package dev.fanout.postgres.rollup.internal;

import org.jspecify.annotations.NullMarked;
