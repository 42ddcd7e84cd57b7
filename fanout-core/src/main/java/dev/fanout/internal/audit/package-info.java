// SPDX-License-Identifier: Apache-2.0
/** Compares derived stores with their expected content, and repairs them. */
@NullMarked
package dev.fanout.internal.audit;

import org.jspecify.annotations.NullMarked;
