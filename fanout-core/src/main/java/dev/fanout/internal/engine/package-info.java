// SPDX-License-Identifier: Apache-2.0
/** Wires the engine, and controls its lifecycle. */
@NullMarked
package dev.fanout.internal.engine;

import org.jspecify.annotations.NullMarked;
