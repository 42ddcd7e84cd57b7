// SPDX-License-Identifier: Apache-2.0
/**
 * The service provider interface that a storage backend implements. Start at {@code Store}.
 *
 * @serial exclude
 */
@NullMarked
package dev.fanout.spi;

import org.jspecify.annotations.NullMarked;
