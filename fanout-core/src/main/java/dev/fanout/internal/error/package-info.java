// SPDX-License-Identifier: Apache-2.0
/** Reads the causes and SQLStates of exceptions, and removes the values of rows from their messages. */
@NullMarked
package dev.fanout.internal.error;

import org.jspecify.annotations.NullMarked;
