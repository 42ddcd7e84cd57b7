// SPDX-License-Identifier: Apache-2.0
/** Loads documents, compares them with their digests, and appends those that differ. */
@NullMarked
package dev.fanout.documents.internal.load;

import org.jspecify.annotations.NullMarked;
