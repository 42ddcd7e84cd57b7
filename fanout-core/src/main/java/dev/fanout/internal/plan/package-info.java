// SPDX-License-Identifier: Apache-2.0
/** Selects each reader's stream, and declares the missing ones. It reads no store, and changes no argument. */
@NullMarked
package dev.fanout.internal.plan;

import org.jspecify.annotations.NullMarked;
