// SPDX-License-Identifier: Apache-2.0
/** Borrows connections, loads statements and maps rows. */
@NullMarked
package dev.fanout.postgres.internal.jdbc;

import org.jspecify.annotations.NullMarked;
