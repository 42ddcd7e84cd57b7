// SPDX-License-Identifier: Apache-2.0
/** Derives the watched tables and their lookups from a parsed query. */
@NullMarked
package dev.fanout.documents.internal.derive;

import org.jspecify.annotations.NullMarked;
