// SPDX-License-Identifier: Apache-2.0
/** Test implementations of the engine's SPI: a platform with virtual time, and store decorators. */
@NullMarked
package dev.fanout.testkit.spi;

import org.jspecify.annotations.NullMarked;
