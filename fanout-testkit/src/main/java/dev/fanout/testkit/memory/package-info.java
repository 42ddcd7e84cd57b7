// SPDX-License-Identifier: Apache-2.0
/**
 * An in-memory store that behaves like the PostgreSQL store. {@code MemoryDatabase} is the database that nodes share,
 * and {@code MemoryStore} is a single node's view of it.
 *
 * @serial exclude
 */
@NullMarked
package dev.fanout.testkit.memory;

import org.jspecify.annotations.NullMarked;
