// SPDX-License-Identifier: Apache-2.0
/**
 * The public API of fanout, a transactional outbox for PostgreSQL. Start with {@code Fanout}.
 *
 * @serial exclude
 */
@NullMarked
package dev.fanout;

import org.jspecify.annotations.NullMarked;
