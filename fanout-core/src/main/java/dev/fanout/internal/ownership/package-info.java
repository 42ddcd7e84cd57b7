// SPDX-License-Identifier: Apache-2.0
/** Decides which database may write to a sink's store. Start at {@code ManagedStore}. */
@NullMarked
package dev.fanout.internal.ownership;

import org.jspecify.annotations.NullMarked;
