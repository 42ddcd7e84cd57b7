// SPDX-License-Identifier: Apache-2.0
/** Stores nodes and leases, and reads lag. */
@NullMarked
package dev.fanout.postgres.internal.cluster;

import org.jspecify.annotations.NullMarked;
