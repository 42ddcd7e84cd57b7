// SPDX-License-Identifier: Apache-2.0
/** Borrows connections outside the caller's transaction, and reads, quotes and binds SQL, for the store, audit queries and documents. */
@NullMarked
package dev.fanout.jdbc.internal;

import org.jspecify.annotations.NullMarked;
