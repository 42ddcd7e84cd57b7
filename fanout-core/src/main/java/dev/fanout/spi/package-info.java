// SPDX-License-Identifier: Apache-2.0
/**
 * The service provider interface, for implementers of a store. Start at {@code Store}.
 *
 * <p>An application only passes a store to {@code Fanout.builder}, and does not call or implement these types. They are
 * documented in the {@code spi-javadoc} jar of {@code fanout-core}, not in its main Javadoc.
 *
 * @serial exclude
 */
@NullMarked
package dev.fanout.spi;

import org.jspecify.annotations.NullMarked;
