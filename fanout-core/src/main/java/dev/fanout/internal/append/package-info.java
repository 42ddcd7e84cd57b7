// SPDX-License-Identifier: Apache-2.0
/** Validates and routes appends. */
@NullMarked
package dev.fanout.internal.append;

import org.jspecify.annotations.NullMarked;
