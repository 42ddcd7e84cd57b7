// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.util.OptionalLong;

/**
 * The disk use of one of the store's tables.
 *
 * @param table the table's name
 * @param bytes its size, including indexes and free space
 * @param bytesPerDay its growth over about the last day, which can be negative. It is extrapolated during the first
 *     day, and empty until a node has run for about two minutes
 */
public record TableSize(String table, long bytes, OptionalLong bytesPerDay) {}
