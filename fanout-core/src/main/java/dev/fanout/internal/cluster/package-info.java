// SPDX-License-Identifier: Apache-2.0
/** Tracks nodes, and assigns leases to them. */
@NullMarked
package dev.fanout.internal.cluster;

import org.jspecify.annotations.NullMarked;
