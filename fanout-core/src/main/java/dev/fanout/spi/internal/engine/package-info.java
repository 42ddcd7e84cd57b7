// SPDX-License-Identifier: Apache-2.0
/** What the engine offers to other modules of fanout. Not for applications. */
@NullMarked
package dev.fanout.spi.internal.engine;

import org.jspecify.annotations.NullMarked;
