// SPDX-License-Identifier: Apache-2.0
/** Lets a framework's adapter tell the engine how to call a handler, and creates the argument for a tombstone. */
@NullMarked
package dev.fanout.internal.handler;

import org.jspecify.annotations.NullMarked;
