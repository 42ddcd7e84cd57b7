// SPDX-License-Identifier: Apache-2.0
/** Connects the engine with fanout's other modules, apart from the store. Start at {@code EngineAccess}. */
@NullMarked
package dev.fanout.internal.bridge;

import org.jspecify.annotations.NullMarked;
