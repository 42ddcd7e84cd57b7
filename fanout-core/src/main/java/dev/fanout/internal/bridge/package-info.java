// SPDX-License-Identifier: Apache-2.0
/** Gives fanout's other modules the operations of a builder or an engine that are not public API. Start at {@code EngineAccess}. */
@NullMarked
package dev.fanout.internal.bridge;

import org.jspecify.annotations.NullMarked;
