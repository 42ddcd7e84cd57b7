// SPDX-License-Identifier: Apache-2.0
/** Holds what a thread knows about the call of application code that it runs: its events, its attempt and its interrupt. */
@NullMarked
package dev.fanout.internal.call;

import org.jspecify.annotations.NullMarked;
