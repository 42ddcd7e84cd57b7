// SPDX-License-Identifier: Apache-2.0
/** Holds the declared streams and children. */
@NullMarked
package dev.fanout.internal.topology;

import org.jspecify.annotations.NullMarked;
