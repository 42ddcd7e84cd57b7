// SPDX-License-Identifier: Apache-2.0
/** A platform with virtual time, and a store that reports what the engine reads. */
@NullMarked
package dev.fanout.testkit.virtual;

import org.jspecify.annotations.NullMarked;
