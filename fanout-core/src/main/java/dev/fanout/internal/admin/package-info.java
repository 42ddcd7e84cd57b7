// SPDX-License-Identifier: Apache-2.0
/** Implements the public administrative operations. */
@NullMarked
package dev.fanout.internal.admin;

import org.jspecify.annotations.NullMarked;
