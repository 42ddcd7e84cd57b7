// SPDX-License-Identifier: Apache-2.0
/**
 * Store operations that only the engine and the bundled stores use. Not API.
 *
 * @serial exclude
 */
@NullMarked
package dev.fanout.spi.internal;

import org.jspecify.annotations.NullMarked;
