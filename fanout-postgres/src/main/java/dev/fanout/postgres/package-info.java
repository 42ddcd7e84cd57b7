// SPDX-License-Identifier: Apache-2.0
/**
 * The PostgreSQL store. See {@code PostgresStore}.
 *
 * @serial exclude
 */
@NullMarked
package dev.fanout.postgres;

import org.jspecify.annotations.NullMarked;
