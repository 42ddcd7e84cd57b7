// SPDX-License-Identifier: Apache-2.0
/** Runs backfills, refreshes and large changes page by page. */
@NullMarked
package dev.fanout.documents.internal.refresh;

import org.jspecify.annotations.NullMarked;
