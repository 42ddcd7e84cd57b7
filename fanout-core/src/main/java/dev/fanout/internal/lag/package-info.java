// SPDX-License-Identifier: Apache-2.0
/** Measures and classifies lag. */
@NullMarked
package dev.fanout.internal.lag;

import org.jspecify.annotations.NullMarked;
