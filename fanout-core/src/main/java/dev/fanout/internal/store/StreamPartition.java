// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

/**
 * Identifies one partition of a stream.
 *
 * @param stream the stream number
 * @param partition the partition, from 0
 */
public record StreamPartition(int stream, int partition) {}
