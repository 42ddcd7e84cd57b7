// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

/**
 * A node's ownership of one resource.
 *
 * @param resource the resource name: {@code lane/<n>}, {@code child/<name>/<partition>}, {@code rebuild/<name>} or
 *     {@code retention}
 * @param node the owner's node number
 * @param token the fencing token; the next owner gets a higher one
 */
public record Lease(String resource, long node, long token) {}
