// SPDX-License-Identifier: Apache-2.0
/** Checks a definition against the catalogs, and derives its triggers and queries. */
@NullMarked
package dev.fanout.documents.internal.analysis;

import org.jspecify.annotations.NullMarked;
