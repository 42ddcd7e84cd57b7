// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import org.jspecify.annotations.Nullable;

/**
 * The value that an entity has in a table or a store from a given time.
 *
 * @param at microseconds of the {@link Clock}
 * @param value null after a deletion
 */
record Change(long at, String id, @Nullable String value) {}
