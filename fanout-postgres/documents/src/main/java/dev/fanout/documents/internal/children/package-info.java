// SPDX-License-Identifier: Apache-2.0
/** Backfills new children, and reports those whose stores can differ from the documents. */
@NullMarked
package dev.fanout.documents.internal.children;

import org.jspecify.annotations.NullMarked;
