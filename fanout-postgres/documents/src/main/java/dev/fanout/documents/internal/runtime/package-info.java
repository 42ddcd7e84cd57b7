// SPDX-License-Identifier: Apache-2.0
/** Opens a definition in an engine, and provides its transactions, its lock and its queue of refreshes. */
@NullMarked
package dev.fanout.documents.internal.runtime;

import org.jspecify.annotations.NullMarked;
