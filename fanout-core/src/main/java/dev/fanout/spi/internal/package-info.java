// SPDX-License-Identifier: Apache-2.0
/**
 * Store operations that only the engine and the bundled stores use. Not API. The engine finds each interface through
 * {@link dev.fanout.spi.Store#extension}.
 *
 * @serial exclude
 */
@NullMarked
package dev.fanout.spi.internal;

import org.jspecify.annotations.NullMarked;
