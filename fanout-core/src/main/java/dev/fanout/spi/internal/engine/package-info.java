// SPDX-License-Identifier: Apache-2.0
/** Interfaces between the engine and other modules of fanout, apart from the store. Not for applications. */
@NullMarked
package dev.fanout.spi.internal.engine;

import org.jspecify.annotations.NullMarked;
